# Prometheus and promtool. Both depend only on libc, so they also run directly on the host.
suite: bookworm
packages: [prometheus]
version: {prometheus: "2.42."}
