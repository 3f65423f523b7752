config:
  enable-tls: true
  tls-auth-clients: true
  tls-client-ca: secret:n4cd2ehs6454lmkt9j6c
databags:
  redis-peers:0:
    redis-k8s:
      all-options: '{"applications-without-password": "", "backup-key": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "continuous-backup": "false", "databases": "16", "down-after": "2000", "enable-tls": "true", "expose-external": "false", "expose-replicas": "true", "failover-quorum": "false", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "memory": "", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "replicate-from": "", "slowlog-log-slower-than": "10000", "start-empty": "false", "system-users": "", "tcp-keepalive": "300", "timeout": "0", "tls-auth-clients": "true", "tls-client-ca": "secret:n4cd2ehs6454lmkt9j6c", "users": "", "volume-size": ""}'
      charm: 7+f3e1c8de7b76
      first-units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      initialised: 'true'
      leader-host: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      one-name: redis-k8s.demo.svc.cluster.local
      options: '{"applications-without-password": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "databases": "16", "down-after": "2000", "expose-external": "false", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "memory": "", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "slowlog-log-slower-than": "10000", "tcp-keepalive": "300", "timeout": "0", "volume-size": ""}'
      tls-auth-clients: '{"authorities": "-----BEGIN CERTIFICATE-----\nMIIBOTCB4aADAgECAhRVn4+KoUYKf6kxsk1P7/5u8nI5mDAKBggqhkjOPQQDAjAS\nMRAwDgYDVQQDDAdjbGllbnRzMCAXDTI3MDEwMjE2MzU0N1oYDzIxMjYxMjEwMTYz\nNTQ3WjASMRAwDgYDVQQDDAdjbGllbnRzMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcD\nQgAEWJhu7c0r3Hzbm011+c057DzO+8vbnqfJm48q/PXRhIX8ugxIwfMCPeMi54//\n97P7a0CynTPDdIe30gk+f3CFdKMTMBEwDwYDVR0TAQH/BAUwAwEB/zAKBggqhkjO\nPQQDAgNHADBEAiAwRE4mhC4vGW4k7KVp0FKb4UvnkJFf8Vbvg8Q0GxH/zwIgXdLh\nv9zGhUQzWJDdgVFX/jGPpGmIN8bEPAFJLmppXbw=\n-----END CERTIFICATE-----\n"}'
      units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    redis-k8s/0:
      tls: '{"authorities": ["-----BEGIN CERTIFICATE-----\nMIIBODCB36ADAgECAhQirx3XdMIZ/As6PD4dqTRVyUqLmDAKBggqhkjOPQQDAjAR\nMQ8wDQYDVQQDDAZnb2xkZW4wIBcNMjcwMTAyMTYzNTE5WhgPMjEyNjEyMTAxNjM1\nMTlaMBExDzANBgNVBAMMBmdvbGRlbjBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IA\nBCt1R27CATQcxjWIbjWmobyCQgQKxVs/W1JPF/8DUlMw4Vza4dd5sQeTAIK/9xuU\nZVg0JdS/Q9S0yHPrN2DsbtGjEzARMA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0E\nAwIDSAAwRQIgH1kVaL52yAtFVf1/+smAmHokLwieIdURixBL6FtU/0ACIQCqG3YY\nG5PhAZXZAlOKaOu0SF12zGyEdU7fldSgypnlBQ==\n-----END CERTIFICATE-----\n"], "connections": "tls", "expires": 4952594119.0, "redis": "c3d510ce2b486f0b/a69bd9bb35a26132/requires", "restart": false, "sentinel": "c3d510ce2b486f0b/a69bd9bb35a26132/requires", "trusts": ["cd2bf54f94539511", "cb60fa264a9a0e62"], "wants": "tls"}'
