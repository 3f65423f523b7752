# An OCI registry for the tests of real images. Installing its package would start a service.
suite: bookworm
packages: [docker-registry]
