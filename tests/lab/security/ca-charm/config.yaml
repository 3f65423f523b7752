options:
  authority:
    type: int
    default: 1
    description: Change this number to create a new CA and reissue all certificates.
  issue:
    type: int
    default: 1
    description: Change this number to reissue all certificates from the same CA.
  days:
    type: int
    default: 90
    description: Certificate validity in days.
  refusal:
    type: string
    default: ""
    description: Refuse all new requests with this reason.
  vault:
    type: string
    default: ""
    description: Have Vault sign the requests, at this URL of a role and with the token "test".
