name: partner
summary: The other end of relations, for the integration tests.
description: Its endpoints are named like those of redis-k8s. It publishes the URLs of servers that the tests run.
requires:
  valkey-client:
    interface: valkey_client
  metrics-endpoint:
    interface: prometheus_scrape
  grafana-dashboard:
    interface: grafana_dashboard
provides:
  s3-credentials:
    interface: s3
  azure-credentials:
    interface: azure_storage
  gcs-credentials:
    interface: gcs
  logging:
    interface: loki_push_api
  charm-tracing:
    interface: tracing
  receive-ca-cert:
    interface: certificate_transfer
