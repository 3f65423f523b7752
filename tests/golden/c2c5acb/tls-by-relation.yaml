config:
  enable-tls: true
databags:
  certificates:1:
    ca:
      certificates: '[{"ca": "-----BEGIN CERTIFICATE-----\nMIIDXDCCAkSgAwIBAgIUNoQ+YHw14T+eZO7HRWSJZ+R+HaswDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDc4M2FiYTg4LTIx\nNjAtNGFkMC1hOWY3LWIzN2QyODJmMGIzNDAgFw0yNzAxMDUxNTM2MTdaGA8yMTI2\nMTIxMjE1MzYxN1owRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDc4\nM2FiYTg4LTIxNjAtNGFkMC1hOWY3LWIzN2QyODJmMGIzNDCCASIwDQYJKoZIhvcN\nAQEBBQADggEPADCCAQoCggEBAK1X0xJFUZxnfRS2iHdB1Z7e7/aIuQe0bg82Yb8z\nkwlpDsy9wcY6BDX61kPDwmGntNQV5TRSUR3dk3kUyYTsAumcHmK2NRiUZR+E9i9X\nivphINSD+MJvy8Luq93vC8qcUSnNfdDj+L+6Ce5SBjs5bqlBV7XyI885ut76g2jR\naxvGtEKdjIJJjwg4JBkT882jMV3g+2buR42yTR2lcMAGg3XUbzsbZw5xp0cwruL9\nwoq0i95ODzPq/QRcradjCXRy9gBuLInqhZtfqiCgx1ZnMVguX8KjJI3ylmy52/wj\nqIT/MWWv9K9rkkRP5/6mKxFmLL0tbNiebSDhHqr6mim4iSECAwEAAaNCMEAwHQYD\nVR0OBBYEFGhLpupjsm020u6PbqC2AwumTDnvMA8GA1UdEwEB/wQFMAMBAf8wDgYD\nVR0PAQH/BAQDAgKkMA0GCSqGSIb3DQEBCwUAA4IBAQAepdP2RewjL3BptZtY6J8j\nphAwtWK7aSjsCmcV0Ic7yurSRQC1uuzVmlfZvcHeR3JhV0pMnBNCroginT2lADsk\nldzEIFJNvsBs/G4KDaUn1jjXWbrKqxAH26XfBnnTE4ZL3Dqv/KJJXvrqExb+fkAp\nqWgnn3yp2FaK+bFSANYL2hVSOWM77vcX2gVk8+u3Z0O+BDYJypMmy/+Umeye3g6l\nevR93JlO9fiih6/GLmuhR4EA3s+G+nuOhv4Wbax2WxZ4CF6HUYm+rxwAEBWxUnNv\nIvnD+Oikxgo/qeh2QJ9oFORxGDpBl0srreS8onmnzxqeYVIUNKZNE0U38+M+Ozr9\n-----END CERTIFICATE-----", "certificate_signing_request": "-----BEGIN CERTIFICATE REQUEST-----\nMIIDszCCApsCAQAwcDE/MD0GA1UEAww2cmVkaXMtazhzLTAucmVkaXMtazhzLWVu\nZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMS0wKwYDVQQtDCQ2NWIyMGI3\nMy01MzRjLTQ2YTUtOWM1Mi1jMDNiOTRkZjIyNmQwggEiMA0GCSqGSIb3DQEBAQUA\nA4IBDwAwggEKAoIBAQC73SHHbugLD9SLiLzI8x6T/JmJdsi1fz6NuMwAsHRjLuMH\nJ4e4CU3PRS5JJwWtOclOc+PuO/gzaPHFR04jdADMLYI+BhL8NXfgKHgH2kan0GaY\ntU+iL6EaIvDPXb1IaEAlkcG0PC4ev9y9/GJOifzZEtRZ+AslxuEsxyR1e22KOvGR\nh5TwXMyuG+3Lg+2a5hBwDHIT7eLYTaAhczIsjunyZq1IBEBV/syjK7hQWvFhwg9c\np42MAm8RCNeGigeCtdCb9kcgd+nVj3b6VICeLUvNz5Hh3QDNJgqAWCVggtVH0jPs\nGatODPCdqgBgTDO2mGb2Niw57iesye22dTnZEw6nAgMBAAGggf0wgfoGCSqGSIb3\nDQEJDjGB7DCB6TCB5gYDVR0RBIHeMIHbgilyZWRpcy1rOHMtcmVwbGljYXMuZGVt\nby5zdmMuY2x1c3Rlci5sb2NhbIIgcmVkaXMtazhzLmRlbW8uc3ZjLmNsdXN0ZXIu\nbG9jYWyCKnJlZGlzLWs4cy1lbmRwb2ludHMuZGVtby5zdmMuY2x1c3Rlci5sb2Nh\nbIIocmVkaXMtazhzLXByaW1hcnkuZGVtby5zdmMuY2x1c3Rlci5sb2NhbII2cmVk\naXMtazhzLTAucmVkaXMtazhzLWVuZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxv\nY2FsMA0GCSqGSIb3DQEBCwUAA4IBAQCLtmEame3YNJpAjXQMc3mYdADuRjAHnlHf\np0kNK8JooHtw8GLqYA2KYbhCWJsMZXXYQLaWLFoJ8BHBQ0pJQ067h7QSyhPUlMZO\nZ+Tf12YTTSXiCYZJYvFlOf+d+bcPAqpiTTIjFxeUQXF3F3GWE4BIMci7JqIt9CK6\n7kpwJMVitzWpEdSgEWD7glQmeTStu2DX5g3OQ1BMLIhdFTU6uMJuKMytL+RIqJdl\nragiSnll66tNWoyHQ3BsuCLl5Rrux72QXPl/ug7U7A71XXT9lgy8K+OrYZpSrJPs\nBMWL07jAQczE9j1vWF+Df8vCcxGV2eOiQqRQzkY9N/bbkL871QXT\n-----END CERTIFICATE REQUEST-----", "certificate": "-----BEGIN CERTIFICATE-----\nMIIEgjCCA2qgAwIBAgIUYDp3473yy84K7OaUWUSwdYExOMYwDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDc4M2FiYTg4LTIx\nNjAtNGFkMC1hOWY3LWIzN2QyODJmMGIzNDAgFw0yNzAxMDUxNTM2MTdaGA8yMTI2\nMTIxMjE1MzYxN1owcDE/MD0GA1UEAww2cmVkaXMtazhzLTAucmVkaXMtazhzLWVu\nZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMS0wKwYDVQQtDCQ2NWIyMGI3\nMy01MzRjLTQ2YTUtOWM1Mi1jMDNiOTRkZjIyNmQwggEiMA0GCSqGSIb3DQEBAQUA\nA4IBDwAwggEKAoIBAQC73SHHbugLD9SLiLzI8x6T/JmJdsi1fz6NuMwAsHRjLuMH\nJ4e4CU3PRS5JJwWtOclOc+PuO/gzaPHFR04jdADMLYI+BhL8NXfgKHgH2kan0GaY\ntU+iL6EaIvDPXb1IaEAlkcG0PC4ev9y9/GJOifzZEtRZ+AslxuEsxyR1e22KOvGR\nh5TwXMyuG+3Lg+2a5hBwDHIT7eLYTaAhczIsjunyZq1IBEBV/syjK7hQWvFhwg9c\np42MAm8RCNeGigeCtdCb9kcgd+nVj3b6VICeLUvNz5Hh3QDNJgqAWCVggtVH0jPs\nGatODPCdqgBgTDO2mGb2Niw57iesye22dTnZEw6nAgMBAAGjggE7MIIBNzAfBgNV\nHSMEGDAWgBRoS6bqY7JtNtLuj26gtgMLpkw57zAdBgNVHQ4EFgQUf/iQUo1CuMMI\nDv9/kRYWxAV60T8wDAYDVR0TAQH/BAIwADCB5gYDVR0RBIHeMIHbgilyZWRpcy1r\nOHMtcmVwbGljYXMuZGVtby5zdmMuY2x1c3Rlci5sb2NhbIIgcmVkaXMtazhzLmRl\nbW8uc3ZjLmNsdXN0ZXIubG9jYWyCKnJlZGlzLWs4cy1lbmRwb2ludHMuZGVtby5z\ndmMuY2x1c3Rlci5sb2NhbIIocmVkaXMtazhzLXByaW1hcnkuZGVtby5zdmMuY2x1\nc3Rlci5sb2NhbII2cmVkaXMtazhzLTAucmVkaXMtazhzLWVuZHBvaW50cy5kZW1v\nLnN2Yy5jbHVzdGVyLmxvY2FsMA0GCSqGSIb3DQEBCwUAA4IBAQBtPLjNUa0plzya\nn7UmKmQaq693EPMO8nlbm/f3y1EJLJhnSxjQdZNRnR/BHcG8LY84JaZMQGsfL8DO\nFxH5Q3VJRnzJgN/IMMDlPhuF/R/y7KmtqK2g9HYDmvcDh07tF1R6mAR541EVb4pK\nHPK8duPSOK+M84rYMCqvFcNY8hg7gQIadNVvl9eQKULUMBzbC4+SonjXHzo3bc6W\ne5w3tKv3mkhrQVzV3ml/mKLRUiJdpsXvmrdJQm/eyWTgJMpAuMZt/Un58c61kgPw\nZgB398fa27pdWpcQp8T3dByyaque0WcxlmG9GZu2QzmTsnauBr9k2dVVG3Z4LQrW\npaEVFdy0\n-----END CERTIFICATE-----", "chain": ["-----BEGIN CERTIFICATE-----\nMIIEgjCCA2qgAwIBAgIUYDp3473yy84K7OaUWUSwdYExOMYwDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDc4M2FiYTg4LTIx\nNjAtNGFkMC1hOWY3LWIzN2QyODJmMGIzNDAgFw0yNzAxMDUxNTM2MTdaGA8yMTI2\nMTIxMjE1MzYxN1owcDE/MD0GA1UEAww2cmVkaXMtazhzLTAucmVkaXMtazhzLWVu\nZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMS0wKwYDVQQtDCQ2NWIyMGI3\nMy01MzRjLTQ2YTUtOWM1Mi1jMDNiOTRkZjIyNmQwggEiMA0GCSqGSIb3DQEBAQUA\nA4IBDwAwggEKAoIBAQC73SHHbugLD9SLiLzI8x6T/JmJdsi1fz6NuMwAsHRjLuMH\nJ4e4CU3PRS5JJwWtOclOc+PuO/gzaPHFR04jdADMLYI+BhL8NXfgKHgH2kan0GaY\ntU+iL6EaIvDPXb1IaEAlkcG0PC4ev9y9/GJOifzZEtRZ+AslxuEsxyR1e22KOvGR\nh5TwXMyuG+3Lg+2a5hBwDHIT7eLYTaAhczIsjunyZq1IBEBV/syjK7hQWvFhwg9c\np42MAm8RCNeGigeCtdCb9kcgd+nVj3b6VICeLUvNz5Hh3QDNJgqAWCVggtVH0jPs\nGatODPCdqgBgTDO2mGb2Niw57iesye22dTnZEw6nAgMBAAGjggE7MIIBNzAfBgNV\nHSMEGDAWgBRoS6bqY7JtNtLuj26gtgMLpkw57zAdBgNVHQ4EFgQUf/iQUo1CuMMI\nDv9/kRYWxAV60T8wDAYDVR0TAQH/BAIwADCB5gYDVR0RBIHeMIHbgilyZWRpcy1r\nOHMtcmVwbGljYXMuZGVtby5zdmMuY2x1c3Rlci5sb2NhbIIgcmVkaXMtazhzLmRl\nbW8uc3ZjLmNsdXN0ZXIubG9jYWyCKnJlZGlzLWs4cy1lbmRwb2ludHMuZGVtby5z\ndmMuY2x1c3Rlci5sb2NhbIIocmVkaXMtazhzLXByaW1hcnkuZGVtby5zdmMuY2x1\nc3Rlci5sb2NhbII2cmVkaXMtazhzLTAucmVkaXMtazhzLWVuZHBvaW50cy5kZW1v\nLnN2Yy5jbHVzdGVyLmxvY2FsMA0GCSqGSIb3DQEBCwUAA4IBAQBtPLjNUa0plzya\nn7UmKmQaq693EPMO8nlbm/f3y1EJLJhnSxjQdZNRnR/BHcG8LY84JaZMQGsfL8DO\nFxH5Q3VJRnzJgN/IMMDlPhuF/R/y7KmtqK2g9HYDmvcDh07tF1R6mAR541EVb4pK\nHPK8duPSOK+M84rYMCqvFcNY8hg7gQIadNVvl9eQKULUMBzbC4+SonjXHzo3bc6W\ne5w3tKv3mkhrQVzV3ml/mKLRUiJdpsXvmrdJQm/eyWTgJMpAuMZt/Un58c61kgPw\nZgB398fa27pdWpcQp8T3dByyaque0WcxlmG9GZu2QzmTsnauBr9k2dVVG3Z4LQrW\npaEVFdy0\n-----END CERTIFICATE-----", "-----BEGIN CERTIFICATE-----\nMIIDXDCCAkSgAwIBAgIUNoQ+YHw14T+eZO7HRWSJZ+R+HaswDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDc4M2FiYTg4LTIx\nNjAtNGFkMC1hOWY3LWIzN2QyODJmMGIzNDAgFw0yNzAxMDUxNTM2MTdaGA8yMTI2\nMTIxMjE1MzYxN1owRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDc4\nM2FiYTg4LTIxNjAtNGFkMC1hOWY3LWIzN2QyODJmMGIzNDCCASIwDQYJKoZIhvcN\nAQEBBQADggEPADCCAQoCggEBAK1X0xJFUZxnfRS2iHdB1Z7e7/aIuQe0bg82Yb8z\nkwlpDsy9wcY6BDX61kPDwmGntNQV5TRSUR3dk3kUyYTsAumcHmK2NRiUZR+E9i9X\nivphINSD+MJvy8Luq93vC8qcUSnNfdDj+L+6Ce5SBjs5bqlBV7XyI885ut76g2jR\naxvGtEKdjIJJjwg4JBkT882jMV3g+2buR42yTR2lcMAGg3XUbzsbZw5xp0cwruL9\nwoq0i95ODzPq/QRcradjCXRy9gBuLInqhZtfqiCgx1ZnMVguX8KjJI3ylmy52/wj\nqIT/MWWv9K9rkkRP5/6mKxFmLL0tbNiebSDhHqr6mim4iSECAwEAAaNCMEAwHQYD\nVR0OBBYEFGhLpupjsm020u6PbqC2AwumTDnvMA8GA1UdEwEB/wQFMAMBAf8wDgYD\nVR0PAQH/BAQDAgKkMA0GCSqGSIb3DQEBCwUAA4IBAQAepdP2RewjL3BptZtY6J8j\nphAwtWK7aSjsCmcV0Ic7yurSRQC1uuzVmlfZvcHeR3JhV0pMnBNCroginT2lADsk\nldzEIFJNvsBs/G4KDaUn1jjXWbrKqxAH26XfBnnTE4ZL3Dqv/KJJXvrqExb+fkAp\nqWgnn3yp2FaK+bFSANYL2hVSOWM77vcX2gVk8+u3Z0O+BDYJypMmy/+Umeye3g6l\nevR93JlO9fiih6/GLmuhR4EA3s+G+nuOhv4Wbax2WxZ4CF6HUYm+rxwAEBWxUnNv\nIvnD+Oikxgo/qeh2QJ9oFORxGDpBl0srreS8onmnzxqeYVIUNKZNE0U38+M+Ozr9\n-----END CERTIFICATE-----"]}]'
    ca/0: {}
    redis-k8s: {}
    redis-k8s/0:
      certificate_signing_requests: '[{"certificate_signing_request": "-----BEGIN CERTIFICATE REQUEST-----\nMIIDszCCApsCAQAwcDE/MD0GA1UEAww2cmVkaXMtazhzLTAucmVkaXMtazhzLWVu\nZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMS0wKwYDVQQtDCQ2NWIyMGI3\nMy01MzRjLTQ2YTUtOWM1Mi1jMDNiOTRkZjIyNmQwggEiMA0GCSqGSIb3DQEBAQUA\nA4IBDwAwggEKAoIBAQC73SHHbugLD9SLiLzI8x6T/JmJdsi1fz6NuMwAsHRjLuMH\nJ4e4CU3PRS5JJwWtOclOc+PuO/gzaPHFR04jdADMLYI+BhL8NXfgKHgH2kan0GaY\ntU+iL6EaIvDPXb1IaEAlkcG0PC4ev9y9/GJOifzZEtRZ+AslxuEsxyR1e22KOvGR\nh5TwXMyuG+3Lg+2a5hBwDHIT7eLYTaAhczIsjunyZq1IBEBV/syjK7hQWvFhwg9c\np42MAm8RCNeGigeCtdCb9kcgd+nVj3b6VICeLUvNz5Hh3QDNJgqAWCVggtVH0jPs\nGatODPCdqgBgTDO2mGb2Niw57iesye22dTnZEw6nAgMBAAGggf0wgfoGCSqGSIb3\nDQEJDjGB7DCB6TCB5gYDVR0RBIHeMIHbgilyZWRpcy1rOHMtcmVwbGljYXMuZGVt\nby5zdmMuY2x1c3Rlci5sb2NhbIIgcmVkaXMtazhzLmRlbW8uc3ZjLmNsdXN0ZXIu\nbG9jYWyCKnJlZGlzLWs4cy1lbmRwb2ludHMuZGVtby5zdmMuY2x1c3Rlci5sb2Nh\nbIIocmVkaXMtazhzLXByaW1hcnkuZGVtby5zdmMuY2x1c3Rlci5sb2NhbII2cmVk\naXMtazhzLTAucmVkaXMtazhzLWVuZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxv\nY2FsMA0GCSqGSIb3DQEBCwUAA4IBAQCLtmEame3YNJpAjXQMc3mYdADuRjAHnlHf\np0kNK8JooHtw8GLqYA2KYbhCWJsMZXXYQLaWLFoJ8BHBQ0pJQ067h7QSyhPUlMZO\nZ+Tf12YTTSXiCYZJYvFlOf+d+bcPAqpiTTIjFxeUQXF3F3GWE4BIMci7JqIt9CK6\n7kpwJMVitzWpEdSgEWD7glQmeTStu2DX5g3OQ1BMLIhdFTU6uMJuKMytL+RIqJdl\nragiSnll66tNWoyHQ3BsuCLl5Rrux72QXPl/ug7U7A71XXT9lgy8K+OrYZpSrJPs\nBMWL07jAQczE9j1vWF+Df8vCcxGV2eOiQqRQzkY9N/bbkL871QXT\n-----END CERTIFICATE REQUEST-----", "ca": false}]'
  redis-peers:0:
    redis-k8s:
      all-options: '{"applications-without-password": "", "applications-without-tls": "", "backup-key": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "continuous-backup": "false", "cpu": "", "databases": "16", "down-after": "2000", "enable-tls": "true", "expose-external": "false", "expose-replicas": "true", "failover-quorum": "false", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "memory": "", "metrics-keys": "", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "replicate-from": "", "slowlog-log-slower-than": "10000", "start-empty": "false", "system-users": "", "tcp-keepalive": "300", "timeout": "0", "tls-auth-clients": "false", "tls-client-ca": "", "users": "", "volume-size": ""}'
      charm: 8+1d0ec8545ffa
      first-units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      initialised: 'true'
      leader-host: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      one-name: redis-k8s.demo.svc.cluster.local
      options: '{"applications-without-password": "", "applications-without-tls": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "cpu": "", "databases": "16", "down-after": "2000", "expose-external": "false", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "memory": "", "metrics-keys": "", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "slowlog-log-slower-than": "10000", "tcp-keepalive": "300", "timeout": "0", "volume-size": ""}'
      units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    redis-k8s/0:
      tls: '{"authorities": ["-----BEGIN CERTIFICATE-----\nMIIDXDCCAkSgAwIBAgIUNoQ+YHw14T+eZO7HRWSJZ+R+HaswDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDc4M2FiYTg4LTIx\nNjAtNGFkMC1hOWY3LWIzN2QyODJmMGIzNDAgFw0yNzAxMDUxNTM2MTdaGA8yMTI2\nMTIxMjE1MzYxN1owRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDc4\nM2FiYTg4LTIxNjAtNGFkMC1hOWY3LWIzN2QyODJmMGIzNDCCASIwDQYJKoZIhvcN\nAQEBBQADggEPADCCAQoCggEBAK1X0xJFUZxnfRS2iHdB1Z7e7/aIuQe0bg82Yb8z\nkwlpDsy9wcY6BDX61kPDwmGntNQV5TRSUR3dk3kUyYTsAumcHmK2NRiUZR+E9i9X\nivphINSD+MJvy8Luq93vC8qcUSnNfdDj+L+6Ce5SBjs5bqlBV7XyI885ut76g2jR\naxvGtEKdjIJJjwg4JBkT882jMV3g+2buR42yTR2lcMAGg3XUbzsbZw5xp0cwruL9\nwoq0i95ODzPq/QRcradjCXRy9gBuLInqhZtfqiCgx1ZnMVguX8KjJI3ylmy52/wj\nqIT/MWWv9K9rkkRP5/6mKxFmLL0tbNiebSDhHqr6mim4iSECAwEAAaNCMEAwHQYD\nVR0OBBYEFGhLpupjsm020u6PbqC2AwumTDnvMA8GA1UdEwEB/wQFMAMBAf8wDgYD\nVR0PAQH/BAQDAgKkMA0GCSqGSIb3DQEBCwUAA4IBAQAepdP2RewjL3BptZtY6J8j\nphAwtWK7aSjsCmcV0Ic7yurSRQC1uuzVmlfZvcHeR3JhV0pMnBNCroginT2lADsk\nldzEIFJNvsBs/G4KDaUn1jjXWbrKqxAH26XfBnnTE4ZL3Dqv/KJJXvrqExb+fkAp\nqWgnn3yp2FaK+bFSANYL2hVSOWM77vcX2gVk8+u3Z0O+BDYJypMmy/+Umeye3g6l\nevR93JlO9fiih6/GLmuhR4EA3s+G+nuOhv4Wbax2WxZ4CF6HUYm+rxwAEBWxUnNv\nIvnD+Oikxgo/qeh2QJ9oFORxGDpBl0srreS8onmnzxqeYVIUNKZNE0U38+M+Ozr9\n-----END CERTIFICATE-----\n"], "connections": "tls", "expires": 4952763377.0, "redis": "ad52f0a6cbf97760/1a0f42bf595b52a7", "restart": false, "sentinel": "ad52f0a6cbf97760/1a0f42bf595b52a7", "trusts": ["1a0f42bf595b52a7"], "wants": "tls"}'
