options:
  requests:
    type: string
    default: ""
    description: Replaces the key `requests` in the databag of the endpoint `valkey-1`.
