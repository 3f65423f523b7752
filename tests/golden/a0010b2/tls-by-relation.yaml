config:
  enable-tls: true
databags:
  certificates:1:
    ca:
      certificates: '[{"ca": "-----BEGIN CERTIFICATE-----\nMIIDXDCCAkSgAwIBAgIUYRDTucCtP0SZ2RWgP/UxO+3/5J4wDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJGFlZjNhOTU1LWNj\nNDgtNDAxZi1iYmE5LTFmMGFmZjdjYmI5MDAgFw0yNzAxMDMxNjI2NTlaGA8yMTI2\nMTIxMDE2MjY1OVowRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJGFl\nZjNhOTU1LWNjNDgtNDAxZi1iYmE5LTFmMGFmZjdjYmI5MDCCASIwDQYJKoZIhvcN\nAQEBBQADggEPADCCAQoCggEBAInM68UJqo9/G8z8802no7+FtSqnrLQkQxYPyLsH\nIKz9N0jYaZgVk0tPo0D8sTxbRHrnsSh2fy37VcXZZF4aOOyyAUVCU22pi5x3Eltj\nvH4d6RCUkcwBA3JTbJAeP6I0OW1G4EU/RFeyb0SAF8zPArlZU62l9tFFilhLHBAQ\naLp8SeTFQJ2qijijss5rNihALhW1MWp2Uj7NJvhl2tohild1ARqi5kNRF9LTAasg\nYmWogomicj4Q5mHJrZd69/yVmav1Tf2IL96qkSwc39+56fye1Klublui3phhe/gn\n6kTLPnV2bbaQCULqqGn6FGqKSfQkPcfcqqzEWOTa4L7om0cCAwEAAaNCMEAwHQYD\nVR0OBBYEFGOacGR3OBIi/Z+qrfSA+fAsJNuoMA8GA1UdEwEB/wQFMAMBAf8wDgYD\nVR0PAQH/BAQDAgKkMA0GCSqGSIb3DQEBCwUAA4IBAQB3rGhL66dhDNWoG3B9VH9a\nJdGlhEPgtRiirJC/DfpJT5IaIBFtJI6DA7jdz/GeYCI3ahnvXYdgElJDdUrgMnII\ndf/5fxmzVz/4Ee3odsJ4ED2JYT3ovHeeGWTP7hWfeLWj3Qwk66qMLXdq6yuhqtKp\nOe45giHHAzYIpJgd2wtticiuf9k+9CRhh3wFB7ExBEJKGYsKjyENv/DcvibG0Uma\nOhntClmfXtiEzaafigLTNqFQy4wONI1U9KMZgq2ceEbIho1VOroTpxnMIlfs8U+i\nJMswPjX5+1X4LXrpEIctejzu7FvFBDO7YeBJkdKEiFEcH8DbDzlW9wD35wIJt/06\n-----END CERTIFICATE-----", "certificate_signing_request": "-----BEGIN CERTIFICATE REQUEST-----\nMIIDszCCApsCAQAwcDE/MD0GA1UEAww2cmVkaXMtazhzLTAucmVkaXMtazhzLWVu\nZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMS0wKwYDVQQtDCQwMDYxNjVj\nYS0wNDBjLTRmMTYtODg3MC0xNDBjNDMzNWQzNWQwggEiMA0GCSqGSIb3DQEBAQUA\nA4IBDwAwggEKAoIBAQDHoYV3Z2xSVHjmrGK5KZL+I5ltUleWFfutQHLLv+p+prpt\njaToa+PFilyjEk2jVNeX5jt3eP8wfAoS4d4redsdCFVRtpLtw8rHRLyA0KRSgiH3\nuyZ+EG6+f+M1VA3eZXbrXY8kFG9KVa3j3r/XblPrpHRgXPGvWGu5WpXWd30sTpbF\nve0HtC7HOnWvlR2kisXvOdowtgPHgB58U3wwknakmgtgz/XQsKMwcZiIL4rL/wsM\n/ZHQR3UDnmJkCQ6moBBLioWFxsTDaXY/vSe/lqj8JDiDjIbGa2ff0dq1S8bjLgEr\ndA7g/FO7CgSXEa79mBva2U9zgHwefn0SYjWmSr6TAgMBAAGggf0wgfoGCSqGSIb3\nDQEJDjGB7DCB6TCB5gYDVR0RBIHeMIHbgihyZWRpcy1rOHMtcHJpbWFyeS5kZW1v\nLnN2Yy5jbHVzdGVyLmxvY2FsgilyZWRpcy1rOHMtcmVwbGljYXMuZGVtby5zdmMu\nY2x1c3Rlci5sb2NhbIIqcmVkaXMtazhzLWVuZHBvaW50cy5kZW1vLnN2Yy5jbHVz\ndGVyLmxvY2FsgjZyZWRpcy1rOHMtMC5yZWRpcy1rOHMtZW5kcG9pbnRzLmRlbW8u\nc3ZjLmNsdXN0ZXIubG9jYWyCIHJlZGlzLWs4cy5kZW1vLnN2Yy5jbHVzdGVyLmxv\nY2FsMA0GCSqGSIb3DQEBCwUAA4IBAQA4vQx++W5YUfl8Nt/BJzSWTY/C3g/IRLeS\njYe3jkbaQ8AnUky3eHO+5DVyJ3jAwddTwApM8IT8K0MP8e83pE+iLvja7MAPo9Op\nXqFKhlEfVEjYKl3UyawIr6b3ZLjNblA/DMQpPV5ldnQQLHu+pMCIzeQesSdgk5WS\nOfIrMI8afrqjj71dSYZ2k+saQAqoufKi2uaj2DVdtd1AKqnahShkqDQ6uV0NYmrd\n/UI5An89IO+Gv9s7/+wnKYCv/Vfqz7oR2iL3pmbkfGO8Nfm2wRD27duj82lle8zc\n6Xue1OglaTrdYVyLSkq7M2CprGhWN9tExQNhkgyYLQcE7gfuGeKV\n-----END CERTIFICATE REQUEST-----", "certificate": "-----BEGIN CERTIFICATE-----\nMIIEgjCCA2qgAwIBAgIUJ7RR9yKUJwa8RjVPz2JfI+YUVMQwDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJGFlZjNhOTU1LWNj\nNDgtNDAxZi1iYmE5LTFmMGFmZjdjYmI5MDAgFw0yNzAxMDMxNjI2NTlaGA8yMTI2\nMTIxMDE2MjY1OVowcDE/MD0GA1UEAww2cmVkaXMtazhzLTAucmVkaXMtazhzLWVu\nZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMS0wKwYDVQQtDCQwMDYxNjVj\nYS0wNDBjLTRmMTYtODg3MC0xNDBjNDMzNWQzNWQwggEiMA0GCSqGSIb3DQEBAQUA\nA4IBDwAwggEKAoIBAQDHoYV3Z2xSVHjmrGK5KZL+I5ltUleWFfutQHLLv+p+prpt\njaToa+PFilyjEk2jVNeX5jt3eP8wfAoS4d4redsdCFVRtpLtw8rHRLyA0KRSgiH3\nuyZ+EG6+f+M1VA3eZXbrXY8kFG9KVa3j3r/XblPrpHRgXPGvWGu5WpXWd30sTpbF\nve0HtC7HOnWvlR2kisXvOdowtgPHgB58U3wwknakmgtgz/XQsKMwcZiIL4rL/wsM\n/ZHQR3UDnmJkCQ6moBBLioWFxsTDaXY/vSe/lqj8JDiDjIbGa2ff0dq1S8bjLgEr\ndA7g/FO7CgSXEa79mBva2U9zgHwefn0SYjWmSr6TAgMBAAGjggE7MIIBNzAfBgNV\nHSMEGDAWgBRjmnBkdzgSIv2fqq30gPnwLCTbqDAdBgNVHQ4EFgQUmG+lDMMWVW1+\nN3RvLgYiipmGylwwDAYDVR0TAQH/BAIwADCB5gYDVR0RBIHeMIHbgihyZWRpcy1r\nOHMtcHJpbWFyeS5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsgilyZWRpcy1rOHMtcmVw\nbGljYXMuZGVtby5zdmMuY2x1c3Rlci5sb2NhbIIqcmVkaXMtazhzLWVuZHBvaW50\ncy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsgjZyZWRpcy1rOHMtMC5yZWRpcy1rOHMt\nZW5kcG9pbnRzLmRlbW8uc3ZjLmNsdXN0ZXIubG9jYWyCIHJlZGlzLWs4cy5kZW1v\nLnN2Yy5jbHVzdGVyLmxvY2FsMA0GCSqGSIb3DQEBCwUAA4IBAQBew7HcPGJ4IVmW\nQwFh3PTm+OkqNLiwjlKIukW5g7e+KN1daSZgYBwEly6gIaH1+6qNOzBhIAIpNzFS\nP0i2Gpq3nx/CHpgnN9HxWrYUnyg8vw23qYB2UlViGD0fu9GShkMi5Lc5yl9HFg/F\nMiXeMvdSD61l3c38XQqHiLvr2pccBTt4fJucqQnY58fS15sfnKgTjmyZEnGruI2A\nn8J5UfH+9d1qTXDVChEvYL8h1uNG2lv11NMUHnKWKri1llf7JBHGXWGaJA4s5C1L\n+R0bOXrddafCM7n/qRCt2XDULccw/VkEr5veGEd8cKw1CM5MrR85NzOsGE8KGxfq\ndhVHX2pY\n-----END CERTIFICATE-----", "chain": ["-----BEGIN CERTIFICATE-----\nMIIEgjCCA2qgAwIBAgIUJ7RR9yKUJwa8RjVPz2JfI+YUVMQwDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJGFlZjNhOTU1LWNj\nNDgtNDAxZi1iYmE5LTFmMGFmZjdjYmI5MDAgFw0yNzAxMDMxNjI2NTlaGA8yMTI2\nMTIxMDE2MjY1OVowcDE/MD0GA1UEAww2cmVkaXMtazhzLTAucmVkaXMtazhzLWVu\nZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMS0wKwYDVQQtDCQwMDYxNjVj\nYS0wNDBjLTRmMTYtODg3MC0xNDBjNDMzNWQzNWQwggEiMA0GCSqGSIb3DQEBAQUA\nA4IBDwAwggEKAoIBAQDHoYV3Z2xSVHjmrGK5KZL+I5ltUleWFfutQHLLv+p+prpt\njaToa+PFilyjEk2jVNeX5jt3eP8wfAoS4d4redsdCFVRtpLtw8rHRLyA0KRSgiH3\nuyZ+EG6+f+M1VA3eZXbrXY8kFG9KVa3j3r/XblPrpHRgXPGvWGu5WpXWd30sTpbF\nve0HtC7HOnWvlR2kisXvOdowtgPHgB58U3wwknakmgtgz/XQsKMwcZiIL4rL/wsM\n/ZHQR3UDnmJkCQ6moBBLioWFxsTDaXY/vSe/lqj8JDiDjIbGa2ff0dq1S8bjLgEr\ndA7g/FO7CgSXEa79mBva2U9zgHwefn0SYjWmSr6TAgMBAAGjggE7MIIBNzAfBgNV\nHSMEGDAWgBRjmnBkdzgSIv2fqq30gPnwLCTbqDAdBgNVHQ4EFgQUmG+lDMMWVW1+\nN3RvLgYiipmGylwwDAYDVR0TAQH/BAIwADCB5gYDVR0RBIHeMIHbgihyZWRpcy1r\nOHMtcHJpbWFyeS5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsgilyZWRpcy1rOHMtcmVw\nbGljYXMuZGVtby5zdmMuY2x1c3Rlci5sb2NhbIIqcmVkaXMtazhzLWVuZHBvaW50\ncy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsgjZyZWRpcy1rOHMtMC5yZWRpcy1rOHMt\nZW5kcG9pbnRzLmRlbW8uc3ZjLmNsdXN0ZXIubG9jYWyCIHJlZGlzLWs4cy5kZW1v\nLnN2Yy5jbHVzdGVyLmxvY2FsMA0GCSqGSIb3DQEBCwUAA4IBAQBew7HcPGJ4IVmW\nQwFh3PTm+OkqNLiwjlKIukW5g7e+KN1daSZgYBwEly6gIaH1+6qNOzBhIAIpNzFS\nP0i2Gpq3nx/CHpgnN9HxWrYUnyg8vw23qYB2UlViGD0fu9GShkMi5Lc5yl9HFg/F\nMiXeMvdSD61l3c38XQqHiLvr2pccBTt4fJucqQnY58fS15sfnKgTjmyZEnGruI2A\nn8J5UfH+9d1qTXDVChEvYL8h1uNG2lv11NMUHnKWKri1llf7JBHGXWGaJA4s5C1L\n+R0bOXrddafCM7n/qRCt2XDULccw/VkEr5veGEd8cKw1CM5MrR85NzOsGE8KGxfq\ndhVHX2pY\n-----END CERTIFICATE-----", "-----BEGIN CERTIFICATE-----\nMIIDXDCCAkSgAwIBAgIUYRDTucCtP0SZ2RWgP/UxO+3/5J4wDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJGFlZjNhOTU1LWNj\nNDgtNDAxZi1iYmE5LTFmMGFmZjdjYmI5MDAgFw0yNzAxMDMxNjI2NTlaGA8yMTI2\nMTIxMDE2MjY1OVowRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJGFl\nZjNhOTU1LWNjNDgtNDAxZi1iYmE5LTFmMGFmZjdjYmI5MDCCASIwDQYJKoZIhvcN\nAQEBBQADggEPADCCAQoCggEBAInM68UJqo9/G8z8802no7+FtSqnrLQkQxYPyLsH\nIKz9N0jYaZgVk0tPo0D8sTxbRHrnsSh2fy37VcXZZF4aOOyyAUVCU22pi5x3Eltj\nvH4d6RCUkcwBA3JTbJAeP6I0OW1G4EU/RFeyb0SAF8zPArlZU62l9tFFilhLHBAQ\naLp8SeTFQJ2qijijss5rNihALhW1MWp2Uj7NJvhl2tohild1ARqi5kNRF9LTAasg\nYmWogomicj4Q5mHJrZd69/yVmav1Tf2IL96qkSwc39+56fye1Klublui3phhe/gn\n6kTLPnV2bbaQCULqqGn6FGqKSfQkPcfcqqzEWOTa4L7om0cCAwEAAaNCMEAwHQYD\nVR0OBBYEFGOacGR3OBIi/Z+qrfSA+fAsJNuoMA8GA1UdEwEB/wQFMAMBAf8wDgYD\nVR0PAQH/BAQDAgKkMA0GCSqGSIb3DQEBCwUAA4IBAQB3rGhL66dhDNWoG3B9VH9a\nJdGlhEPgtRiirJC/DfpJT5IaIBFtJI6DA7jdz/GeYCI3ahnvXYdgElJDdUrgMnII\ndf/5fxmzVz/4Ee3odsJ4ED2JYT3ovHeeGWTP7hWfeLWj3Qwk66qMLXdq6yuhqtKp\nOe45giHHAzYIpJgd2wtticiuf9k+9CRhh3wFB7ExBEJKGYsKjyENv/DcvibG0Uma\nOhntClmfXtiEzaafigLTNqFQy4wONI1U9KMZgq2ceEbIho1VOroTpxnMIlfs8U+i\nJMswPjX5+1X4LXrpEIctejzu7FvFBDO7YeBJkdKEiFEcH8DbDzlW9wD35wIJt/06\n-----END CERTIFICATE-----"]}]'
    ca/0: {}
    redis-k8s: {}
    redis-k8s/0:
      certificate_signing_requests: '[{"certificate_signing_request": "-----BEGIN CERTIFICATE REQUEST-----\nMIIDszCCApsCAQAwcDE/MD0GA1UEAww2cmVkaXMtazhzLTAucmVkaXMtazhzLWVu\nZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMS0wKwYDVQQtDCQwMDYxNjVj\nYS0wNDBjLTRmMTYtODg3MC0xNDBjNDMzNWQzNWQwggEiMA0GCSqGSIb3DQEBAQUA\nA4IBDwAwggEKAoIBAQDHoYV3Z2xSVHjmrGK5KZL+I5ltUleWFfutQHLLv+p+prpt\njaToa+PFilyjEk2jVNeX5jt3eP8wfAoS4d4redsdCFVRtpLtw8rHRLyA0KRSgiH3\nuyZ+EG6+f+M1VA3eZXbrXY8kFG9KVa3j3r/XblPrpHRgXPGvWGu5WpXWd30sTpbF\nve0HtC7HOnWvlR2kisXvOdowtgPHgB58U3wwknakmgtgz/XQsKMwcZiIL4rL/wsM\n/ZHQR3UDnmJkCQ6moBBLioWFxsTDaXY/vSe/lqj8JDiDjIbGa2ff0dq1S8bjLgEr\ndA7g/FO7CgSXEa79mBva2U9zgHwefn0SYjWmSr6TAgMBAAGggf0wgfoGCSqGSIb3\nDQEJDjGB7DCB6TCB5gYDVR0RBIHeMIHbgihyZWRpcy1rOHMtcHJpbWFyeS5kZW1v\nLnN2Yy5jbHVzdGVyLmxvY2FsgilyZWRpcy1rOHMtcmVwbGljYXMuZGVtby5zdmMu\nY2x1c3Rlci5sb2NhbIIqcmVkaXMtazhzLWVuZHBvaW50cy5kZW1vLnN2Yy5jbHVz\ndGVyLmxvY2FsgjZyZWRpcy1rOHMtMC5yZWRpcy1rOHMtZW5kcG9pbnRzLmRlbW8u\nc3ZjLmNsdXN0ZXIubG9jYWyCIHJlZGlzLWs4cy5kZW1vLnN2Yy5jbHVzdGVyLmxv\nY2FsMA0GCSqGSIb3DQEBCwUAA4IBAQA4vQx++W5YUfl8Nt/BJzSWTY/C3g/IRLeS\njYe3jkbaQ8AnUky3eHO+5DVyJ3jAwddTwApM8IT8K0MP8e83pE+iLvja7MAPo9Op\nXqFKhlEfVEjYKl3UyawIr6b3ZLjNblA/DMQpPV5ldnQQLHu+pMCIzeQesSdgk5WS\nOfIrMI8afrqjj71dSYZ2k+saQAqoufKi2uaj2DVdtd1AKqnahShkqDQ6uV0NYmrd\n/UI5An89IO+Gv9s7/+wnKYCv/Vfqz7oR2iL3pmbkfGO8Nfm2wRD27duj82lle8zc\n6Xue1OglaTrdYVyLSkq7M2CprGhWN9tExQNhkgyYLQcE7gfuGeKV\n-----END CERTIFICATE REQUEST-----", "ca": false}]'
  redis-peers:0:
    redis-k8s:
      all-options: '{"applications-without-password": "", "backup-key": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "continuous-backup": "false", "databases": "16", "down-after": "2000", "enable-tls": "true", "expose-external": "false", "expose-replicas": "true", "failover-quorum": "false", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "memory": "", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "replicate-from": "", "slowlog-log-slower-than": "10000", "start-empty": "false", "system-users": "", "tcp-keepalive": "300", "timeout": "0", "tls-auth-clients": "false", "tls-client-ca": "", "users": "", "volume-size": ""}'
      charm: 7+f3e1c8de7b76
      first-units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      initialised: 'true'
      leader-host: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      one-name: redis-k8s.demo.svc.cluster.local
      options: '{"applications-without-password": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "databases": "16", "down-after": "2000", "expose-external": "false", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "memory": "", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "slowlog-log-slower-than": "10000", "tcp-keepalive": "300", "timeout": "0", "volume-size": ""}'
      units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    redis-k8s/0:
      tls: '{"authorities": ["-----BEGIN CERTIFICATE-----\nMIIDXDCCAkSgAwIBAgIUYRDTucCtP0SZ2RWgP/UxO+3/5J4wDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJGFlZjNhOTU1LWNj\nNDgtNDAxZi1iYmE5LTFmMGFmZjdjYmI5MDAgFw0yNzAxMDMxNjI2NTlaGA8yMTI2\nMTIxMDE2MjY1OVowRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJGFl\nZjNhOTU1LWNjNDgtNDAxZi1iYmE5LTFmMGFmZjdjYmI5MDCCASIwDQYJKoZIhvcN\nAQEBBQADggEPADCCAQoCggEBAInM68UJqo9/G8z8802no7+FtSqnrLQkQxYPyLsH\nIKz9N0jYaZgVk0tPo0D8sTxbRHrnsSh2fy37VcXZZF4aOOyyAUVCU22pi5x3Eltj\nvH4d6RCUkcwBA3JTbJAeP6I0OW1G4EU/RFeyb0SAF8zPArlZU62l9tFFilhLHBAQ\naLp8SeTFQJ2qijijss5rNihALhW1MWp2Uj7NJvhl2tohild1ARqi5kNRF9LTAasg\nYmWogomicj4Q5mHJrZd69/yVmav1Tf2IL96qkSwc39+56fye1Klublui3phhe/gn\n6kTLPnV2bbaQCULqqGn6FGqKSfQkPcfcqqzEWOTa4L7om0cCAwEAAaNCMEAwHQYD\nVR0OBBYEFGOacGR3OBIi/Z+qrfSA+fAsJNuoMA8GA1UdEwEB/wQFMAMBAf8wDgYD\nVR0PAQH/BAQDAgKkMA0GCSqGSIb3DQEBCwUAA4IBAQB3rGhL66dhDNWoG3B9VH9a\nJdGlhEPgtRiirJC/DfpJT5IaIBFtJI6DA7jdz/GeYCI3ahnvXYdgElJDdUrgMnII\ndf/5fxmzVz/4Ee3odsJ4ED2JYT3ovHeeGWTP7hWfeLWj3Qwk66qMLXdq6yuhqtKp\nOe45giHHAzYIpJgd2wtticiuf9k+9CRhh3wFB7ExBEJKGYsKjyENv/DcvibG0Uma\nOhntClmfXtiEzaafigLTNqFQy4wONI1U9KMZgq2ceEbIho1VOroTpxnMIlfs8U+i\nJMswPjX5+1X4LXrpEIctejzu7FvFBDO7YeBJkdKEiFEcH8DbDzlW9wD35wIJt/06\n-----END CERTIFICATE-----\n"], "connections": "tls", "expires": 4952593619.0, "redis": "fef4b5dcf985d56c/d57aa20f4a920f9b", "restart": false, "sentinel": "fef4b5dcf985d56c/d57aa20f4a920f9b", "trusts": ["d57aa20f4a920f9b"], "wants": "tls"}'
