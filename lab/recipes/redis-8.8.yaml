# Laid out as the official image. Debian has no Redis 8.8, so it comes from conda-forge.
stands-for: [redis:8.8, library/redis:8.8]
suite: bookworm
packages: []
conda: [redis-server=8.8]
users: {redis: 999}
owned:
  /data: [redis, redis, "0755"]
