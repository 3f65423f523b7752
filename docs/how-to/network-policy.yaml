# For a namespace that denies all traffic by default. Replace redis-k8s with the application's name.
# A rule without "from" or "to" allows any address: narrow those to your clients and servers.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: redis-k8s
spec:
  podSelector:
    matchLabels: &units
      app.kubernetes.io/name: redis-k8s
  policyTypes: [Ingress, Egress]
  ingress:
    - from: [podSelector: {matchLabels: *units}]
      ports: &between-units
        - port: 6379 # Redis
        - port: 26379 # Sentinel
        - port: 6380 # the primary loads a backup from here
        - port: 6382 # the units compare their data, and vote
        - port: 9121 # the status action asks the primary why it refuses writes
    - ports: # clients and standbys
        - port: 6379
        - port: 26379
    - from: # only with applications-without-tls: list its applications
        - podSelector:
            matchExpressions: [{key: app.kubernetes.io/name, operator: In, values: [flask, superset]}]
      ports:
        - port: 6384
    - ports: # Prometheus
        - port: 9121
  egress:
    - to: [podSelector: {matchLabels: *units}]
      ports: *between-units
    - ports: # DNS
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
    - ports: # the Juju controller
        - port: 17070
    - ports: # the Kubernetes API, at the port of its endpoints (16443 on MicroK8s), and an object store with TLS
        - port: 443
        - port: 6443
        - port: 16443
    # Add the ports of Loki, Tempo and a replication source, if you use them.
