all-options: '{"applications-without-password": "", "applications-without-tls": "", "backup-key": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "* * * * *", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "continuous-backup": "false", "cpu": "", "databases": "16", "down-after": "2000", "enable-tls": "false", "expose-external": "false", "expose-replicas": "true", "failover-quorum": "true", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "memory": "", "metrics-keys": "", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "replicate-from": "", "slowlog-log-slower-than": "10000", "start-empty": "false", "system-users": "", "tcp-keepalive": "300", "timeout": "0", "tls-auth-clients": "false", "tls-client-ca": "", "users": "", "volume-size": ""}'
charm: 9+49c725bfb78f
first-units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
initialised: 'true'
last-restore-test: '{"application": "redis-k8s", "model": "demo", "began_s": 1799543626.94809, "outcome": "passed", "target": "2027-01-10T01:13:38Z", "duration_s": 0.3, "keys": 8, "data_bytes": 400, "reason": ""}'
leader-host: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
one-name: redis-k8s.demo.svc.cluster.local
restore-tests-since: '1799543626'
units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
