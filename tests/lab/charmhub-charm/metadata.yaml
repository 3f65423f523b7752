name: redis-k8s
summary: A stand-in for the charm on Charmhub, for tests and for figures.
description: Does what that charm does in each hook, and leaves behind what it leaves behind. See README.md.
containers:
  redis:
    resource: redis-image
    mounts:
      - storage: database
        location: /var/lib/redis
  sentinel:
    resource: redis-image
storage:
  database:
    type: filesystem
    location: /var/lib/redis
resources:
  redis-image:
    type: oci-image
    description: Image with redis-server.
    upstream-source: ghcr.io/canonical/charmed-redis:7.2.5-22.04-edge
  cert-file:
    type: file
    filename: redis.crt
  key-file:
    type: file
    filename: redis.key
  ca-cert-file:
    type: file
    filename: ca.crt
peers:
  redis-peers:
    interface: redis-peers
provides:
  redis:
    interface: redis
  metrics-endpoint:
    interface: prometheus_scrape
  grafana-dashboard:
    interface: grafana_dashboard
requires:
  logging:
    interface: loki_push_api
    optional: true