resources:
  ca-cert-file: |
    -----BEGIN CERTIFICATE-----
    MIIBODCB36ADAgECAhQirx3XdMIZ/As6PD4dqTRVyUqLmDAKBggqhkjOPQQDAjAR
    MQ8wDQYDVQQDDAZnb2xkZW4wIBcNMjcwMTAyMTYzNTE5WhgPMjEyNjEyMTAxNjM1
    MTlaMBExDzANBgNVBAMMBmdvbGRlbjBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IA
    BCt1R27CATQcxjWIbjWmobyCQgQKxVs/W1JPF/8DUlMw4Vza4dd5sQeTAIK/9xuU
    ZVg0JdS/Q9S0yHPrN2DsbtGjEzARMA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0E
    AwIDSAAwRQIgH1kVaL52yAtFVf1/+smAmHokLwieIdURixBL6FtU/0ACIQCqG3YY
    G5PhAZXZAlOKaOu0SF12zGyEdU7fldSgypnlBQ==
    -----END CERTIFICATE-----
  cert-file: |
    -----BEGIN CERTIFICATE-----
    MIIBRzCB7aADAgECAhQBsxqcdt+j5H9UpbgCueEYcD5WMjAKBggqhkjOPQQDAjAR
    MQ8wDQYDVQQDDAZnb2xkZW4wIBcNMjcwMTAyMTYzNTE5WhgPMjEyNjEyMTAxNjM1
    MTlaMBAxDjAMBgNVBAMMBXJlZGlzMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE
    egYGrDbi/6PcEN9GgJDkd3InhDXiN1Pwjf4AKGupVEExwtaIxZW/Qzo+WtyOoVmE
    T5Gpuf8zZwuqrvKpfqtpEqMiMCAwDAYDVR0TAQH/BAIwADAQBgNVHREECTAHggVy
    ZWRpczAKBggqhkjOPQQDAgNJADBGAiEAjpkUV1vbS3yX+L/NhPF/WHCtX691Vgtw
    TT2K8aIkghICIQC1jMY6RBsa/VWLPsN5hMrdabvApZ0PWe3jLs3K8AKtSg==
    -----END CERTIFICATE-----
  key-file: |
    -----BEGIN PRIVATE KEY-----
    MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgt05sRhwkd8KFs6vQ
    /uRDOC32DrwlNfLn7D/PD1wbwzKhRANCAAR6BgasNuL/o9wQ30aAkOR3cieENeI3
    U/CN/gAoa6lUQTHC1ojFlb9DOj5a3I6hWYRPkam5/zNnC6qu8ql+q2kS
    -----END PRIVATE KEY-----
