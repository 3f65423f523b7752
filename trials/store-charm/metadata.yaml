name: store
summary: A stand-in for s3-integrator, for tests.
description: Publishes its info option with the library that integrators use.
provides:
  s3-credentials:
    interface: s3