resources: {}
secrets:
  secret:secret00000000000001:
    content:
      certificate: |-
        -----BEGIN CERTIFICATE-----
        MIIEgjCCA2qgAwIBAgIUYDp3473yy84K7OaUWUSwdYExOMYwDQYJKoZIhvcNAQEL
        BQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDc4M2FiYTg4LTIx
        NjAtNGFkMC1hOWY3LWIzN2QyODJmMGIzNDAgFw0yNzAxMDUxNTM2MTdaGA8yMTI2
        MTIxMjE1MzYxN1owcDE/MD0GA1UEAww2cmVkaXMtazhzLTAucmVkaXMtazhzLWVu
        ZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMS0wKwYDVQQtDCQ2NWIyMGI3
        My01MzRjLTQ2YTUtOWM1Mi1jMDNiOTRkZjIyNmQwggEiMA0GCSqGSIb3DQEBAQUA
        A4IBDwAwggEKAoIBAQC73SHHbugLD9SLiLzI8x6T/JmJdsi1fz6NuMwAsHRjLuMH
        J4e4CU3PRS5JJwWtOclOc+PuO/gzaPHFR04jdADMLYI+BhL8NXfgKHgH2kan0GaY
        tU+iL6EaIvDPXb1IaEAlkcG0PC4ev9y9/GJOifzZEtRZ+AslxuEsxyR1e22KOvGR
        h5TwXMyuG+3Lg+2a5hBwDHIT7eLYTaAhczIsjunyZq1IBEBV/syjK7hQWvFhwg9c
        p42MAm8RCNeGigeCtdCb9kcgd+nVj3b6VICeLUvNz5Hh3QDNJgqAWCVggtVH0jPs
        GatODPCdqgBgTDO2mGb2Niw57iesye22dTnZEw6nAgMBAAGjggE7MIIBNzAfBgNV
        HSMEGDAWgBRoS6bqY7JtNtLuj26gtgMLpkw57zAdBgNVHQ4EFgQUf/iQUo1CuMMI
        Dv9/kRYWxAV60T8wDAYDVR0TAQH/BAIwADCB5gYDVR0RBIHeMIHbgilyZWRpcy1r
        OHMtcmVwbGljYXMuZGVtby5zdmMuY2x1c3Rlci5sb2NhbIIgcmVkaXMtazhzLmRl
        bW8uc3ZjLmNsdXN0ZXIubG9jYWyCKnJlZGlzLWs4cy1lbmRwb2ludHMuZGVtby5z
        dmMuY2x1c3Rlci5sb2NhbIIocmVkaXMtazhzLXByaW1hcnkuZGVtby5zdmMuY2x1
        c3Rlci5sb2NhbII2cmVkaXMtazhzLTAucmVkaXMtazhzLWVuZHBvaW50cy5kZW1v
        LnN2Yy5jbHVzdGVyLmxvY2FsMA0GCSqGSIb3DQEBCwUAA4IBAQBtPLjNUa0plzya
        n7UmKmQaq693EPMO8nlbm/f3y1EJLJhnSxjQdZNRnR/BHcG8LY84JaZMQGsfL8DO
        FxH5Q3VJRnzJgN/IMMDlPhuF/R/y7KmtqK2g9HYDmvcDh07tF1R6mAR541EVb4pK
        HPK8duPSOK+M84rYMCqvFcNY8hg7gQIadNVvl9eQKULUMBzbC4+SonjXHzo3bc6W
        e5w3tKv3mkhrQVzV3ml/mKLRUiJdpsXvmrdJQm/eyWTgJMpAuMZt/Un58c61kgPw
        ZgB398fa27pdWpcQp8T3dByyaque0WcxlmG9GZu2QzmTsnauBr9k2dVVG3Z4LQrW
        paEVFdy0
        -----END CERTIFICATE-----
      csr: |-
        -----BEGIN CERTIFICATE REQUEST-----
        MIIDszCCApsCAQAwcDE/MD0GA1UEAww2cmVkaXMtazhzLTAucmVkaXMtazhzLWVu
        ZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMS0wKwYDVQQtDCQ2NWIyMGI3
        My01MzRjLTQ2YTUtOWM1Mi1jMDNiOTRkZjIyNmQwggEiMA0GCSqGSIb3DQEBAQUA
        A4IBDwAwggEKAoIBAQC73SHHbugLD9SLiLzI8x6T/JmJdsi1fz6NuMwAsHRjLuMH
        J4e4CU3PRS5JJwWtOclOc+PuO/gzaPHFR04jdADMLYI+BhL8NXfgKHgH2kan0GaY
        tU+iL6EaIvDPXb1IaEAlkcG0PC4ev9y9/GJOifzZEtRZ+AslxuEsxyR1e22KOvGR
        h5TwXMyuG+3Lg+2a5hBwDHIT7eLYTaAhczIsjunyZq1IBEBV/syjK7hQWvFhwg9c
        p42MAm8RCNeGigeCtdCb9kcgd+nVj3b6VICeLUvNz5Hh3QDNJgqAWCVggtVH0jPs
        GatODPCdqgBgTDO2mGb2Niw57iesye22dTnZEw6nAgMBAAGggf0wgfoGCSqGSIb3
        DQEJDjGB7DCB6TCB5gYDVR0RBIHeMIHbgilyZWRpcy1rOHMtcmVwbGljYXMuZGVt
        by5zdmMuY2x1c3Rlci5sb2NhbIIgcmVkaXMtazhzLmRlbW8uc3ZjLmNsdXN0ZXIu
        bG9jYWyCKnJlZGlzLWs4cy1lbmRwb2ludHMuZGVtby5zdmMuY2x1c3Rlci5sb2Nh
        bIIocmVkaXMtazhzLXByaW1hcnkuZGVtby5zdmMuY2x1c3Rlci5sb2NhbII2cmVk
        aXMtazhzLTAucmVkaXMtazhzLWVuZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxv
        Y2FsMA0GCSqGSIb3DQEBCwUAA4IBAQCLtmEame3YNJpAjXQMc3mYdADuRjAHnlHf
        p0kNK8JooHtw8GLqYA2KYbhCWJsMZXXYQLaWLFoJ8BHBQ0pJQ067h7QSyhPUlMZO
        Z+Tf12YTTSXiCYZJYvFlOf+d+bcPAqpiTTIjFxeUQXF3F3GWE4BIMci7JqIt9CK6
        7kpwJMVitzWpEdSgEWD7glQmeTStu2DX5g3OQ1BMLIhdFTU6uMJuKMytL+RIqJdl
        ragiSnll66tNWoyHQ3BsuCLl5Rrux72QXPl/ug7U7A71XXT9lgy8K+OrYZpSrJPs
        BMWL07jAQczE9j1vWF+Df8vCcxGV2eOiQqRQzkY9N/bbkL871QXT
        -----END CERTIFICATE REQUEST-----
    grants: {}
    label: afd8c2bccf834997afce12c2706d2ede-certificate-0-certificates-56adcd626fddbdcc7367cede9e8f6ac21b8d0a94a92d34158e221ce0e7278ecf
    owner: redis-k8s/0
  secret:secret00000000000002:
    content:
      private-key: |-
        -----BEGIN RSA PRIVATE KEY-----
        MIIEowIBAAKCAQEAu90hx27oCw/Ui4i8yPMek/yZiXbItX8+jbjMALB0Yy7jByeH
        uAlNz0UuSScFrTnJTnPj7jv4M2jxxUdOI3QAzC2CPgYS/DV34Ch4B9pGp9BmmLVP
        oi+hGiLwz129SGhAJZHBtDwuHr/cvfxiTon82RLUWfgLJcbhLMckdXttijrxkYeU
        8FzMrhvty4PtmuYQcAxyE+3i2E2gIXMyLI7p8matSARAVf7Moyu4UFrxYcIPXKeN
        jAJvEQjXhooHgrXQm/ZHIHfp1Y92+lSAni1Lzc+R4d0AzSYKgFglYILVR9Iz7Bmr
        TgzwnaoAYEwztphm9jYsOe4nrMnttnU52RMOpwIDAQABAoIBAFb4FrCwX7zrPa7B
        BQCUSGYjDOMt+dnIB+ntEIgLKD5YUOKZgsOIjxxyvuw/o+mfNFnc3bqGya7nGPIG
        wh44kDv1n3NeNYDLsey0X2jnPElo+W4dlbmUCiVC4q9lCoEQPg4GbaGmMIWstaDA
        S7RnPgYyKNtjsKly6gBkSrUWiE3yk5CN96uR9jcR7AyGh81DvuYtkXijbUTYlR7F
        JrWXG4vM/36fEWBgvyYA6NEv4tk5dzaKOy+cKPH/s8N/TI01OTFP2qwL2VtVVFgE
        rKLyyh/yQ/01LcdlNHbky49hqtiYQEzbcab8NVpM1OUMzuZa1+Ij1DIV0TRKhLKI
        g7uHdN0CgYEA4Om5Exmcsf3oMWLyv/086x12eohDm4SJD1XebeGSpbCEnxiEq/NA
        7ZOooQ/aRsdPPbkAQBesweC2ljfREcgKkILEzKhKu5waEKOnH0slU/edZB8Llu3j
        vU5FdYdKca2JFY3peRLPXpaIz2Nw/abUV6y79rol2xGGl1EAj3itaWsCgYEA1dR3
        yQunkrH9YNzNTbLCWBKaFm0kYRXtmWC1lOu6WEXPezFr8d1luriNGGyL43GlCHW8
        OOfIVoJ4jnYjrVdBk13y22iQ+LfxzTfiGTjPpz/DR9wHZRDtskr1ToVMvT5/d7lK
        JHuHlZe/oIujyaEy0SwF9lE5++5sr+8fIPyqErUCgYA2jXouf8/Z/FQNZoqqtqnH
        /WV3YwXC+uqjpZhF3qjLN31zeWb0rhPZjC8ioc23zTATMIQ3B4cHn5Gp7e/v+C1X
        z+AcI9W8m6hW0NsAZCGxtCWg20bcXOcYS5vdXetYl1bgu4MdsspJjwmwA9asL4Lh
        oSwWNCBqel3C5grUwdiN8QKBgDWiAyGEMNXUmw8OktgoPCLHF6sEWRmY3G2aGjFu
        JuE5MV9e+ApEU93PqGQ15ah4usIydbF4QYGhXAevjidOOX5zFBUAV0xrJtUobSeS
        XlM+5QZDI/+vjU8pCfpV6PeWk3Y+HWClM07MLx5fqAdMzWg1uJEdsoOEO/Ks8Yve
        k/H5AoGBAL4NBhnWoIMuv4SvazzCLSKwRCz5ZW3i2h+BLyb1r9CXbEVabp4Rbc7S
        GsptZLiib353v7WRJW652qfLe+2VgLro70J2ppaWA44S6gYvfgkjtk/ArqoqEkm2
        yXCTl6ltmmLMcOeRVlPz5isrTMDTCH/ipsmoWMdhOpq6NREZ0egZ
        -----END RSA PRIVATE KEY-----
    grants: {}
    label: afd8c2bccf834997afce12c2706d2ede-private-key-0-certificates
    owner: redis-k8s/0
  secret:secret00000000000003:
    content:
      ca-cert-file: |
        -----BEGIN CERTIFICATE-----
        MIIDXDCCAkSgAwIBAgIUNoQ+YHw14T+eZO7HRWSJZ+R+HaswDQYJKoZIhvcNAQEL
        BQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDc4M2FiYTg4LTIx
        NjAtNGFkMC1hOWY3LWIzN2QyODJmMGIzNDAgFw0yNzAxMDUxNTM2MTdaGA8yMTI2
        MTIxMjE1MzYxN1owRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDc4
        M2FiYTg4LTIxNjAtNGFkMC1hOWY3LWIzN2QyODJmMGIzNDCCASIwDQYJKoZIhvcN
        AQEBBQADggEPADCCAQoCggEBAK1X0xJFUZxnfRS2iHdB1Z7e7/aIuQe0bg82Yb8z
        kwlpDsy9wcY6BDX61kPDwmGntNQV5TRSUR3dk3kUyYTsAumcHmK2NRiUZR+E9i9X
        ivphINSD+MJvy8Luq93vC8qcUSnNfdDj+L+6Ce5SBjs5bqlBV7XyI885ut76g2jR
        axvGtEKdjIJJjwg4JBkT882jMV3g+2buR42yTR2lcMAGg3XUbzsbZw5xp0cwruL9
        woq0i95ODzPq/QRcradjCXRy9gBuLInqhZtfqiCgx1ZnMVguX8KjJI3ylmy52/wj
        qIT/MWWv9K9rkkRP5/6mKxFmLL0tbNiebSDhHqr6mim4iSECAwEAAaNCMEAwHQYD
        VR0OBBYEFGhLpupjsm020u6PbqC2AwumTDnvMA8GA1UdEwEB/wQFMAMBAf8wDgYD
        VR0PAQH/BAQDAgKkMA0GCSqGSIb3DQEBCwUAA4IBAQAepdP2RewjL3BptZtY6J8j
        phAwtWK7aSjsCmcV0Ic7yurSRQC1uuzVmlfZvcHeR3JhV0pMnBNCroginT2lADsk
        ldzEIFJNvsBs/G4KDaUn1jjXWbrKqxAH26XfBnnTE4ZL3Dqv/KJJXvrqExb+fkAp
        qWgnn3yp2FaK+bFSANYL2hVSOWM77vcX2gVk8+u3Z0O+BDYJypMmy/+Umeye3g6l
        evR93JlO9fiih6/GLmuhR4EA3s+G+nuOhv4Wbax2WxZ4CF6HUYm+rxwAEBWxUnNv
        IvnD+Oikxgo/qeh2QJ9oFORxGDpBl0srreS8onmnzxqeYVIUNKZNE0U38+M+Ozr9
        -----END CERTIFICATE-----
      cert-file: |
        -----BEGIN CERTIFICATE-----
        MIIEgjCCA2qgAwIBAgIUYDp3473yy84K7OaUWUSwdYExOMYwDQYJKoZIhvcNAQEL
        BQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDc4M2FiYTg4LTIx
        NjAtNGFkMC1hOWY3LWIzN2QyODJmMGIzNDAgFw0yNzAxMDUxNTM2MTdaGA8yMTI2
        MTIxMjE1MzYxN1owcDE/MD0GA1UEAww2cmVkaXMtazhzLTAucmVkaXMtazhzLWVu
        ZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMS0wKwYDVQQtDCQ2NWIyMGI3
        My01MzRjLTQ2YTUtOWM1Mi1jMDNiOTRkZjIyNmQwggEiMA0GCSqGSIb3DQEBAQUA
        A4IBDwAwggEKAoIBAQC73SHHbugLD9SLiLzI8x6T/JmJdsi1fz6NuMwAsHRjLuMH
        J4e4CU3PRS5JJwWtOclOc+PuO/gzaPHFR04jdADMLYI+BhL8NXfgKHgH2kan0GaY
        tU+iL6EaIvDPXb1IaEAlkcG0PC4ev9y9/GJOifzZEtRZ+AslxuEsxyR1e22KOvGR
        h5TwXMyuG+3Lg+2a5hBwDHIT7eLYTaAhczIsjunyZq1IBEBV/syjK7hQWvFhwg9c
        p42MAm8RCNeGigeCtdCb9kcgd+nVj3b6VICeLUvNz5Hh3QDNJgqAWCVggtVH0jPs
        GatODPCdqgBgTDO2mGb2Niw57iesye22dTnZEw6nAgMBAAGjggE7MIIBNzAfBgNV
        HSMEGDAWgBRoS6bqY7JtNtLuj26gtgMLpkw57zAdBgNVHQ4EFgQUf/iQUo1CuMMI
        Dv9/kRYWxAV60T8wDAYDVR0TAQH/BAIwADCB5gYDVR0RBIHeMIHbgilyZWRpcy1r
        OHMtcmVwbGljYXMuZGVtby5zdmMuY2x1c3Rlci5sb2NhbIIgcmVkaXMtazhzLmRl
        bW8uc3ZjLmNsdXN0ZXIubG9jYWyCKnJlZGlzLWs4cy1lbmRwb2ludHMuZGVtby5z
        dmMuY2x1c3Rlci5sb2NhbIIocmVkaXMtazhzLXByaW1hcnkuZGVtby5zdmMuY2x1
        c3Rlci5sb2NhbII2cmVkaXMtazhzLTAucmVkaXMtazhzLWVuZHBvaW50cy5kZW1v
        LnN2Yy5jbHVzdGVyLmxvY2FsMA0GCSqGSIb3DQEBCwUAA4IBAQBtPLjNUa0plzya
        n7UmKmQaq693EPMO8nlbm/f3y1EJLJhnSxjQdZNRnR/BHcG8LY84JaZMQGsfL8DO
        FxH5Q3VJRnzJgN/IMMDlPhuF/R/y7KmtqK2g9HYDmvcDh07tF1R6mAR541EVb4pK
        HPK8duPSOK+M84rYMCqvFcNY8hg7gQIadNVvl9eQKULUMBzbC4+SonjXHzo3bc6W
        e5w3tKv3mkhrQVzV3ml/mKLRUiJdpsXvmrdJQm/eyWTgJMpAuMZt/Un58c61kgPw
        ZgB398fa27pdWpcQp8T3dByyaque0WcxlmG9GZu2QzmTsnauBr9k2dVVG3Z4LQrW
        paEVFdy0
        -----END CERTIFICATE-----
      key-file: |
        -----BEGIN RSA PRIVATE KEY-----
        MIIEowIBAAKCAQEAu90hx27oCw/Ui4i8yPMek/yZiXbItX8+jbjMALB0Yy7jByeH
        uAlNz0UuSScFrTnJTnPj7jv4M2jxxUdOI3QAzC2CPgYS/DV34Ch4B9pGp9BmmLVP
        oi+hGiLwz129SGhAJZHBtDwuHr/cvfxiTon82RLUWfgLJcbhLMckdXttijrxkYeU
        8FzMrhvty4PtmuYQcAxyE+3i2E2gIXMyLI7p8matSARAVf7Moyu4UFrxYcIPXKeN
        jAJvEQjXhooHgrXQm/ZHIHfp1Y92+lSAni1Lzc+R4d0AzSYKgFglYILVR9Iz7Bmr
        TgzwnaoAYEwztphm9jYsOe4nrMnttnU52RMOpwIDAQABAoIBAFb4FrCwX7zrPa7B
        BQCUSGYjDOMt+dnIB+ntEIgLKD5YUOKZgsOIjxxyvuw/o+mfNFnc3bqGya7nGPIG
        wh44kDv1n3NeNYDLsey0X2jnPElo+W4dlbmUCiVC4q9lCoEQPg4GbaGmMIWstaDA
        S7RnPgYyKNtjsKly6gBkSrUWiE3yk5CN96uR9jcR7AyGh81DvuYtkXijbUTYlR7F
        JrWXG4vM/36fEWBgvyYA6NEv4tk5dzaKOy+cKPH/s8N/TI01OTFP2qwL2VtVVFgE
        rKLyyh/yQ/01LcdlNHbky49hqtiYQEzbcab8NVpM1OUMzuZa1+Ij1DIV0TRKhLKI
        g7uHdN0CgYEA4Om5Exmcsf3oMWLyv/086x12eohDm4SJD1XebeGSpbCEnxiEq/NA
        7ZOooQ/aRsdPPbkAQBesweC2ljfREcgKkILEzKhKu5waEKOnH0slU/edZB8Llu3j
        vU5FdYdKca2JFY3peRLPXpaIz2Nw/abUV6y79rol2xGGl1EAj3itaWsCgYEA1dR3
        yQunkrH9YNzNTbLCWBKaFm0kYRXtmWC1lOu6WEXPezFr8d1luriNGGyL43GlCHW8
        OOfIVoJ4jnYjrVdBk13y22iQ+LfxzTfiGTjPpz/DR9wHZRDtskr1ToVMvT5/d7lK
        JHuHlZe/oIujyaEy0SwF9lE5++5sr+8fIPyqErUCgYA2jXouf8/Z/FQNZoqqtqnH
        /WV3YwXC+uqjpZhF3qjLN31zeWb0rhPZjC8ioc23zTATMIQ3B4cHn5Gp7e/v+C1X
        z+AcI9W8m6hW0NsAZCGxtCWg20bcXOcYS5vdXetYl1bgu4MdsspJjwmwA9asL4Lh
        oSwWNCBqel3C5grUwdiN8QKBgDWiAyGEMNXUmw8OktgoPCLHF6sEWRmY3G2aGjFu
        JuE5MV9e+ApEU93PqGQ15ah4usIydbF4QYGhXAevjidOOX5zFBUAV0xrJtUobSeS
        XlM+5QZDI/+vjU8pCfpV6PeWk3Y+HWClM07MLx5fqAdMzWg1uJEdsoOEO/Ks8Yve
        k/H5AoGBAL4NBhnWoIMuv4SvazzCLSKwRCz5ZW3i2h+BLyb1r9CXbEVabp4Rbc7S
        GsptZLiib353v7WRJW652qfLe+2VgLro70J2ppaWA44S6gYvfgkjtk/ArqoqEkm2
        yXCTl6ltmmLMcOeRVlPz5isrTMDTCH/ipsmoWMdhOpq6NREZ0egZ
        -----END RSA PRIVATE KEY-----
      names-hosts: 'true'
    grants: {}
    label: certificate-files
    owner: redis-k8s/0
  secret:secret00000000000004:
    content:
      exporter-password: the-exporter-password
      next: '{}'
      operator-password: the-operator-password
      peers-password: the-peers-password
      previous: '{}'
      redis-password: the-redis-password
      replication-password: the-replication-password
      seal: the-seal
      sentinel-password: the-sentinel-password
      serial: '1'
      watcher-password: the-watcher-password
    grants: {}
    label: credentials
    owner: redis-k8s
