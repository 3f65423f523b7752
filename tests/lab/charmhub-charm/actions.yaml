check-service:
  description: Say whether Redis serves on this unit.
get-initial-admin-password:
  description: Return the password of Redis.
get-sentinel-password:
  description: Return the password of Sentinel.
