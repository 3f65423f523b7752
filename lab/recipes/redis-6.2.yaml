# Only a source to migrate from: the charm does not run on it. Debian has no Redis 6.2, so it comes from conda-forge.
suite: bookworm
packages: []
conda: [redis-server=6.2]
users: {redis: 999}
owned:
  /data: [redis, redis, "0755"]
