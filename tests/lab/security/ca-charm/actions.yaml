get-ca-certificate:
  description: Return the CA certificate, as self-signed-certificates does.
