# Ships a module in the same directory as redis:8. Debian provides RediSearch 1.2, which defines
# its own data types.
suite: bookworm
packages: [redis-server, redis-sentinel, redis-tools, redis-redisearch]
version: {redis-server: "7.0."}
users: {redis: 999}
moved:
  /usr/lib/redis/modules/redisearch.so: /usr/local/lib/redis/modules/redisearch.so
