options:
  enable-tls:
    type: boolean
    default: false
    description: TLS with the certificates of the three resources.
