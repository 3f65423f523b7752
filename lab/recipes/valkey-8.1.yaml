# Laid out as the official image: no user is called redis, and Redis' program names are links.
stands-for: [valkey/valkey:8.1]
suite: trixie
packages: [valkey-server, valkey-sentinel, valkey-tools]
version: {valkey-server: "8.1."}
users: {valkey: 999}
moved:
  /usr/bin/valkey-benchmark: /usr/local/bin/valkey-benchmark
  /usr/bin/valkey-check-aof: /usr/local/bin/valkey-check-aof
  /usr/bin/valkey-check-rdb: /usr/local/bin/valkey-check-rdb
  /usr/bin/valkey-cli: /usr/local/bin/valkey-cli
  /usr/bin/valkey-sentinel: /usr/local/bin/valkey-sentinel
  /usr/bin/valkey-server: /usr/local/bin/valkey-server
links:
  /usr/local/bin/redis-benchmark: valkey-benchmark
  /usr/local/bin/redis-check-aof: valkey-check-aof
  /usr/local/bin/redis-check-rdb: valkey-check-rdb
  /usr/local/bin/redis-cli: valkey-cli
  /usr/local/bin/redis-sentinel: valkey-sentinel
  /usr/local/bin/redis-server: valkey-server
owned:
  /data: [valkey, valkey, "1777"]
