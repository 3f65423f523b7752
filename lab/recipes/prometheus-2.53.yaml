# Unlike 2.42, this version accepts an inline CA certificate under the key `ca`.
suite: trixie
packages: [prometheus]
version: {prometheus: "2.53."}
