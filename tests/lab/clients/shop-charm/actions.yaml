replace-password:
  description: Request a new password from Redis.
