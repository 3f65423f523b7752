get-databag:
  description: Return the databag of the related application, in JSON.
  params:
    endpoint:
      type: string
  required: [endpoint]
  additionalProperties: false
get-login:
  description: Return the answer by valkey-client; nothing while there is none.
  additionalProperties: false