secrets:
  secret:3k8i90qe1e3fo4vqdvg3:
    content:
      ca-cert-file: |
        -----BEGIN CERTIFICATE-----
        MIIBODCB36ADAgECAhQirx3XdMIZ/As6PD4dqTRVyUqLmDAKBggqhkjOPQQDAjAR
        MQ8wDQYDVQQDDAZnb2xkZW4wIBcNMjcwMTAyMTYzNTE5WhgPMjEyNjEyMTAxNjM1
        MTlaMBExDzANBgNVBAMMBmdvbGRlbjBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IA
        BCt1R27CATQcxjWIbjWmobyCQgQKxVs/W1JPF/8DUlMw4Vza4dd5sQeTAIK/9xuU
        ZVg0JdS/Q9S0yHPrN2DsbtGjEzARMA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0E
        AwIDSAAwRQIgH1kVaL52yAtFVf1/+smAmHokLwieIdURixBL6FtU/0ACIQCqG3YY
        G5PhAZXZAlOKaOu0SF12zGyEdU7fldSgypnlBQ==
        -----END CERTIFICATE-----
      cert-file: |
        -----BEGIN CERTIFICATE-----
        MIIBRzCB7aADAgECAhQBsxqcdt+j5H9UpbgCueEYcD5WMjAKBggqhkjOPQQDAjAR
        MQ8wDQYDVQQDDAZnb2xkZW4wIBcNMjcwMTAyMTYzNTE5WhgPMjEyNjEyMTAxNjM1
        MTlaMBAxDjAMBgNVBAMMBXJlZGlzMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE
        egYGrDbi/6PcEN9GgJDkd3InhDXiN1Pwjf4AKGupVEExwtaIxZW/Qzo+WtyOoVmE
        T5Gpuf8zZwuqrvKpfqtpEqMiMCAwDAYDVR0TAQH/BAIwADAQBgNVHREECTAHggVy
        ZWRpczAKBggqhkjOPQQDAgNJADBGAiEAjpkUV1vbS3yX+L/NhPF/WHCtX691Vgtw
        TT2K8aIkghICIQC1jMY6RBsa/VWLPsN5hMrdabvApZ0PWe3jLs3K8AKtSg==
        -----END CERTIFICATE-----
      key-file: |
        -----BEGIN PRIVATE KEY-----
        MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgt05sRhwkd8KFs6vQ
        /uRDOC32DrwlNfLn7D/PD1wbwzKhRANCAAR6BgasNuL/o9wQ30aAkOR3cieENeI3
        U/CN/gAoa6lUQTHC1ojFlb9DOj5a3I6hWYRPkam5/zNnC6qu8ql+q2kS
        -----END PRIVATE KEY-----
    grants: {}
    label: certificate-files
    owner: redis-k8s/0
  secret:3s13n4kvo9q1elipn50b:
    content:
      exporter-password: ec440450d89f1ea4c20c24b2b94458c25d7793b6b6ed02ed
      next: '{}'
      operator-password: da93060eb3eb45e4f39e883bc5459cee4db2a22778604701
      peers-password: 00e455efe23015c8b317d18aa3bed79eb7613a3b93e4588b
      previous: '{}'
      redis-password: f65922b59725427b945929d75005bd0220a9ca9af143ba6d
      replication-password: d42c01ba0f80a39fd21238f16c3f7c73c2b9a23a9e9c2876
      seal: a33dcc6b2a38deaacfe7fe543286705e7688eacd1aff6469
      sentinel-password: 963bf302d60255e6e3a0c710d29718dd4535aa7feaeb53e7
      serial: '1'
      watcher-password: 213a7fc6377ba4cfb1236314ed9b3031c7297ea5dd577b87
    grants: {}
    label: credentials
    owner: redis-k8s
  secret:n4cd2ehs6454lmkt9j6c:
    content:
      tls-ca: |
        -----BEGIN CERTIFICATE-----
        MIIBOTCB4aADAgECAhRVn4+KoUYKf6kxsk1P7/5u8nI5mDAKBggqhkjOPQQDAjAS
        MRAwDgYDVQQDDAdjbGllbnRzMCAXDTI3MDEwMjE2MzU0N1oYDzIxMjYxMjEwMTYz
        NTQ3WjASMRAwDgYDVQQDDAdjbGllbnRzMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcD
        QgAEWJhu7c0r3Hzbm011+c057DzO+8vbnqfJm48q/PXRhIX8ugxIwfMCPeMi54//
        97P7a0CynTPDdIe30gk+f3CFdKMTMBEwDwYDVR0TAQH/BAUwAwEB/zAKBggqhkjO
        PQQDAgNHADBEAiAwRE4mhC4vGW4k7KVp0FKb4UvnkJFf8Vbvg8Q0GxH/zwIgXdLh
        v9zGhUQzWJDdgVFX/jGPpGmIN8bEPAFJLmppXbw=
        -----END CERTIFICATE-----
    owner: the user
