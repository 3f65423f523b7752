get-databag:
  description: Return the databag of the related application, in JSON.
  params:
    endpoint:
      type: string
  required: [endpoint]
  additionalProperties: false
get-login:
  description: Return the credentials received over valkey-client, if any.
  additionalProperties: false
count:
  description: Increment a key, without TLS, at the first address received over valkey-client.
  additionalProperties: false
