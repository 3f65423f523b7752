# An image that ships a module where redis:8 has its own. Debian packages one: RediSearch 1.2, which has data types.
suite: bookworm
packages: [redis-server, redis-sentinel, redis-tools, redis-redisearch]
version: {redis-server: "7.0."}
users: {redis: 999}
moved:
  /usr/lib/redis/modules/redisearch.so: /usr/local/lib/redis/modules/redisearch.so