settings:
  redis.conf: |-
    bind * -::*
    tls-cert-file /etc/redis-k8s/tls/c3d510ce2b486f0b/cert.pem
    tls-key-file /etc/redis-k8s/tls/c3d510ce2b486f0b/key.pem
    tls-ca-cert-file /etc/redis-k8s/tls/ca-a69bd9bb35a26132.pem
    tls-client-cert-file /etc/redis-k8s/tls/client.pem
    tls-client-key-file /etc/redis-k8s/tls/client.pem
    tls-auth-clients yes
    tls-replication yes
    port 0
    tls-port 6379
    protected-mode no
    dir /var/lib/redis
    daemonize no
    aclfile /etc/redis-k8s/users.acl
    masteruser replication
    masterauth d42c01ba0f80a39fd21238f16c3f7c73c2b9a23a9e9c2876
    replica-announce-ip redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    replica-announce-port 6379
    replica-serve-stale-data yes
    repl-diskless-sync yes
    repl-diskless-sync-delay 0
    replica-lazy-flush yes
    loading-process-events-interval-bytes 65536
    repl-ping-replica-period 1
    repl-timeout 10
    min-replicas-to-write 0
    min-replicas-max-lag 2
    databases 16
    appendonly yes
    appendfsync no
    aof-use-rdb-preamble yes
    latency-monitor-threshold 500
    lazyfree-lazy-eviction yes
    lazyfree-lazy-expire yes
    lazyfree-lazy-server-del yes
    lazyfree-lazy-user-del yes
    lazyfree-lazy-user-flush yes
    save ""
    maxmemory-policy noeviction
    maxclients 11000
    notify-keyspace-events ""
    client-output-buffer-limit pubsub 33554432 8388608 60
    timeout 0
    tcp-keepalive 300
    slowlog-log-slower-than 10000
    appendfsync no
  users.acl: |-
    user default on #97768aaeb3cf3aa0bc38fcd850114fd68e6725e488cfd82b2438c40c810d1b87 ~* &* +@all
    user operator on #ce58985a5da5fec493b0e60a9c9a5677fea5fa7dc444817bbe096a85a7878947 ~* &* +@all
    user replication on #727bc4bb65ef4201dfdcf9f23d899b7fb5b687021a7af62f8415b34c3aa626f9 resetchannels -@all +psync +replconf +ping
    user sentinel on #a86b441b270214f4d74e7d2e256e929a14bf321a30f475418d1b4f854b6a2e55 resetchannels &__sentinel__:hello -@all +multi +exec +slaveof +replicaof +failover +ping +subscribe +config|rewrite +publish +info +client|setname +client|kill +script|kill
    user exporter on #79ba4ade83b19e15bf27fa2ddf0cfc314b2553fdd116fdd0262fb7f4a3fbff8d resetchannels -@all +ping +info +client|setname +latency|latest +latency|histogram +slowlog|len +cluster|info +command|count +dbsize
statuses:
  redis-k8s: 'active: '
  redis-k8s/0: 'active: '
volumes:
  redis-k8s/0:
    appendonlydir/appendonly.aof.N.base.rdb: ''
    appendonlydir/appendonly.aof.N.incr.aof: ''
    appendonlydir/appendonly.aof.manifest: ''
    reserve: ''
    sentinel/owner: 1ed9b08a3529668aa301dca6364063dc
    sentinel/sentinel.conf: |-
      port 0
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      maxclients 11000
      user default on sanitize-payload #bf05aca7e3f55f42885ff4f3b38bd75f24bf7a9c9e9aaa55a3acd12a2aa10c00 ~* &* +@all
      user exporter on #79ba4ade83b19e15bf27fa2ddf0cfc314b2553fdd116fdd0262fb7f4a3fbff8d resetchannels -@all +client|setname +info +ping +sentinel|ckquorum +sentinel|masters +sentinel|replicas +sentinel|sentinels +sentinel|slaves
      user operator on #ce58985a5da5fec493b0e60a9c9a5677fea5fa7dc444817bbe096a85a7878947 ~* &* +@all
      user peers on #c80e9dfde3d012624c92f621087af57852dc4f5046b02087211202480f4e6214 resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass 00e455efe23015c8b317d18aa3bed79eb7613a3b93e4588b
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 1
      sentinel down-after-milliseconds redis-k8s 2000
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s 213a7fc6377ba4cfb1236314ed9b3031c7297ea5dd577b87
      sentinel client-reconfig-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel notification-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel myid a2ba985d277647ee94e82b4e7a8f76fe112c3574
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
      tls-port 26379
      tls-replication yes
      tls-client-key-file "/etc/redis-k8s/tls/client.pem"
      latency-tracking-info-percentiles 50 99 99.9
      tls-cert-file "/etc/redis-k8s/tls/c3d510ce2b486f0b/cert.pem"
      tls-client-cert-file "/etc/redis-k8s/tls/client.pem"
      tls-key-file "/etc/redis-k8s/tls/c3d510ce2b486f0b/key.pem"
      tls-ca-cert-file "/etc/redis-k8s/tls/ca-a69bd9bb35a26132.pem"
