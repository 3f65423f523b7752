options:
  authority:
    type: int
    default: 1
    description: Another number makes another authority, which issues all certificates anew.
  issue:
    type: int
    default: 1
    description: Another number has the same authority issue all certificates anew.
  days:
    type: int
    default: 90
    description: For how many days a certificate is valid.
  refusal:
    type: string
    default: ""
    description: Refuse all new requests with this reason.
  vault:
    type: string
    default: ""
    description: Have Vault sign the requests, at this URL of a role and with the token "test".
