config:
  enable-tls: true
  tls-auth-clients: true
  tls-client-ca: secret:m9ttudidp33oqtaijljb
databags:
  redis-peers:0:
    redis-k8s:
      charm: 5dc062d9b8b6
      initialised: 'true'
      leader-host: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      one-name: redis-k8s.demo.svc.cluster.local
      options: '{"applications-without-password": "", "backup-retention": "", "backup-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "databases": "16", "down-after": "2000", "expose-external": "false", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "slowlog-log-slower-than": "10000", "tcp-keepalive": "300", "timeout": "0"}'
      tls-auth-clients: '{"authorities": "-----BEGIN CERTIFICATE-----\nMIIBOjCB4aADAgECAhRMJUir6QyYTbA1sZDxyPu1AHV/ezAKBggqhkjOPQQDAjAS\nMRAwDgYDVQQDDAdjbGllbnRzMCAXDTI2MTIyOTAyMDUyNVoYDzIxMjYxMjA2MDIw\nNTI1WjASMRAwDgYDVQQDDAdjbGllbnRzMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcD\nQgAEwRAYeghZvHnT2x5znSGdkRuHPdxt9xBP+JxV/IkMuSkx8CUfBvk9ChzNMmYI\nDXBLz1CyRStTvlt+IC/oBdvKlaMTMBEwDwYDVR0TAQH/BAUwAwEB/zAKBggqhkjO\nPQQDAgNIADBFAiEA/Kl5AXV0TwUdvl97RtcQBQ/5uoVWnzH6NX8IdRNxG2wCIBhP\nvYs+X5OaesDJvpiZJzPWfl3QVBZ3HVfF8PphBWr8\n-----END CERTIFICATE-----\n"}'
      units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    redis-k8s/0:
      tls: '{"authorities": ["-----BEGIN CERTIFICATE-----\nMIIBOTCB36ADAgECAhQ/GKlQvTyAfvysAi77L/6pul/sxzAKBggqhkjOPQQDAjAR\nMQ8wDQYDVQQDDAZnb2xkZW4wIBcNMjYxMjI5MDIwNDE5WhgPMjEyNjEyMDYwMjA0\nMTlaMBExDzANBgNVBAMMBmdvbGRlbjBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IA\nBLKv8TPzSvlmRBFZ6pAplH5hsY70v+zfyJ8iOps+v64Hb/JWNRhiI7R9QTKQREDT\n93ELgFGToAXSYS7kocL+hkGjEzARMA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0E\nAwIDSQAwRgIhAKCM7b7y/E+RZJc57tkpkr74OE4OLLNdpJ5gSj1uqwdAAiEAkGbL\nlwd3kMKfbDjUM4o8y2+DOQxxIrFZ6oljnojd6MQ=\n-----END CERTIFICATE-----\n"], "connections": "tls", "expires": 4952196259.0, "redis": "6619bc944d7fbf97/0b527b15ec5b3276/requires", "restart": false, "sentinel": "6619bc944d7fbf97/0b527b15ec5b3276/requires", "trusts": ["a448026ffd20a007"], "wants": "tls"}'
resources:
  ca-cert-file: |
    -----BEGIN CERTIFICATE-----
    MIIBOTCB36ADAgECAhQ/GKlQvTyAfvysAi77L/6pul/sxzAKBggqhkjOPQQDAjAR
    MQ8wDQYDVQQDDAZnb2xkZW4wIBcNMjYxMjI5MDIwNDE5WhgPMjEyNjEyMDYwMjA0
    MTlaMBExDzANBgNVBAMMBmdvbGRlbjBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IA
    BLKv8TPzSvlmRBFZ6pAplH5hsY70v+zfyJ8iOps+v64Hb/JWNRhiI7R9QTKQREDT
    93ELgFGToAXSYS7kocL+hkGjEzARMA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0E
    AwIDSQAwRgIhAKCM7b7y/E+RZJc57tkpkr74OE4OLLNdpJ5gSj1uqwdAAiEAkGbL
    lwd3kMKfbDjUM4o8y2+DOQxxIrFZ6oljnojd6MQ=
    -----END CERTIFICATE-----
  cert-file: |
    -----BEGIN CERTIFICATE-----
    MIIBRTCB7aADAgECAhQS4VPgEehrvtxgepx2OYNgrfZ21jAKBggqhkjOPQQDAjAR
    MQ8wDQYDVQQDDAZnb2xkZW4wIBcNMjYxMjI5MDIwNDE5WhgPMjEyNjEyMDYwMjA0
    MTlaMBAxDjAMBgNVBAMMBXJlZGlzMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE
    5xM8rQFF5rxczcf9MsXoiewiGEc57gM5zW3407c/6t6HX3W7t4hKkxU3HS1XYUWW
    +2aky7iPRjxOUgyk5jWcbqMiMCAwDAYDVR0TAQH/BAIwADAQBgNVHREECTAHggVy
    ZWRpczAKBggqhkjOPQQDAgNHADBEAiAVupI7fzq4N0GNp9I8G4Qx9Sxfhy40tnDx
    oxzjB/rOHAIgUPIJ1ZYeykwcbVGb74lFHo7c460U6R1awNzsjMYJixs=
    -----END CERTIFICATE-----
  key-file: |
    -----BEGIN PRIVATE KEY-----
    MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgo6XASCQlcGWlyISq
    r5/7S3qj5bdtp/eNHjBggyUCNZKhRANCAATnEzytAUXmvFzNx/0yxeiJ7CIYRznu
    AznNbfjTtz/q3odfdbu3iEqTFTcdLVdhRZb7ZqTLuI9GPE5SDKTmNZxu
    -----END PRIVATE KEY-----
