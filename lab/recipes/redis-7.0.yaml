# The image that the charm names, laid out as the official one. Debian has no Redis 7.2, so this stand-in has Redis 7.0; the
# recipe redis-7.2 has the same series as that image, from conda-forge.
stands-for: [redis:7.2.16, redis:7.2.17, library/redis:7.2.16, library/redis:7.2.17]
suite: bookworm
packages: [redis-server, redis-sentinel, redis-tools]
version: {redis-server: "7.0."}
users: {redis: 999}
moved:
  /usr/bin/redis-benchmark: /usr/local/bin/redis-benchmark
  /usr/bin/redis-check-aof: /usr/local/bin/redis-check-aof
  /usr/bin/redis-check-rdb: /usr/local/bin/redis-check-rdb
  /usr/bin/redis-cli: /usr/local/bin/redis-cli
  /usr/bin/redis-sentinel: /usr/local/bin/redis-sentinel
  /usr/bin/redis-server: /usr/local/bin/redis-server
owned:
  /data: [redis, redis, "0755"]
