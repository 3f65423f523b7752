name: watcher
summary: Who collects metrics, shows dashboards, and keeps logs and traces, for tests.
description: Says where they are taken, by endpoints of the same names. What takes them there is the test's own.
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
