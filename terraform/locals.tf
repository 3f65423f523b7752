# The endpoints of metadata.yaml.
locals {
  provides = [
    "grafana-dashboard",
    "metrics-endpoint",
    "redis",
    "valkey-client",
  ]
  requires = [
    "azure-credentials",
    "certificates",
    "charm-tracing",
    "gcs-credentials",
    "logging",
    "receive-ca-cert",
    "s3-credentials",
  ]
}
