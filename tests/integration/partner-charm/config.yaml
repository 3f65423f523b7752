options:
  store:
    type: string
    default: "{}"
    description: The settings of an object store, in JSON.
  logs:
    type: string
    default: ""
    description: Where logs are taken.
  traces:
    type: string
    default: ""
    description: Where traces are taken.
  authority:
    type: string
    default: ""
    description: Who has signed the certificate of that, in PEM format.