settings:
  redis.conf: |-
    bind * -::*
    tls-cert-file /etc/redis-k8s/tls/ad52f0a6cbf97760/cert.pem
    tls-key-file /etc/redis-k8s/tls/ad52f0a6cbf97760/key.pem
    tls-ca-cert-file /etc/redis-k8s/tls/ca-1a0f42bf595b52a7.pem
    tls-auth-clients no
    tls-replication yes
    port 0
    tls-port 6379
    protected-mode no
    dir /var/lib/redis
    daemonize no
    aclfile /etc/redis-k8s/users.acl
    masteruser replication
    masterauth the-replication-password
    replica-announce-ip redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    replica-announce-port 6379
    replica-serve-stale-data yes
    repl-diskless-sync yes
    repl-diskless-sync-delay 0
    replica-lazy-flush yes
    repl-ping-replica-period 1
    repl-timeout 10
    min-replicas-to-write 0
    min-replicas-max-lag 2
    databases 16
    appendonly yes
    appendfsync no
    aof-use-rdb-preamble yes
    latency-monitor-threshold 500
    crash-memcheck-enabled no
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
    user default on #c0e0330a023df7f65733b5d85bce0abf1e8c3186331866c02df321c36f7c3cae ~* &* +@all
    user operator on #5235249ace1becafef6b33022a0996321118087d149d04319d001934e3e94139 ~* &* +@all
    user replication on #8189a858262ceb0cf9f5b5803aaecc30518ed3b5290e506bed45ab842e9822b8 resetchannels -@all +psync +replconf +ping
    user sentinel on #c0820b137be5444aec8a7f3f470e15431a58445e2be67cea9aa1e84ba4ef528e resetchannels &__sentinel__:hello -@all +multi +exec +slaveof +replicaof +failover +ping +subscribe +config|rewrite +publish +info +client|setname +client|kill +script|kill
    user exporter on #a3d4908062cfe81a79d11950464d5df640dbe88e4f88548a02f0063f0c2438c3 resetchannels -@all +ping +info +client|setname +latency|latest +latency|histogram +slowlog|len +cluster|info +command|count +dbsize
