replace-password:
  description: Request a new user (interface v1 only).
