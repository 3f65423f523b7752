name: stub-client
summary: The other side of the charm's client and observability relations, for tests.
description: Sends on each endpoint what its interface requires, and ignores what it gets.
requires:
  # Sends nothing, like a charm with a redis library older than 0.8.
  old-library: {interface: redis}
  # Each asks for one user.
  redis-1: {interface: redis}
  redis-2: {interface: redis}
  redis-3: {interface: redis}
  redis-4: {interface: redis}
  redis-5: {interface: redis}
  redis-6: {interface: redis}
  redis-7: {interface: redis}
  redis-8: {interface: redis}
  redis-9: {interface: redis}
  redis-10: {interface: redis}
  # Each asks for two users.
  valkey-1: {interface: valkey_client}
  valkey-2: {interface: valkey_client}
  valkey-3: {interface: valkey_client}
  valkey-4: {interface: valkey_client}
  valkey-5: {interface: valkey_client}
  valkey-6: {interface: valkey_client}
  valkey-7: {interface: valkey_client}
  valkey-8: {interface: valkey_client}
  valkey-9: {interface: valkey_client}
  valkey-10: {interface: valkey_client}
  metrics: {interface: prometheus_scrape}
  dashboards: {interface: grafana_dashboard}
provides:
  logs: {interface: loki_push_api}
  traces: {interface: tracing}
  authorities: {interface: certificate_transfer}
