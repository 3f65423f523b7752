# A Prometheus that takes a CA inline, under the key `ca`, which 2.42 does not.
suite: trixie
packages: [prometheus]
version: {prometheus: "2.53."}