statuses:
  redis-k8s: 'active: '
  redis-k8s/0: 'active: '
volumes:
  redis-k8s/0:
    appendonlydir/appendonly.aof.N.base.rdb: ''
    appendonlydir/appendonly.aof.N.incr.aof: ''
    appendonlydir/appendonly.aof.manifest: ''
    reserve: ''
    sentinel/owner: '00000000000000000000000000000001'
    sentinel/sentinel.conf: |-
      port 0
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      maxclients 11000
      user default on sanitize-payload #cf8ef175882631bbc30d961ffbbdd9c810cc571892e9513a7d696b9553a79bcf ~* &* +@all
      user exporter on #a3d4908062cfe81a79d11950464d5df640dbe88e4f88548a02f0063f0c2438c3 resetchannels -@all +client|setname +info +ping +sentinel|ckquorum +sentinel|masters +sentinel|replicas +sentinel|sentinels +sentinel|slaves
      user operator on #5235249ace1becafef6b33022a0996321118087d149d04319d001934e3e94139 ~* &* +@all
      user peers on #bba8a46a3469039ae1b0ddca5d3d7c7088ac3fa387f8ed7e71cd04cb262a5395 resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass the-peers-password
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 1
      sentinel down-after-milliseconds redis-k8s 2000
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s the-watcher-password
      sentinel client-reconfig-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel notification-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel myid 0000000000000000000000000000000000000001
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
      latency-tracking-info-percentiles 50 99 99.9
      tls-auth-clients no
      tls-cert-file "/etc/redis-k8s/tls/ad52f0a6cbf97760/cert.pem"
      tls-ca-cert-file "/etc/redis-k8s/tls/ca-1a0f42bf595b52a7.pem"
      tls-replication yes
      tls-key-file "/etc/redis-k8s/tls/ad52f0a6cbf97760/key.pem"
      tls-port 26379