secrets:
  secret:e330pmbk4rtl2uk6egnm:
    content:
      ca-cert-file: |
        -----BEGIN CERTIFICATE-----
        MIIBOTCB36ADAgECAhQ/GKlQvTyAfvysAi77L/6pul/sxzAKBggqhkjOPQQDAjAR
        MQ8wDQYDVQQDDAZnb2xkZW4wIBcNMjYxMjI5MDIwNDE5WhgPMjEyNjEyMDYwMjA0
        MTlaMBExDzANBgNVBAMMBmdvbGRlbjBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IA
        BLKv8TPzSvlmRBFZ6pAplH5hsY70v+zfyJ8iOps+v64Hb/JWNRhiI7R9QTKQREDT
        93ELgFGToAXSYS7kocL+hkGjEzARMA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0E
        AwIDSQAwRgIhAKCM7b7y/E+RZJc57tkpkr74OE4OLLNdpJ5gSj1uqwdAAiEAkGbL
        lwd3kMKfbDjUM4o8y2+DOQxxIrFZ6oljnojd6MQ=
        -----END CERTIFICATE-----
      cert-file: |
        -----BEGIN CERTIFICATE-----
        MIIBRTCB7aADAgECAhQS4VPgEehrvtxgepx2OYNgrfZ21jAKBggqhkjOPQQDAjAR
        MQ8wDQYDVQQDDAZnb2xkZW4wIBcNMjYxMjI5MDIwNDE5WhgPMjEyNjEyMDYwMjA0
        MTlaMBAxDjAMBgNVBAMMBXJlZGlzMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE
        5xM8rQFF5rxczcf9MsXoiewiGEc57gM5zW3407c/6t6HX3W7t4hKkxU3HS1XYUWW
        +2aky7iPRjxOUgyk5jWcbqMiMCAwDAYDVR0TAQH/BAIwADAQBgNVHREECTAHggVy
        ZWRpczAKBggqhkjOPQQDAgNHADBEAiAVupI7fzq4N0GNp9I8G4Qx9Sxfhy40tnDx
        oxzjB/rOHAIgUPIJ1ZYeykwcbVGb74lFHo7c460U6R1awNzsjMYJixs=
        -----END CERTIFICATE-----
      key-file: |
        -----BEGIN PRIVATE KEY-----
        MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgo6XASCQlcGWlyISq
        r5/7S3qj5bdtp/eNHjBggyUCNZKhRANCAATnEzytAUXmvFzNx/0yxeiJ7CIYRznu
        AznNbfjTtz/q3odfdbu3iEqTFTcdLVdhRZb7ZqTLuI9GPE5SDKTmNZxu
        -----END PRIVATE KEY-----
    grants: {}
    label: certificate-files
    owner: redis-k8s/0
  secret:m9ttudidp33oqtaijljb:
    content:
      tls-ca: |
        -----BEGIN CERTIFICATE-----
        MIIBOjCB4aADAgECAhRMJUir6QyYTbA1sZDxyPu1AHV/ezAKBggqhkjOPQQDAjAS
        MRAwDgYDVQQDDAdjbGllbnRzMCAXDTI2MTIyOTAyMDUyNVoYDzIxMjYxMjA2MDIw
        NTI1WjASMRAwDgYDVQQDDAdjbGllbnRzMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcD
        QgAEwRAYeghZvHnT2x5znSGdkRuHPdxt9xBP+JxV/IkMuSkx8CUfBvk9ChzNMmYI
        DXBLz1CyRStTvlt+IC/oBdvKlaMTMBEwDwYDVR0TAQH/BAUwAwEB/zAKBggqhkjO
        PQQDAgNIADBFAiEA/Kl5AXV0TwUdvl97RtcQBQ/5uoVWnzH6NX8IdRNxG2wCIBhP
        vYs+X5OaesDJvpiZJzPWfl3QVBZ3HVfF8PphBWr8
        -----END CERTIFICATE-----
    owner: the user
  secret:ons5faeh8lqtep2qjjh2:
    content:
      exporter-password: ee92a0755fea9318ac363f10ff3311916858eb935ce384dc
      next: '{}'
      operator-password: 5e0794dc89434cae60d7f5a8cd12ccce48aa6adc5021a767
      peers-password: 9da8f589a0f6be389c2f3019552ef938260a8469c7e96ac6
      previous: '{}'
      redis-password: e7161bb242a2543c73993c5666e885add33d9d2ea2154fba
      replication-password: cec4f2eb12e33c837a6b5addf8c8771049140b5a683b6440
      seal: 7647a777bef3a4ee511ad235d105ad1d7a83bba7b3091781
      sentinel-password: a3bc2c7824a5ba4985df73706b54de12e59b337e3f85d86f
      serial: '1'
      watcher-password: e87fc006d5f3de8ec457d90cb380daab4c9280de87b22840
    grants: {}
    label: credentials
    owner: redis-k8s