resources: {}
secrets:
  secret:secret00000000000001:
    content:
      certificate: |-
        -----BEGIN CERTIFICATE-----
        MIIEgjCCA2qgAwIBAgIUJ7RR9yKUJwa8RjVPz2JfI+YUVMQwDQYJKoZIhvcNAQEL
        BQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJGFlZjNhOTU1LWNj
        NDgtNDAxZi1iYmE5LTFmMGFmZjdjYmI5MDAgFw0yNzAxMDMxNjI2NTlaGA8yMTI2
        MTIxMDE2MjY1OVowcDE/MD0GA1UEAww2cmVkaXMtazhzLTAucmVkaXMtazhzLWVu
        ZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMS0wKwYDVQQtDCQwMDYxNjVj
        YS0wNDBjLTRmMTYtODg3MC0xNDBjNDMzNWQzNWQwggEiMA0GCSqGSIb3DQEBAQUA
        A4IBDwAwggEKAoIBAQDHoYV3Z2xSVHjmrGK5KZL+I5ltUleWFfutQHLLv+p+prpt
        jaToa+PFilyjEk2jVNeX5jt3eP8wfAoS4d4redsdCFVRtpLtw8rHRLyA0KRSgiH3
        uyZ+EG6+f+M1VA3eZXbrXY8kFG9KVa3j3r/XblPrpHRgXPGvWGu5WpXWd30sTpbF
        ve0HtC7HOnWvlR2kisXvOdowtgPHgB58U3wwknakmgtgz/XQsKMwcZiIL4rL/wsM
        /ZHQR3UDnmJkCQ6moBBLioWFxsTDaXY/vSe/lqj8JDiDjIbGa2ff0dq1S8bjLgEr
        dA7g/FO7CgSXEa79mBva2U9zgHwefn0SYjWmSr6TAgMBAAGjggE7MIIBNzAfBgNV
        HSMEGDAWgBRjmnBkdzgSIv2fqq30gPnwLCTbqDAdBgNVHQ4EFgQUmG+lDMMWVW1+
        N3RvLgYiipmGylwwDAYDVR0TAQH/BAIwADCB5gYDVR0RBIHeMIHbgihyZWRpcy1r
        OHMtcHJpbWFyeS5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsgilyZWRpcy1rOHMtcmVw
        bGljYXMuZGVtby5zdmMuY2x1c3Rlci5sb2NhbIIqcmVkaXMtazhzLWVuZHBvaW50
        cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsgjZyZWRpcy1rOHMtMC5yZWRpcy1rOHMt
        ZW5kcG9pbnRzLmRlbW8uc3ZjLmNsdXN0ZXIubG9jYWyCIHJlZGlzLWs4cy5kZW1v
        LnN2Yy5jbHVzdGVyLmxvY2FsMA0GCSqGSIb3DQEBCwUAA4IBAQBew7HcPGJ4IVmW
        QwFh3PTm+OkqNLiwjlKIukW5g7e+KN1daSZgYBwEly6gIaH1+6qNOzBhIAIpNzFS
        P0i2Gpq3nx/CHpgnN9HxWrYUnyg8vw23qYB2UlViGD0fu9GShkMi5Lc5yl9HFg/F
        MiXeMvdSD61l3c38XQqHiLvr2pccBTt4fJucqQnY58fS15sfnKgTjmyZEnGruI2A
        n8J5UfH+9d1qTXDVChEvYL8h1uNG2lv11NMUHnKWKri1llf7JBHGXWGaJA4s5C1L
        +R0bOXrddafCM7n/qRCt2XDULccw/VkEr5veGEd8cKw1CM5MrR85NzOsGE8KGxfq
        dhVHX2pY
        -----END CERTIFICATE-----
      csr: |-
        -----BEGIN CERTIFICATE REQUEST-----
        MIIDszCCApsCAQAwcDE/MD0GA1UEAww2cmVkaXMtazhzLTAucmVkaXMtazhzLWVu
        ZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMS0wKwYDVQQtDCQwMDYxNjVj
        YS0wNDBjLTRmMTYtODg3MC0xNDBjNDMzNWQzNWQwggEiMA0GCSqGSIb3DQEBAQUA
        A4IBDwAwggEKAoIBAQDHoYV3Z2xSVHjmrGK5KZL+I5ltUleWFfutQHLLv+p+prpt
        jaToa+PFilyjEk2jVNeX5jt3eP8wfAoS4d4redsdCFVRtpLtw8rHRLyA0KRSgiH3
        uyZ+EG6+f+M1VA3eZXbrXY8kFG9KVa3j3r/XblPrpHRgXPGvWGu5WpXWd30sTpbF
        ve0HtC7HOnWvlR2kisXvOdowtgPHgB58U3wwknakmgtgz/XQsKMwcZiIL4rL/wsM
        /ZHQR3UDnmJkCQ6moBBLioWFxsTDaXY/vSe/lqj8JDiDjIbGa2ff0dq1S8bjLgEr
        dA7g/FO7CgSXEa79mBva2U9zgHwefn0SYjWmSr6TAgMBAAGggf0wgfoGCSqGSIb3
        DQEJDjGB7DCB6TCB5gYDVR0RBIHeMIHbgihyZWRpcy1rOHMtcHJpbWFyeS5kZW1v
        LnN2Yy5jbHVzdGVyLmxvY2FsgilyZWRpcy1rOHMtcmVwbGljYXMuZGVtby5zdmMu
        Y2x1c3Rlci5sb2NhbIIqcmVkaXMtazhzLWVuZHBvaW50cy5kZW1vLnN2Yy5jbHVz
        dGVyLmxvY2FsgjZyZWRpcy1rOHMtMC5yZWRpcy1rOHMtZW5kcG9pbnRzLmRlbW8u
        c3ZjLmNsdXN0ZXIubG9jYWyCIHJlZGlzLWs4cy5kZW1vLnN2Yy5jbHVzdGVyLmxv
        Y2FsMA0GCSqGSIb3DQEBCwUAA4IBAQA4vQx++W5YUfl8Nt/BJzSWTY/C3g/IRLeS
        jYe3jkbaQ8AnUky3eHO+5DVyJ3jAwddTwApM8IT8K0MP8e83pE+iLvja7MAPo9Op
        XqFKhlEfVEjYKl3UyawIr6b3ZLjNblA/DMQpPV5ldnQQLHu+pMCIzeQesSdgk5WS
        OfIrMI8afrqjj71dSYZ2k+saQAqoufKi2uaj2DVdtd1AKqnahShkqDQ6uV0NYmrd
        /UI5An89IO+Gv9s7/+wnKYCv/Vfqz7oR2iL3pmbkfGO8Nfm2wRD27duj82lle8zc
        6Xue1OglaTrdYVyLSkq7M2CprGhWN9tExQNhkgyYLQcE7gfuGeKV
        -----END CERTIFICATE REQUEST-----
    grants: {}
    label: afd8c2bccf834997afce12c2706d2ede-certificate-0-certificates-04161df39773a687c2138e856c166f65165f961a7bc546ccdc9685751c8be143
    owner: redis-k8s/0
  secret:secret00000000000002:
    content:
      private-key: |-
        -----BEGIN RSA PRIVATE KEY-----
        MIIEpAIBAAKCAQEAx6GFd2dsUlR45qxiuSmS/iOZbVJXlhX7rUByy7/qfqa6bY2k
        6GvjxYpcoxJNo1TXl+Y7d3j/MHwKEuHeK3nbHQhVUbaS7cPKx0S8gNCkUoIh97sm
        fhBuvn/jNVQN3mV2612PJBRvSlWt496/125T66R0YFzxr1hruVqV1nd9LE6Wxb3t
        B7Quxzp1r5UdpIrF7znaMLYDx4AefFN8MJJ2pJoLYM/10LCjMHGYiC+Ky/8LDP2R
        0Ed1A55iZAkOpqAQS4qFhcbEw2l2P70nv5ao/CQ4g4yGxmtn39HatUvG4y4BK3QO
        4PxTuwoElxGu/Zgb2tlPc4B8Hn59EmI1pkq+kwIDAQABAoIBAC+SFNzkP1LLIFhP
        oeLfvlBjKU98vLReHrAlWHWnEPkHQAuVIkPkWc2b8AFH/ko6kHl4+pi4s47ZMAlZ
        23hevFEJyFMFf7O64VpkzcqgbVff/Los1bparhklHn55vihN422oyNBfMjnzetF/
        JhXvC35unPDNlSYkmt77cBNAPArPb4hfpx5VxoNx7JFj2Qp/h2h+zsSHEg86AFZa
        HU8jn9VHir+dokIxJMNTjmDbydPFWNyIxiDRtr93Gu8R0FiGANcRWHoDdyTGiSDG
        ISrpQcRmXqyM/92QAQWaRR84NbYNT8zrELzNd16asTh79i9/MQvNUCbTT0G4qxsZ
        6QBlWNkCgYEA7kZMqQuL+zPevNhZ7btjuV9jMUKU/Td4YAFoGm7uOWS1RPtj1Hvm
        B2IOmTsy/T4kpsAN2Gjko5xXWR1oCsjvvfH4UjV3Ju3t5vj/9hQrIBPsK2Bjxtxy
        SJXOwvP7oM8k9E23LMTTUuO+wySvG/7ypbtu2ZaUCnDcSON70pOkvQUCgYEA1ntK
        yNh0xddhKgI4vNSagJIIFCGFlVXiq+8/tbsA9IBw1MUMoVNsnYk9BVvvBJpXW2bC
        qsWpR5LApRUtYFiopOJpaEFYf6bNaJGdgiwHHsnTQNcalG6fXUJA8iBmYMI8p+sE
        kqRP4hqmOEwGHDEHxiq4gV5AhPBV4jmamnD7ILcCgYEAm0oFvEZiPJ1ZlQoL0fxG
        yhF4vCoAn+b+9NL13gReDdmsqgCM13bIPBeUHBmQ6asOh/6zB0+Vc2v5IYMgw6ah
        WNHSXQGrXhvC6L1vVBlg4c8aJEr1vCz/7n5z+mq4m91k4DOmJe9BKsxzDwthdIV7
        7rdxTy3r3cIgTwCzOlIvE2ECgYABuzMKVfzzT96/6Q6uL4UjvooEJ5UddHkE7ER2
        YhEK6DKA9So57yN0ThRJA8n1Ho3P9g9iM4A/TKbzbi1UlsKduhohtk1RknYb/vjn
        gRV5oSVsY5AaXJ46sXs2uR46b7bvoA0EZgEjERYAZFS0S40Fg3jDyo/4wrvevJpL
        3teYFwKBgQDSgteotv3nqKZGRTiBz8OHGwS/upnDgUwive/u8WH4Ji6iveBwAgZc
        //ozPQQZovF+JoJoFq4pC35Xzf8bL6D8ViSs7D4+lROx9gDNrOss1cmU/vyG1pdN
        djgkUfIWSoFN4uUjr0DQyIgVJyb0a9i1d6GPBFR6NROwQDJ5LQlJdg==
        -----END RSA PRIVATE KEY-----
    grants: {}
    label: afd8c2bccf834997afce12c2706d2ede-private-key-0-certificates
    owner: redis-k8s/0
  secret:secret00000000000003:
    content:
      ca-cert-file: |
        -----BEGIN CERTIFICATE-----
        MIIDXDCCAkSgAwIBAgIUYRDTucCtP0SZ2RWgP/UxO+3/5J4wDQYJKoZIhvcNAQEL
        BQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJGFlZjNhOTU1LWNj
        NDgtNDAxZi1iYmE5LTFmMGFmZjdjYmI5MDAgFw0yNzAxMDMxNjI2NTlaGA8yMTI2
        MTIxMDE2MjY1OVowRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJGFl
        ZjNhOTU1LWNjNDgtNDAxZi1iYmE5LTFmMGFmZjdjYmI5MDCCASIwDQYJKoZIhvcN
        AQEBBQADggEPADCCAQoCggEBAInM68UJqo9/G8z8802no7+FtSqnrLQkQxYPyLsH
        IKz9N0jYaZgVk0tPo0D8sTxbRHrnsSh2fy37VcXZZF4aOOyyAUVCU22pi5x3Eltj
        vH4d6RCUkcwBA3JTbJAeP6I0OW1G4EU/RFeyb0SAF8zPArlZU62l9tFFilhLHBAQ
        aLp8SeTFQJ2qijijss5rNihALhW1MWp2Uj7NJvhl2tohild1ARqi5kNRF9LTAasg
        YmWogomicj4Q5mHJrZd69/yVmav1Tf2IL96qkSwc39+56fye1Klublui3phhe/gn
        6kTLPnV2bbaQCULqqGn6FGqKSfQkPcfcqqzEWOTa4L7om0cCAwEAAaNCMEAwHQYD
        VR0OBBYEFGOacGR3OBIi/Z+qrfSA+fAsJNuoMA8GA1UdEwEB/wQFMAMBAf8wDgYD
        VR0PAQH/BAQDAgKkMA0GCSqGSIb3DQEBCwUAA4IBAQB3rGhL66dhDNWoG3B9VH9a
        JdGlhEPgtRiirJC/DfpJT5IaIBFtJI6DA7jdz/GeYCI3ahnvXYdgElJDdUrgMnII
        df/5fxmzVz/4Ee3odsJ4ED2JYT3ovHeeGWTP7hWfeLWj3Qwk66qMLXdq6yuhqtKp
        Oe45giHHAzYIpJgd2wtticiuf9k+9CRhh3wFB7ExBEJKGYsKjyENv/DcvibG0Uma
        OhntClmfXtiEzaafigLTNqFQy4wONI1U9KMZgq2ceEbIho1VOroTpxnMIlfs8U+i
        JMswPjX5+1X4LXrpEIctejzu7FvFBDO7YeBJkdKEiFEcH8DbDzlW9wD35wIJt/06
        -----END CERTIFICATE-----
      cert-file: |
        -----BEGIN CERTIFICATE-----
        MIIEgjCCA2qgAwIBAgIUJ7RR9yKUJwa8RjVPz2JfI+YUVMQwDQYJKoZIhvcNAQEL
        BQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJGFlZjNhOTU1LWNj
        NDgtNDAxZi1iYmE5LTFmMGFmZjdjYmI5MDAgFw0yNzAxMDMxNjI2NTlaGA8yMTI2
        MTIxMDE2MjY1OVowcDE/MD0GA1UEAww2cmVkaXMtazhzLTAucmVkaXMtazhzLWVu
        ZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMS0wKwYDVQQtDCQwMDYxNjVj
        YS0wNDBjLTRmMTYtODg3MC0xNDBjNDMzNWQzNWQwggEiMA0GCSqGSIb3DQEBAQUA
        A4IBDwAwggEKAoIBAQDHoYV3Z2xSVHjmrGK5KZL+I5ltUleWFfutQHLLv+p+prpt
        jaToa+PFilyjEk2jVNeX5jt3eP8wfAoS4d4redsdCFVRtpLtw8rHRLyA0KRSgiH3
        uyZ+EG6+f+M1VA3eZXbrXY8kFG9KVa3j3r/XblPrpHRgXPGvWGu5WpXWd30sTpbF
        ve0HtC7HOnWvlR2kisXvOdowtgPHgB58U3wwknakmgtgz/XQsKMwcZiIL4rL/wsM
        /ZHQR3UDnmJkCQ6moBBLioWFxsTDaXY/vSe/lqj8JDiDjIbGa2ff0dq1S8bjLgEr
        dA7g/FO7CgSXEa79mBva2U9zgHwefn0SYjWmSr6TAgMBAAGjggE7MIIBNzAfBgNV
        HSMEGDAWgBRjmnBkdzgSIv2fqq30gPnwLCTbqDAdBgNVHQ4EFgQUmG+lDMMWVW1+
        N3RvLgYiipmGylwwDAYDVR0TAQH/BAIwADCB5gYDVR0RBIHeMIHbgihyZWRpcy1r
        OHMtcHJpbWFyeS5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsgilyZWRpcy1rOHMtcmVw
        bGljYXMuZGVtby5zdmMuY2x1c3Rlci5sb2NhbIIqcmVkaXMtazhzLWVuZHBvaW50
        cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsgjZyZWRpcy1rOHMtMC5yZWRpcy1rOHMt
        ZW5kcG9pbnRzLmRlbW8uc3ZjLmNsdXN0ZXIubG9jYWyCIHJlZGlzLWs4cy5kZW1v
        LnN2Yy5jbHVzdGVyLmxvY2FsMA0GCSqGSIb3DQEBCwUAA4IBAQBew7HcPGJ4IVmW
        QwFh3PTm+OkqNLiwjlKIukW5g7e+KN1daSZgYBwEly6gIaH1+6qNOzBhIAIpNzFS
        P0i2Gpq3nx/CHpgnN9HxWrYUnyg8vw23qYB2UlViGD0fu9GShkMi5Lc5yl9HFg/F
        MiXeMvdSD61l3c38XQqHiLvr2pccBTt4fJucqQnY58fS15sfnKgTjmyZEnGruI2A
        n8J5UfH+9d1qTXDVChEvYL8h1uNG2lv11NMUHnKWKri1llf7JBHGXWGaJA4s5C1L
        +R0bOXrddafCM7n/qRCt2XDULccw/VkEr5veGEd8cKw1CM5MrR85NzOsGE8KGxfq
        dhVHX2pY
        -----END CERTIFICATE-----
      key-file: |
        -----BEGIN RSA PRIVATE KEY-----
        MIIEpAIBAAKCAQEAx6GFd2dsUlR45qxiuSmS/iOZbVJXlhX7rUByy7/qfqa6bY2k
        6GvjxYpcoxJNo1TXl+Y7d3j/MHwKEuHeK3nbHQhVUbaS7cPKx0S8gNCkUoIh97sm
        fhBuvn/jNVQN3mV2612PJBRvSlWt496/125T66R0YFzxr1hruVqV1nd9LE6Wxb3t
        B7Quxzp1r5UdpIrF7znaMLYDx4AefFN8MJJ2pJoLYM/10LCjMHGYiC+Ky/8LDP2R
        0Ed1A55iZAkOpqAQS4qFhcbEw2l2P70nv5ao/CQ4g4yGxmtn39HatUvG4y4BK3QO
        4PxTuwoElxGu/Zgb2tlPc4B8Hn59EmI1pkq+kwIDAQABAoIBAC+SFNzkP1LLIFhP
        oeLfvlBjKU98vLReHrAlWHWnEPkHQAuVIkPkWc2b8AFH/ko6kHl4+pi4s47ZMAlZ
        23hevFEJyFMFf7O64VpkzcqgbVff/Los1bparhklHn55vihN422oyNBfMjnzetF/
        JhXvC35unPDNlSYkmt77cBNAPArPb4hfpx5VxoNx7JFj2Qp/h2h+zsSHEg86AFZa
        HU8jn9VHir+dokIxJMNTjmDbydPFWNyIxiDRtr93Gu8R0FiGANcRWHoDdyTGiSDG
        ISrpQcRmXqyM/92QAQWaRR84NbYNT8zrELzNd16asTh79i9/MQvNUCbTT0G4qxsZ
        6QBlWNkCgYEA7kZMqQuL+zPevNhZ7btjuV9jMUKU/Td4YAFoGm7uOWS1RPtj1Hvm
        B2IOmTsy/T4kpsAN2Gjko5xXWR1oCsjvvfH4UjV3Ju3t5vj/9hQrIBPsK2Bjxtxy
        SJXOwvP7oM8k9E23LMTTUuO+wySvG/7ypbtu2ZaUCnDcSON70pOkvQUCgYEA1ntK
        yNh0xddhKgI4vNSagJIIFCGFlVXiq+8/tbsA9IBw1MUMoVNsnYk9BVvvBJpXW2bC
        qsWpR5LApRUtYFiopOJpaEFYf6bNaJGdgiwHHsnTQNcalG6fXUJA8iBmYMI8p+sE
        kqRP4hqmOEwGHDEHxiq4gV5AhPBV4jmamnD7ILcCgYEAm0oFvEZiPJ1ZlQoL0fxG
        yhF4vCoAn+b+9NL13gReDdmsqgCM13bIPBeUHBmQ6asOh/6zB0+Vc2v5IYMgw6ah
        WNHSXQGrXhvC6L1vVBlg4c8aJEr1vCz/7n5z+mq4m91k4DOmJe9BKsxzDwthdIV7
        7rdxTy3r3cIgTwCzOlIvE2ECgYABuzMKVfzzT96/6Q6uL4UjvooEJ5UddHkE7ER2
        YhEK6DKA9So57yN0ThRJA8n1Ho3P9g9iM4A/TKbzbi1UlsKduhohtk1RknYb/vjn
        gRV5oSVsY5AaXJ46sXs2uR46b7bvoA0EZgEjERYAZFS0S40Fg3jDyo/4wrvevJpL
        3teYFwKBgQDSgteotv3nqKZGRTiBz8OHGwS/upnDgUwive/u8WH4Ji6iveBwAgZc
        //ozPQQZovF+JoJoFq4pC35Xzf8bL6D8ViSs7D4+lROx9gDNrOss1cmU/vyG1pdN
        djgkUfIWSoFN4uUjr0DQyIgVJyb0a9i1d6GPBFR6NROwQDJ5LQlJdg==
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
    tls-cert-file /etc/redis-k8s/tls/fef4b5dcf985d56c/cert.pem
    tls-key-file /etc/redis-k8s/tls/fef4b5dcf985d56c/key.pem
    tls-ca-cert-file /etc/redis-k8s/tls/ca-d57aa20f4a920f9b.pem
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
      tls-ca-cert-file "/etc/redis-k8s/tls/ca-d57aa20f4a920f9b.pem"
      latency-tracking-info-percentiles 50 99 99.9
      tls-cert-file "/etc/redis-k8s/tls/fef4b5dcf985d56c/cert.pem"
      tls-replication yes
      tls-port 26379
      tls-key-file "/etc/redis-k8s/tls/fef4b5dcf985d56c/key.pem"
      tls-auth-clients no
