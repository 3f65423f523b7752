name: small-ca
summary: A certificate authority for tests.
description: Signs every request on the certificates relation with a self-signed CA.
provides:
  certificates:
    interface: tls-certificates
