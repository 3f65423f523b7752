options:
  store:
    type: string
    default: "{}"
    description: The settings of an object store, in JSON.
  logs:
    type: string
    default: ""
    description: The Loki push URL.
  traces:
    type: string
    default: ""
    description: The URL of the OTLP trace receiver.
  authority:
    type: string
    default: ""
    description: The CA certificate of the trace receiver, in PEM format.
