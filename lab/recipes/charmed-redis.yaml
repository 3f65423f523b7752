# The previous charm's image: it defines disabled Pebble services and a non-standard uid and gid.
# Redis and the exporter are older than in the real image.
stands-for: [canonical/charmed-redis]
suite: bookworm
packages: [redis-server, redis-sentinel, redis-tools, prometheus-redis-exporter]
version: {redis-server: "7.0."}
users: {redis: 584788}
moved: {/usr/bin/prometheus-redis-exporter: /usr/bin/redis_exporter}
files:
  /var/lib/pebble/default/layers/001-charmed-redis.yaml: |
    summary: charmed-redis layer
    description: Services of the image charmed-redis
    services:
      redis:
        override: replace
        startup: disabled
        summary: Redis
        command: redis-server
      redis_exporter:
        override: replace
        startup: disabled
        summary: Redis exporter
        command: /bin/redis_exporter
owned:
  /var/lib/redis: [redis, redis, "0755"]