settings:
  redis.conf: |-
    bind * -::*
    tls-cert-file /etc/redis-k8s/tls/6619bc944d7fbf97/cert.pem
    tls-key-file /etc/redis-k8s/tls/6619bc944d7fbf97/key.pem
    tls-ca-cert-file /etc/redis-k8s/tls/ca-0b527b15ec5b3276.pem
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
    masterauth cec4f2eb12e33c837a6b5addf8c8771049140b5a683b6440
    replica-announce-ip redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    replica-announce-port 6379
    replica-serve-stale-data yes
    repl-diskless-sync yes
    repl-diskless-sync-delay 0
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
    maxmemory 0
  users.acl: |-
    user default on #0b278b17f699636a78b6b6b0b5c7613143ffab28fe16ce0f709cad36f1a0de4d ~* &* +@all
    user operator on #bc079c235481766d229008ad6bbd3256b8292c3b69df1f47e6c86acdee423b6f ~* &* +@all
    user replication on #e68e061b6fa891cfc4ea3976a878d4fdc8d655a9a325a43b270a57e6672f435d resetchannels -@all +psync +replconf +ping
    user sentinel on #29aa449328fa6a921ab629f2a8957abc621702592d193774913234f84771e9bc resetchannels &__sentinel__:hello -@all +multi +exec +slaveof +replicaof +failover +ping +subscribe +config|rewrite +publish +info +client|setname +client|kill +script|kill
    user exporter on #06bc873035db259960e123be0b15e573aefe5613310194a86febd172ef5cbed2 resetchannels -@all +ping +info +client|setname +latency|latest +latency|histogram +slowlog|len +cluster|info +command|count +dbsize
statuses:
  redis-k8s: 'active: '
  redis-k8s/0: 'active: '
volumes:
  redis-k8s/0:
    appendonlydir/appendonly.aof.N.base.rdb: ''
    appendonlydir/appendonly.aof.N.incr.aof: ''
    appendonlydir/appendonly.aof.manifest: ''
    sentinel/owner: 478443cbdcfdcfba57ce69b01627f103
    sentinel/sentinel.conf: |-
      port 0
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      maxclients 11000
      user default on sanitize-payload #92e8c97c3b008f3c8dadd60d93349a970a005b3fe5c4eff1ad711cd0da29d321 ~* &* +@all
      user exporter on #06bc873035db259960e123be0b15e573aefe5613310194a86febd172ef5cbed2 resetchannels -@all +client|setname +info +ping +sentinel|ckquorum +sentinel|masters +sentinel|replicas +sentinel|sentinels +sentinel|slaves
      user operator on #bc079c235481766d229008ad6bbd3256b8292c3b69df1f47e6c86acdee423b6f ~* &* +@all
      user peers on #a739aaef1c98b442022b89752427e736361cf808ff5b6ec1cbcd20d026b74e57 resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass 9da8f589a0f6be389c2f3019552ef938260a8469c7e96ac6
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 1
      sentinel down-after-milliseconds redis-k8s 2000
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s e87fc006d5f3de8ec457d90cb380daab4c9280de87b22840
      sentinel client-reconfig-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel notification-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel myid 5459e4ca0e2c80fe5a67d2a364a4d2dbec7f477c
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
      tls-key-file "/etc/redis-k8s/tls/6619bc944d7fbf97/key.pem"
      tls-port 26379
      latency-tracking-info-percentiles 50 99 99.9
      tls-client-key-file "/etc/redis-k8s/tls/client.pem"
      tls-cert-file "/etc/redis-k8s/tls/6619bc944d7fbf97/cert.pem"
      tls-replication yes
      tls-ca-cert-file "/etc/redis-k8s/tls/ca-0b527b15ec5b3276.pem"
      tls-client-cert-file "/etc/redis-k8s/tls/client.pem"
