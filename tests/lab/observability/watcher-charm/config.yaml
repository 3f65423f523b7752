options:
  logs:
    type: string
    default: ""
    description: The Loki push URL.
  traces:
    type: string
    default: ""
    description: The OTLP/HTTP URL for traces.
  authority:
    type: string
    default: ""
    description: The CA certificate of the trace endpoint, in PEM format.
