options:
  info:
    type: string
    default: "{}"
    description: The S3 connection info to publish, in JSON.
