name: watcher
summary: A stand-in for the observability charms, for tests.
description: Publishes the configured endpoints. The test runs the servers behind them.
requires:
  metrics-endpoint:
    interface: prometheus_scrape
  grafana-dashboard:
    interface: grafana_dashboard
provides:
  logging:
    interface: loki_push_api
  charm-tracing:
    interface: tracing
  receive-ca-cert:
    interface: certificate_transfer
