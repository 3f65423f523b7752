name: redis-k8s
display-name: Redis on Kubernetes
summary: Highly available Redis or Valkey, with automatic failover by Sentinel.
description: |
  Redis is an in-memory data store used as a database, a cache and a message broker.

  Each unit of this charm is a pod with one Redis and one Sentinel. One Redis is the primary, and the
  others replicate from it. The Sentinels monitor the primary and promote a replica when it fails. The
  charm forms the cluster, scales it, switches over before the primary's pod stops, and manages
  passwords, TLS, clients, metrics, and backups with point-in-time recovery.

  It is for people who run applications on Kubernetes with Juju and need a Redis that keeps serving
  when a process, a pod or a node fails.

# For the reasons, see docs/how-to/deploy.md#juju-versions
assumes:
  - any-of:
      - all-of:
          - juju >= 3.6.25
          - juju < 4.0.0
      - juju >= 4.0.18
  - k8s-api

charm-user: non-root

# Pebble runs as root, to write /etc/hosts and to start Redis as the image's own user.
containers:
  redis:
    resource: redis-image
    uid: 0
    gid: 0
    mounts:
      - storage: database
        location: /var/lib/redis
  sentinel:
    resource: redis-image
    uid: 0
    gid: 0
    mounts:
      - storage: database
        location: /var/lib/redis

storage:
  database:
    type: filesystem
    location: /var/lib/redis

resources:
  redis-image:
    type: oci-image
    description: Image with Redis 7.0 or newer, or with Valkey; see docs/reference/interface.md.
    # An exact version, because a Kubernetes node pulls each tag only once.
    upstream-source: redis:7.2.17
  cert-file:
    type: file
    filename: redis.crt
    description: Certificate of the Redis servers, in PEM format, for enable-tls.
  key-file:
    type: file
    filename: redis.key
    description: Private key of the certificate, in PEM format, for enable-tls.
  ca-cert-file:
    type: file
    filename: ca.crt
    description: Certificate of the CA that signed cert-file, in PEM format.

provides:
  redis:
    interface: redis
    optional: true
  valkey-client:
    interface: valkey_client
    optional: true
  metrics-endpoint:
    interface: prometheus_scrape
    optional: true
  grafana-dashboard:
    interface: grafana_dashboard
    optional: true

requires:
  certificates:
    interface: tls-certificates
    limit: 1
    optional: true
  s3-credentials:
    interface: s3
    limit: 1
    optional: true
  azure-credentials:
    interface: azure_storage
    limit: 1
    optional: true
  gcs-credentials:
    interface: gcs
    limit: 1
    optional: true
  logging:
    interface: loki_push_api
    optional: true
  charm-tracing:
    interface: tracing
    limit: 1
    optional: true
  receive-ca-cert:
    interface: certificate_transfer
    limit: 1
    optional: true

peers:
  redis-peers:
    interface: redis-peers
