config:
  enable-tls: true
databags:
  certificates:1:
    ca:
      certificates: '[{"ca": "-----BEGIN CERTIFICATE-----\nMIIDXDCCAkSgAwIBAgIUCCCbvyCvkEury7Bw/850eVRVDikwDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDJhODMwOTBjLTYw\nMzUtNDE3ZC1hMjlmLWNmOTNkODdhMzQ4ODAgFw0yNzAxMDEwNzU4MDBaGA8yMTI2\nMTIwODA3NTgwMFowRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDJh\nODMwOTBjLTYwMzUtNDE3ZC1hMjlmLWNmOTNkODdhMzQ4ODCCASIwDQYJKoZIhvcN\nAQEBBQADggEPADCCAQoCggEBANHkVunUPbc6Yml6s/29OUr0Wtf9xXmA/uhDVfHq\nNNgL4K0W9K3ZXtWTBT1jY7o4jTrsf6rIbQ2dFGKQZPRloPcWHOMkERLGSCqIknl1\nmGitVo+dR47H0PwFmBE2NqS170BRPGRGM7eqUTaJLgTjdYVAaui3p36ZGFSb3ysw\neYCXRyJWIMurtqpSHSkwtljUpoD/h+WTrgyCDFQs+PNX4wwXRDkWcMCmoVHgnopi\n6sBkYpRGEf5Cwocglsws2dolOzYhbL2C1Om2p/ji8l5/yhHbnhtnqPuL0QDq/Fdc\nUaf8o4QVkkeWoRvrmPZ4tOcvWjMedVe8qhEqQ5VawLcLms8CAwEAAaNCMEAwHQYD\nVR0OBBYEFCCLXyZvumr7YuivBhgJDNx2dkp9MA8GA1UdEwEB/wQFMAMBAf8wDgYD\nVR0PAQH/BAQDAgKkMA0GCSqGSIb3DQEBCwUAA4IBAQBpB+wUzZPuOjrO5WR/LlZ4\n/Gdyv0O6Zd/1dtBBGcMtJwqRYsKhJ6iPhOt3fPDqhQqBu6eEkw1f11Cr77elG1iX\nkEDbUP4hOmrOJcqCvUhQiCipL2ftb6cNkA8uiXwKxp0UmCmBg+bc0aMd0PQoHO9O\n6P7/FdC9/OgLwTZrs6St42FSf4BAU2PCxgRqScUA4g6q4SFaGYhBtqRPXiD8LmVK\njPSREsEF2UjtQQngKc9P6hjCG2saQg/KrkWUqbtt9O+FeBVbSBCbwQYlJGAE48lx\ngkmqR9tVRYlmLwX1p/grV9NTMFB5rqvD8X5sVewdLNudxYyzsLhW5nL+9NV8SE0g\n-----END CERTIFICATE-----", "certificate_signing_request": "-----BEGIN CERTIFICATE REQUEST-----\nMIIDszCCApsCAQAwcDE/MD0GA1UEAww2cmVkaXMtazhzLTAucmVkaXMtazhzLWVu\nZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMS0wKwYDVQQtDCQ2NWM3ZjBh\nNy1hMjQ2LTRmZmEtYjk4MC00YWZjY2E1MTg0ZDgwggEiMA0GCSqGSIb3DQEBAQUA\nA4IBDwAwggEKAoIBAQCqiO45x6SBShE5itz6dHAzbaaYyIIQXwTpDZUe26sBaI0N\nZZzNaXJJ8rZtq3h+uDHL8kdDp4BabLWMEWe0WPr9zyrmK2NEokRfe7KFW2nxoQzn\n7v/vU439vGP1+xPwO+wDE6SqdxcFXo/ZsPe46kyXZQhn3rMdNugkZCjoLvhqknj7\n8XnN2clavrQsd4KC/YT4JwVo3liTUzVsfyq2PS7Ofr6o+s09PDaRb/rtVrTk/zIg\n6lZRng9tliGY+KKB7U6xkpR5X0Wz+BsW8FLxg1WF/Wqg+mSdu88ojyEk7jkpXaaF\nMtVUnsCyN8iVvlIoFYOmsM9HCwWTTLrxEClL45jvAgMBAAGggf0wgfoGCSqGSIb3\nDQEJDjGB7DCB6TCB5gYDVR0RBIHeMIHbgiByZWRpcy1rOHMuZGVtby5zdmMuY2x1\nc3Rlci5sb2NhbII2cmVkaXMtazhzLTAucmVkaXMtazhzLWVuZHBvaW50cy5kZW1v\nLnN2Yy5jbHVzdGVyLmxvY2FsgipyZWRpcy1rOHMtZW5kcG9pbnRzLmRlbW8uc3Zj\nLmNsdXN0ZXIubG9jYWyCKHJlZGlzLWs4cy1wcmltYXJ5LmRlbW8uc3ZjLmNsdXN0\nZXIubG9jYWyCKXJlZGlzLWs4cy1yZXBsaWNhcy5kZW1vLnN2Yy5jbHVzdGVyLmxv\nY2FsMA0GCSqGSIb3DQEBCwUAA4IBAQA0MAL84sl9BSmHX5H+47MBDDjhu6u03E1V\nbO/Q4zjxbpcGUl4jGcTA5h/Xqbotw3cROSvKnvKUlFfTLK6jCoSPwBqOrm6mZad8\nbatilD0XYQW4U+9QZbssh0YeVbBlSlP4JeY3FFNm/TCPxIX1gaaj8CKb7eehlMX2\nL31z91u1utI3g+W3KvJGYl0bfK55ULpxMD5gfbhccrwMSaget6XdigkiN0UCUGL2\n6U8cvuaJPrUwKIXbmgQNIkt81ZlqjdGewP6L8bfURJjBJSsFREuwYuOZE2ZZb9d7\nPXlu3tL7N7yaX4scTDKWSdfVUKIQyv8iU3opNruqRIrT5RjBsBte\n-----END CERTIFICATE REQUEST-----", "certificate": "-----BEGIN CERTIFICATE-----\nMIIEgjCCA2qgAwIBAgIUJh9RUoe/cuteE1mmaISMyDez7UwwDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDJhODMwOTBjLTYw\nMzUtNDE3ZC1hMjlmLWNmOTNkODdhMzQ4ODAgFw0yNzAxMDEwNzU4MDBaGA8yMTI2\nMTIwODA3NTgwMFowcDE/MD0GA1UEAww2cmVkaXMtazhzLTAucmVkaXMtazhzLWVu\nZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMS0wKwYDVQQtDCQ2NWM3ZjBh\nNy1hMjQ2LTRmZmEtYjk4MC00YWZjY2E1MTg0ZDgwggEiMA0GCSqGSIb3DQEBAQUA\nA4IBDwAwggEKAoIBAQCqiO45x6SBShE5itz6dHAzbaaYyIIQXwTpDZUe26sBaI0N\nZZzNaXJJ8rZtq3h+uDHL8kdDp4BabLWMEWe0WPr9zyrmK2NEokRfe7KFW2nxoQzn\n7v/vU439vGP1+xPwO+wDE6SqdxcFXo/ZsPe46kyXZQhn3rMdNugkZCjoLvhqknj7\n8XnN2clavrQsd4KC/YT4JwVo3liTUzVsfyq2PS7Ofr6o+s09PDaRb/rtVrTk/zIg\n6lZRng9tliGY+KKB7U6xkpR5X0Wz+BsW8FLxg1WF/Wqg+mSdu88ojyEk7jkpXaaF\nMtVUnsCyN8iVvlIoFYOmsM9HCwWTTLrxEClL45jvAgMBAAGjggE7MIIBNzAfBgNV\nHSMEGDAWgBQgi18mb7pq+2LorwYYCQzcdnZKfTAdBgNVHQ4EFgQUn+XdbqtsXoyC\n7cq4HHCjoMV4ezswDAYDVR0TAQH/BAIwADCB5gYDVR0RBIHeMIHbgiByZWRpcy1r\nOHMuZGVtby5zdmMuY2x1c3Rlci5sb2NhbII2cmVkaXMtazhzLTAucmVkaXMtazhz\nLWVuZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsgipyZWRpcy1rOHMtZW5k\ncG9pbnRzLmRlbW8uc3ZjLmNsdXN0ZXIubG9jYWyCKHJlZGlzLWs4cy1wcmltYXJ5\nLmRlbW8uc3ZjLmNsdXN0ZXIubG9jYWyCKXJlZGlzLWs4cy1yZXBsaWNhcy5kZW1v\nLnN2Yy5jbHVzdGVyLmxvY2FsMA0GCSqGSIb3DQEBCwUAA4IBAQBvgKVD4P5WmhZ3\n7maHTseLGh28Ge/ds2DMm3OtW+bgas6rloYBeMGfHo7/n35rqoe5oo4ABoD2OXbs\npWomKPnNa0ywdWsWv7PRc4XeFCmQkAxKTecVcEQAnkj2W0Baa006PMQR/yzdKSAf\ntLgsgDHGxHV87IfSWgqpqXn4+vCusyMgUlRtb6241cHXVQR6QF+lUsqJSnRHxNJq\n2K+tKS791hiaitCqvXMMsFxoJXHm9cff38XdVolrMJNzs6azHzaqaH36P11IKTI/\nv0bnqrGp9yEmh4/wxgUqa72oLFczGEVmpm5trwyn8kv73PAW62JM648m2ptHPQG3\np/UPfSOc\n-----END CERTIFICATE-----", "chain": ["-----BEGIN CERTIFICATE-----\nMIIEgjCCA2qgAwIBAgIUJh9RUoe/cuteE1mmaISMyDez7UwwDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDJhODMwOTBjLTYw\nMzUtNDE3ZC1hMjlmLWNmOTNkODdhMzQ4ODAgFw0yNzAxMDEwNzU4MDBaGA8yMTI2\nMTIwODA3NTgwMFowcDE/MD0GA1UEAww2cmVkaXMtazhzLTAucmVkaXMtazhzLWVu\nZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMS0wKwYDVQQtDCQ2NWM3ZjBh\nNy1hMjQ2LTRmZmEtYjk4MC00YWZjY2E1MTg0ZDgwggEiMA0GCSqGSIb3DQEBAQUA\nA4IBDwAwggEKAoIBAQCqiO45x6SBShE5itz6dHAzbaaYyIIQXwTpDZUe26sBaI0N\nZZzNaXJJ8rZtq3h+uDHL8kdDp4BabLWMEWe0WPr9zyrmK2NEokRfe7KFW2nxoQzn\n7v/vU439vGP1+xPwO+wDE6SqdxcFXo/ZsPe46kyXZQhn3rMdNugkZCjoLvhqknj7\n8XnN2clavrQsd4KC/YT4JwVo3liTUzVsfyq2PS7Ofr6o+s09PDaRb/rtVrTk/zIg\n6lZRng9tliGY+KKB7U6xkpR5X0Wz+BsW8FLxg1WF/Wqg+mSdu88ojyEk7jkpXaaF\nMtVUnsCyN8iVvlIoFYOmsM9HCwWTTLrxEClL45jvAgMBAAGjggE7MIIBNzAfBgNV\nHSMEGDAWgBQgi18mb7pq+2LorwYYCQzcdnZKfTAdBgNVHQ4EFgQUn+XdbqtsXoyC\n7cq4HHCjoMV4ezswDAYDVR0TAQH/BAIwADCB5gYDVR0RBIHeMIHbgiByZWRpcy1r\nOHMuZGVtby5zdmMuY2x1c3Rlci5sb2NhbII2cmVkaXMtazhzLTAucmVkaXMtazhz\nLWVuZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsgipyZWRpcy1rOHMtZW5k\ncG9pbnRzLmRlbW8uc3ZjLmNsdXN0ZXIubG9jYWyCKHJlZGlzLWs4cy1wcmltYXJ5\nLmRlbW8uc3ZjLmNsdXN0ZXIubG9jYWyCKXJlZGlzLWs4cy1yZXBsaWNhcy5kZW1v\nLnN2Yy5jbHVzdGVyLmxvY2FsMA0GCSqGSIb3DQEBCwUAA4IBAQBvgKVD4P5WmhZ3\n7maHTseLGh28Ge/ds2DMm3OtW+bgas6rloYBeMGfHo7/n35rqoe5oo4ABoD2OXbs\npWomKPnNa0ywdWsWv7PRc4XeFCmQkAxKTecVcEQAnkj2W0Baa006PMQR/yzdKSAf\ntLgsgDHGxHV87IfSWgqpqXn4+vCusyMgUlRtb6241cHXVQR6QF+lUsqJSnRHxNJq\n2K+tKS791hiaitCqvXMMsFxoJXHm9cff38XdVolrMJNzs6azHzaqaH36P11IKTI/\nv0bnqrGp9yEmh4/wxgUqa72oLFczGEVmpm5trwyn8kv73PAW62JM648m2ptHPQG3\np/UPfSOc\n-----END CERTIFICATE-----", "-----BEGIN CERTIFICATE-----\nMIIDXDCCAkSgAwIBAgIUCCCbvyCvkEury7Bw/850eVRVDikwDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDJhODMwOTBjLTYw\nMzUtNDE3ZC1hMjlmLWNmOTNkODdhMzQ4ODAgFw0yNzAxMDEwNzU4MDBaGA8yMTI2\nMTIwODA3NTgwMFowRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDJh\nODMwOTBjLTYwMzUtNDE3ZC1hMjlmLWNmOTNkODdhMzQ4ODCCASIwDQYJKoZIhvcN\nAQEBBQADggEPADCCAQoCggEBANHkVunUPbc6Yml6s/29OUr0Wtf9xXmA/uhDVfHq\nNNgL4K0W9K3ZXtWTBT1jY7o4jTrsf6rIbQ2dFGKQZPRloPcWHOMkERLGSCqIknl1\nmGitVo+dR47H0PwFmBE2NqS170BRPGRGM7eqUTaJLgTjdYVAaui3p36ZGFSb3ysw\neYCXRyJWIMurtqpSHSkwtljUpoD/h+WTrgyCDFQs+PNX4wwXRDkWcMCmoVHgnopi\n6sBkYpRGEf5Cwocglsws2dolOzYhbL2C1Om2p/ji8l5/yhHbnhtnqPuL0QDq/Fdc\nUaf8o4QVkkeWoRvrmPZ4tOcvWjMedVe8qhEqQ5VawLcLms8CAwEAAaNCMEAwHQYD\nVR0OBBYEFCCLXyZvumr7YuivBhgJDNx2dkp9MA8GA1UdEwEB/wQFMAMBAf8wDgYD\nVR0PAQH/BAQDAgKkMA0GCSqGSIb3DQEBCwUAA4IBAQBpB+wUzZPuOjrO5WR/LlZ4\n/Gdyv0O6Zd/1dtBBGcMtJwqRYsKhJ6iPhOt3fPDqhQqBu6eEkw1f11Cr77elG1iX\nkEDbUP4hOmrOJcqCvUhQiCipL2ftb6cNkA8uiXwKxp0UmCmBg+bc0aMd0PQoHO9O\n6P7/FdC9/OgLwTZrs6St42FSf4BAU2PCxgRqScUA4g6q4SFaGYhBtqRPXiD8LmVK\njPSREsEF2UjtQQngKc9P6hjCG2saQg/KrkWUqbtt9O+FeBVbSBCbwQYlJGAE48lx\ngkmqR9tVRYlmLwX1p/grV9NTMFB5rqvD8X5sVewdLNudxYyzsLhW5nL+9NV8SE0g\n-----END CERTIFICATE-----"]}]'
    ca/0: {}
    redis-k8s: {}
    redis-k8s/0:
      certificate_signing_requests: '[{"certificate_signing_request": "-----BEGIN CERTIFICATE REQUEST-----\nMIIDszCCApsCAQAwcDE/MD0GA1UEAww2cmVkaXMtazhzLTAucmVkaXMtazhzLWVu\nZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMS0wKwYDVQQtDCQ2NWM3ZjBh\nNy1hMjQ2LTRmZmEtYjk4MC00YWZjY2E1MTg0ZDgwggEiMA0GCSqGSIb3DQEBAQUA\nA4IBDwAwggEKAoIBAQCqiO45x6SBShE5itz6dHAzbaaYyIIQXwTpDZUe26sBaI0N\nZZzNaXJJ8rZtq3h+uDHL8kdDp4BabLWMEWe0WPr9zyrmK2NEokRfe7KFW2nxoQzn\n7v/vU439vGP1+xPwO+wDE6SqdxcFXo/ZsPe46kyXZQhn3rMdNugkZCjoLvhqknj7\n8XnN2clavrQsd4KC/YT4JwVo3liTUzVsfyq2PS7Ofr6o+s09PDaRb/rtVrTk/zIg\n6lZRng9tliGY+KKB7U6xkpR5X0Wz+BsW8FLxg1WF/Wqg+mSdu88ojyEk7jkpXaaF\nMtVUnsCyN8iVvlIoFYOmsM9HCwWTTLrxEClL45jvAgMBAAGggf0wgfoGCSqGSIb3\nDQEJDjGB7DCB6TCB5gYDVR0RBIHeMIHbgiByZWRpcy1rOHMuZGVtby5zdmMuY2x1\nc3Rlci5sb2NhbII2cmVkaXMtazhzLTAucmVkaXMtazhzLWVuZHBvaW50cy5kZW1v\nLnN2Yy5jbHVzdGVyLmxvY2FsgipyZWRpcy1rOHMtZW5kcG9pbnRzLmRlbW8uc3Zj\nLmNsdXN0ZXIubG9jYWyCKHJlZGlzLWs4cy1wcmltYXJ5LmRlbW8uc3ZjLmNsdXN0\nZXIubG9jYWyCKXJlZGlzLWs4cy1yZXBsaWNhcy5kZW1vLnN2Yy5jbHVzdGVyLmxv\nY2FsMA0GCSqGSIb3DQEBCwUAA4IBAQA0MAL84sl9BSmHX5H+47MBDDjhu6u03E1V\nbO/Q4zjxbpcGUl4jGcTA5h/Xqbotw3cROSvKnvKUlFfTLK6jCoSPwBqOrm6mZad8\nbatilD0XYQW4U+9QZbssh0YeVbBlSlP4JeY3FFNm/TCPxIX1gaaj8CKb7eehlMX2\nL31z91u1utI3g+W3KvJGYl0bfK55ULpxMD5gfbhccrwMSaget6XdigkiN0UCUGL2\n6U8cvuaJPrUwKIXbmgQNIkt81ZlqjdGewP6L8bfURJjBJSsFREuwYuOZE2ZZb9d7\nPXlu3tL7N7yaX4scTDKWSdfVUKIQyv8iU3opNruqRIrT5RjBsBte\n-----END CERTIFICATE REQUEST-----", "ca": false}]'
  redis-peers:0:
    redis-k8s:
      all-options: '{"applications-without-password": "", "backup-key": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "continuous-backup": "false", "databases": "16", "down-after": "2000", "enable-tls": "true", "expose-external": "false", "expose-replicas": "true", "failover-quorum": "false", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "replicate-from": "", "slowlog-log-slower-than": "10000", "start-empty": "false", "system-users": "", "tcp-keepalive": "300", "timeout": "0", "tls-auth-clients": "false", "tls-client-ca": "", "users": ""}'
      charm: 5a5a2e35bf3c
      initialised: 'true'
      leader-host: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      one-name: redis-k8s.demo.svc.cluster.local
      options: '{"applications-without-password": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "databases": "16", "down-after": "2000", "expose-external": "false", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "slowlog-log-slower-than": "10000", "tcp-keepalive": "300", "timeout": "0"}'
      units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    redis-k8s/0:
      tls: '{"authorities": ["-----BEGIN CERTIFICATE-----\nMIIDXDCCAkSgAwIBAgIUCCCbvyCvkEury7Bw/850eVRVDikwDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDJhODMwOTBjLTYw\nMzUtNDE3ZC1hMjlmLWNmOTNkODdhMzQ4ODAgFw0yNzAxMDEwNzU4MDBaGA8yMTI2\nMTIwODA3NTgwMFowRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDJh\nODMwOTBjLTYwMzUtNDE3ZC1hMjlmLWNmOTNkODdhMzQ4ODCCASIwDQYJKoZIhvcN\nAQEBBQADggEPADCCAQoCggEBANHkVunUPbc6Yml6s/29OUr0Wtf9xXmA/uhDVfHq\nNNgL4K0W9K3ZXtWTBT1jY7o4jTrsf6rIbQ2dFGKQZPRloPcWHOMkERLGSCqIknl1\nmGitVo+dR47H0PwFmBE2NqS170BRPGRGM7eqUTaJLgTjdYVAaui3p36ZGFSb3ysw\neYCXRyJWIMurtqpSHSkwtljUpoD/h+WTrgyCDFQs+PNX4wwXRDkWcMCmoVHgnopi\n6sBkYpRGEf5Cwocglsws2dolOzYhbL2C1Om2p/ji8l5/yhHbnhtnqPuL0QDq/Fdc\nUaf8o4QVkkeWoRvrmPZ4tOcvWjMedVe8qhEqQ5VawLcLms8CAwEAAaNCMEAwHQYD\nVR0OBBYEFCCLXyZvumr7YuivBhgJDNx2dkp9MA8GA1UdEwEB/wQFMAMBAf8wDgYD\nVR0PAQH/BAQDAgKkMA0GCSqGSIb3DQEBCwUAA4IBAQBpB+wUzZPuOjrO5WR/LlZ4\n/Gdyv0O6Zd/1dtBBGcMtJwqRYsKhJ6iPhOt3fPDqhQqBu6eEkw1f11Cr77elG1iX\nkEDbUP4hOmrOJcqCvUhQiCipL2ftb6cNkA8uiXwKxp0UmCmBg+bc0aMd0PQoHO9O\n6P7/FdC9/OgLwTZrs6St42FSf4BAU2PCxgRqScUA4g6q4SFaGYhBtqRPXiD8LmVK\njPSREsEF2UjtQQngKc9P6hjCG2saQg/KrkWUqbtt9O+FeBVbSBCbwQYlJGAE48lx\ngkmqR9tVRYlmLwX1p/grV9NTMFB5rqvD8X5sVewdLNudxYyzsLhW5nL+9NV8SE0g\n-----END CERTIFICATE-----\n"], "connections": "tls", "expires": 4952390280.0, "redis": "645562d7d801f257/a7d168fef0239114", "restart": false, "sentinel": "645562d7d801f257/a7d168fef0239114", "trusts": ["a7d168fef0239114"], "wants": "tls"}'
resources: {}
secrets:
  secret:secret00000000000001:
    content:
      certificate: |-
        -----BEGIN CERTIFICATE-----
        MIIEgjCCA2qgAwIBAgIUJh9RUoe/cuteE1mmaISMyDez7UwwDQYJKoZIhvcNAQEL
        BQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDJhODMwOTBjLTYw
        MzUtNDE3ZC1hMjlmLWNmOTNkODdhMzQ4ODAgFw0yNzAxMDEwNzU4MDBaGA8yMTI2
        MTIwODA3NTgwMFowcDE/MD0GA1UEAww2cmVkaXMtazhzLTAucmVkaXMtazhzLWVu
        ZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMS0wKwYDVQQtDCQ2NWM3ZjBh
        Ny1hMjQ2LTRmZmEtYjk4MC00YWZjY2E1MTg0ZDgwggEiMA0GCSqGSIb3DQEBAQUA
        A4IBDwAwggEKAoIBAQCqiO45x6SBShE5itz6dHAzbaaYyIIQXwTpDZUe26sBaI0N
        ZZzNaXJJ8rZtq3h+uDHL8kdDp4BabLWMEWe0WPr9zyrmK2NEokRfe7KFW2nxoQzn
        7v/vU439vGP1+xPwO+wDE6SqdxcFXo/ZsPe46kyXZQhn3rMdNugkZCjoLvhqknj7
        8XnN2clavrQsd4KC/YT4JwVo3liTUzVsfyq2PS7Ofr6o+s09PDaRb/rtVrTk/zIg
        6lZRng9tliGY+KKB7U6xkpR5X0Wz+BsW8FLxg1WF/Wqg+mSdu88ojyEk7jkpXaaF
        MtVUnsCyN8iVvlIoFYOmsM9HCwWTTLrxEClL45jvAgMBAAGjggE7MIIBNzAfBgNV
        HSMEGDAWgBQgi18mb7pq+2LorwYYCQzcdnZKfTAdBgNVHQ4EFgQUn+XdbqtsXoyC
        7cq4HHCjoMV4ezswDAYDVR0TAQH/BAIwADCB5gYDVR0RBIHeMIHbgiByZWRpcy1r
        OHMuZGVtby5zdmMuY2x1c3Rlci5sb2NhbII2cmVkaXMtazhzLTAucmVkaXMtazhz
        LWVuZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsgipyZWRpcy1rOHMtZW5k
        cG9pbnRzLmRlbW8uc3ZjLmNsdXN0ZXIubG9jYWyCKHJlZGlzLWs4cy1wcmltYXJ5
        LmRlbW8uc3ZjLmNsdXN0ZXIubG9jYWyCKXJlZGlzLWs4cy1yZXBsaWNhcy5kZW1v
        LnN2Yy5jbHVzdGVyLmxvY2FsMA0GCSqGSIb3DQEBCwUAA4IBAQBvgKVD4P5WmhZ3
        7maHTseLGh28Ge/ds2DMm3OtW+bgas6rloYBeMGfHo7/n35rqoe5oo4ABoD2OXbs
        pWomKPnNa0ywdWsWv7PRc4XeFCmQkAxKTecVcEQAnkj2W0Baa006PMQR/yzdKSAf
        tLgsgDHGxHV87IfSWgqpqXn4+vCusyMgUlRtb6241cHXVQR6QF+lUsqJSnRHxNJq
        2K+tKS791hiaitCqvXMMsFxoJXHm9cff38XdVolrMJNzs6azHzaqaH36P11IKTI/
        v0bnqrGp9yEmh4/wxgUqa72oLFczGEVmpm5trwyn8kv73PAW62JM648m2ptHPQG3
        p/UPfSOc
        -----END CERTIFICATE-----
      csr: |-
        -----BEGIN CERTIFICATE REQUEST-----
        MIIDszCCApsCAQAwcDE/MD0GA1UEAww2cmVkaXMtazhzLTAucmVkaXMtazhzLWVu
        ZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMS0wKwYDVQQtDCQ2NWM3ZjBh
        Ny1hMjQ2LTRmZmEtYjk4MC00YWZjY2E1MTg0ZDgwggEiMA0GCSqGSIb3DQEBAQUA
        A4IBDwAwggEKAoIBAQCqiO45x6SBShE5itz6dHAzbaaYyIIQXwTpDZUe26sBaI0N
        ZZzNaXJJ8rZtq3h+uDHL8kdDp4BabLWMEWe0WPr9zyrmK2NEokRfe7KFW2nxoQzn
        7v/vU439vGP1+xPwO+wDE6SqdxcFXo/ZsPe46kyXZQhn3rMdNugkZCjoLvhqknj7
        8XnN2clavrQsd4KC/YT4JwVo3liTUzVsfyq2PS7Ofr6o+s09PDaRb/rtVrTk/zIg
        6lZRng9tliGY+KKB7U6xkpR5X0Wz+BsW8FLxg1WF/Wqg+mSdu88ojyEk7jkpXaaF
        MtVUnsCyN8iVvlIoFYOmsM9HCwWTTLrxEClL45jvAgMBAAGggf0wgfoGCSqGSIb3
        DQEJDjGB7DCB6TCB5gYDVR0RBIHeMIHbgiByZWRpcy1rOHMuZGVtby5zdmMuY2x1
        c3Rlci5sb2NhbII2cmVkaXMtazhzLTAucmVkaXMtazhzLWVuZHBvaW50cy5kZW1v
        LnN2Yy5jbHVzdGVyLmxvY2FsgipyZWRpcy1rOHMtZW5kcG9pbnRzLmRlbW8uc3Zj
        LmNsdXN0ZXIubG9jYWyCKHJlZGlzLWs4cy1wcmltYXJ5LmRlbW8uc3ZjLmNsdXN0
        ZXIubG9jYWyCKXJlZGlzLWs4cy1yZXBsaWNhcy5kZW1vLnN2Yy5jbHVzdGVyLmxv
        Y2FsMA0GCSqGSIb3DQEBCwUAA4IBAQA0MAL84sl9BSmHX5H+47MBDDjhu6u03E1V
        bO/Q4zjxbpcGUl4jGcTA5h/Xqbotw3cROSvKnvKUlFfTLK6jCoSPwBqOrm6mZad8
        batilD0XYQW4U+9QZbssh0YeVbBlSlP4JeY3FFNm/TCPxIX1gaaj8CKb7eehlMX2
        L31z91u1utI3g+W3KvJGYl0bfK55ULpxMD5gfbhccrwMSaget6XdigkiN0UCUGL2
        6U8cvuaJPrUwKIXbmgQNIkt81ZlqjdGewP6L8bfURJjBJSsFREuwYuOZE2ZZb9d7
        PXlu3tL7N7yaX4scTDKWSdfVUKIQyv8iU3opNruqRIrT5RjBsBte
        -----END CERTIFICATE REQUEST-----
    grants: {}
    label: afd8c2bccf834997afce12c2706d2ede-certificate-0-certificates-1e24278281d00dbd03ff66bd567582d51a4f720651b1b95735c10fbe295868f2
    owner: redis-k8s/0
  secret:secret00000000000002:
    content:
      private-key: |-
        -----BEGIN RSA PRIVATE KEY-----
        MIIEpAIBAAKCAQEAqojuOcekgUoROYrc+nRwM22mmMiCEF8E6Q2VHturAWiNDWWc
        zWlySfK2bat4frgxy/JHQ6eAWmy1jBFntFj6/c8q5itjRKJEX3uyhVtp8aEM5+7/
        71ON/bxj9fsT8DvsAxOkqncXBV6P2bD3uOpMl2UIZ96zHTboJGQo6C74apJ4+/F5
        zdnJWr60LHeCgv2E+CcFaN5Yk1M1bH8qtj0uzn6+qPrNPTw2kW/67Va05P8yIOpW
        UZ4PbZYhmPiige1OsZKUeV9Fs/gbFvBS8YNVhf1qoPpknbvPKI8hJO45KV2mhTLV
        VJ7AsjfIlb5SKBWDprDPRwsFk0y68RApS+OY7wIDAQABAoIBABuQ4ilBhexG7mfb
        HtihWm2wa33w6LgAFAl0DPHIV7503wVrsnVbIS1Q6CpBeHXLYnPxfZGIZu1hpdW2
        uTO5hRY37Fr5Enp1XGYELG71auJdwnn589xaKO6mCuZ9J9OXwWZx62ver5Wfm9Mi
        5w2OBMQdgcarL1ApSvcZoFR/xd9mpZUn5YjGEAVvg949zwGFE2HE0DuDbXK7YCAt
        6MS7iQeB027pOtVm3qwbg0GgeB89cnZFxT1GYumykzpbBVldm6i+DXKVwRsPAqYo
        tDXyIIYKF1bvOG8oEMZtInr80SCh8eIsSZr4IcK44VdPpmfWlU+TzHAChoTyoohs
        pkU4GDECgYEA2boLsknpL4OKDDjPGWpGYJ5ZQYooVCvd1m1wQLDxfSoOR11Gm9Pl
        cSJzG8s//PgvdtYo/P5SJzfpTLnhtHNkeRLbwIoqlmeBDwhbsYDpBrk/D0gipFRZ
        I6icz9sJhhhlYLDqrQzzv7jRXRJSJCVx73cM3+u0ru20xg+XaH0ScOcCgYEAyIMy
        bF8dDdi7M5nyma9oo5wFLzJW6UdWwcl/thsiQ5u4F/g6iuegWE+wa28aNl+XYIia
        35IvEr8sIvWjTkIED6oxD1FHt+wVJvLtRsOBiwYhKv/icH3UDjg3w1aWz8m+oDiU
        hnp8b4KcmvQU8QVtI4HQ7jnDrp0POauL19c1rrkCgYEAsDxf61jYX5Vh0LLLMA9O
        GDcUmHB0ZG19i2vaSQLw9hdsp2dhGBFUz1bLRdwnV2StRsvjMaXKaeRf+7Mady5Q
        TZBuQFOWVVhCpyBk2DE4bjDUUlJZeBqubKa3B6iM9PYaWUHbM2gghTfcgDGsO4Xz
        y5nZ2ga4oj/W69sC+5kBrFECgYBlvRQHotcWIIMT8qgCzNrWMSL8SJmKshTWLQxs
        9SWUkl19ZAkoU9CrHnwQdwYg0q33YDjc+cqCw5d8gZCD88ElxaAw+nfeXZ557cbx
        IeAID2si60UU+PNw55t7tOK+ucnMeAj8lweueOJHSVOa27r9yi+dwJeGcNC53U4O
        jXcCmQKBgQDFIzw7YdDLKVVrwH7TWIv8KxBbVXE/EUmbp7cPuY3yCN/7cjs/aGl8
        iVAYZuA1nl9mP/Bb+Ez6QdV4jh+E4rI1f5VcDldN404g6c5aHV8/2v/KFObtZbYO
        kkfQ85B8w+jWTYVSjnegmHs0fvymMZhJY64y1WAQOfqqGATUvU35Jg==
        -----END RSA PRIVATE KEY-----
    grants: {}
    label: afd8c2bccf834997afce12c2706d2ede-private-key-0-certificates
    owner: redis-k8s/0
  secret:secret00000000000003:
    content:
      ca-cert-file: |
        -----BEGIN CERTIFICATE-----
        MIIDXDCCAkSgAwIBAgIUCCCbvyCvkEury7Bw/850eVRVDikwDQYJKoZIhvcNAQEL
        BQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDJhODMwOTBjLTYw
        MzUtNDE3ZC1hMjlmLWNmOTNkODdhMzQ4ODAgFw0yNzAxMDEwNzU4MDBaGA8yMTI2
        MTIwODA3NTgwMFowRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDJh
        ODMwOTBjLTYwMzUtNDE3ZC1hMjlmLWNmOTNkODdhMzQ4ODCCASIwDQYJKoZIhvcN
        AQEBBQADggEPADCCAQoCggEBANHkVunUPbc6Yml6s/29OUr0Wtf9xXmA/uhDVfHq
        NNgL4K0W9K3ZXtWTBT1jY7o4jTrsf6rIbQ2dFGKQZPRloPcWHOMkERLGSCqIknl1
        mGitVo+dR47H0PwFmBE2NqS170BRPGRGM7eqUTaJLgTjdYVAaui3p36ZGFSb3ysw
        eYCXRyJWIMurtqpSHSkwtljUpoD/h+WTrgyCDFQs+PNX4wwXRDkWcMCmoVHgnopi
        6sBkYpRGEf5Cwocglsws2dolOzYhbL2C1Om2p/ji8l5/yhHbnhtnqPuL0QDq/Fdc
        Uaf8o4QVkkeWoRvrmPZ4tOcvWjMedVe8qhEqQ5VawLcLms8CAwEAAaNCMEAwHQYD
        VR0OBBYEFCCLXyZvumr7YuivBhgJDNx2dkp9MA8GA1UdEwEB/wQFMAMBAf8wDgYD
        VR0PAQH/BAQDAgKkMA0GCSqGSIb3DQEBCwUAA4IBAQBpB+wUzZPuOjrO5WR/LlZ4
        /Gdyv0O6Zd/1dtBBGcMtJwqRYsKhJ6iPhOt3fPDqhQqBu6eEkw1f11Cr77elG1iX
        kEDbUP4hOmrOJcqCvUhQiCipL2ftb6cNkA8uiXwKxp0UmCmBg+bc0aMd0PQoHO9O
        6P7/FdC9/OgLwTZrs6St42FSf4BAU2PCxgRqScUA4g6q4SFaGYhBtqRPXiD8LmVK
        jPSREsEF2UjtQQngKc9P6hjCG2saQg/KrkWUqbtt9O+FeBVbSBCbwQYlJGAE48lx
        gkmqR9tVRYlmLwX1p/grV9NTMFB5rqvD8X5sVewdLNudxYyzsLhW5nL+9NV8SE0g
        -----END CERTIFICATE-----
      cert-file: |
        -----BEGIN CERTIFICATE-----
        MIIEgjCCA2qgAwIBAgIUJh9RUoe/cuteE1mmaISMyDez7UwwDQYJKoZIhvcNAQEL
        BQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDJhODMwOTBjLTYw
        MzUtNDE3ZC1hMjlmLWNmOTNkODdhMzQ4ODAgFw0yNzAxMDEwNzU4MDBaGA8yMTI2
        MTIwODA3NTgwMFowcDE/MD0GA1UEAww2cmVkaXMtazhzLTAucmVkaXMtazhzLWVu
        ZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMS0wKwYDVQQtDCQ2NWM3ZjBh
        Ny1hMjQ2LTRmZmEtYjk4MC00YWZjY2E1MTg0ZDgwggEiMA0GCSqGSIb3DQEBAQUA
        A4IBDwAwggEKAoIBAQCqiO45x6SBShE5itz6dHAzbaaYyIIQXwTpDZUe26sBaI0N
        ZZzNaXJJ8rZtq3h+uDHL8kdDp4BabLWMEWe0WPr9zyrmK2NEokRfe7KFW2nxoQzn
        7v/vU439vGP1+xPwO+wDE6SqdxcFXo/ZsPe46kyXZQhn3rMdNugkZCjoLvhqknj7
        8XnN2clavrQsd4KC/YT4JwVo3liTUzVsfyq2PS7Ofr6o+s09PDaRb/rtVrTk/zIg
        6lZRng9tliGY+KKB7U6xkpR5X0Wz+BsW8FLxg1WF/Wqg+mSdu88ojyEk7jkpXaaF
        MtVUnsCyN8iVvlIoFYOmsM9HCwWTTLrxEClL45jvAgMBAAGjggE7MIIBNzAfBgNV
        HSMEGDAWgBQgi18mb7pq+2LorwYYCQzcdnZKfTAdBgNVHQ4EFgQUn+XdbqtsXoyC
        7cq4HHCjoMV4ezswDAYDVR0TAQH/BAIwADCB5gYDVR0RBIHeMIHbgiByZWRpcy1r
        OHMuZGVtby5zdmMuY2x1c3Rlci5sb2NhbII2cmVkaXMtazhzLTAucmVkaXMtazhz
        LWVuZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsgipyZWRpcy1rOHMtZW5k
        cG9pbnRzLmRlbW8uc3ZjLmNsdXN0ZXIubG9jYWyCKHJlZGlzLWs4cy1wcmltYXJ5
        LmRlbW8uc3ZjLmNsdXN0ZXIubG9jYWyCKXJlZGlzLWs4cy1yZXBsaWNhcy5kZW1v
        LnN2Yy5jbHVzdGVyLmxvY2FsMA0GCSqGSIb3DQEBCwUAA4IBAQBvgKVD4P5WmhZ3
        7maHTseLGh28Ge/ds2DMm3OtW+bgas6rloYBeMGfHo7/n35rqoe5oo4ABoD2OXbs
        pWomKPnNa0ywdWsWv7PRc4XeFCmQkAxKTecVcEQAnkj2W0Baa006PMQR/yzdKSAf
        tLgsgDHGxHV87IfSWgqpqXn4+vCusyMgUlRtb6241cHXVQR6QF+lUsqJSnRHxNJq
        2K+tKS791hiaitCqvXMMsFxoJXHm9cff38XdVolrMJNzs6azHzaqaH36P11IKTI/
        v0bnqrGp9yEmh4/wxgUqa72oLFczGEVmpm5trwyn8kv73PAW62JM648m2ptHPQG3
        p/UPfSOc
        -----END CERTIFICATE-----
      key-file: |
        -----BEGIN RSA PRIVATE KEY-----
        MIIEpAIBAAKCAQEAqojuOcekgUoROYrc+nRwM22mmMiCEF8E6Q2VHturAWiNDWWc
        zWlySfK2bat4frgxy/JHQ6eAWmy1jBFntFj6/c8q5itjRKJEX3uyhVtp8aEM5+7/
        71ON/bxj9fsT8DvsAxOkqncXBV6P2bD3uOpMl2UIZ96zHTboJGQo6C74apJ4+/F5
        zdnJWr60LHeCgv2E+CcFaN5Yk1M1bH8qtj0uzn6+qPrNPTw2kW/67Va05P8yIOpW
        UZ4PbZYhmPiige1OsZKUeV9Fs/gbFvBS8YNVhf1qoPpknbvPKI8hJO45KV2mhTLV
        VJ7AsjfIlb5SKBWDprDPRwsFk0y68RApS+OY7wIDAQABAoIBABuQ4ilBhexG7mfb
        HtihWm2wa33w6LgAFAl0DPHIV7503wVrsnVbIS1Q6CpBeHXLYnPxfZGIZu1hpdW2
        uTO5hRY37Fr5Enp1XGYELG71auJdwnn589xaKO6mCuZ9J9OXwWZx62ver5Wfm9Mi
        5w2OBMQdgcarL1ApSvcZoFR/xd9mpZUn5YjGEAVvg949zwGFE2HE0DuDbXK7YCAt
        6MS7iQeB027pOtVm3qwbg0GgeB89cnZFxT1GYumykzpbBVldm6i+DXKVwRsPAqYo
        tDXyIIYKF1bvOG8oEMZtInr80SCh8eIsSZr4IcK44VdPpmfWlU+TzHAChoTyoohs
        pkU4GDECgYEA2boLsknpL4OKDDjPGWpGYJ5ZQYooVCvd1m1wQLDxfSoOR11Gm9Pl
        cSJzG8s//PgvdtYo/P5SJzfpTLnhtHNkeRLbwIoqlmeBDwhbsYDpBrk/D0gipFRZ
        I6icz9sJhhhlYLDqrQzzv7jRXRJSJCVx73cM3+u0ru20xg+XaH0ScOcCgYEAyIMy
        bF8dDdi7M5nyma9oo5wFLzJW6UdWwcl/thsiQ5u4F/g6iuegWE+wa28aNl+XYIia
        35IvEr8sIvWjTkIED6oxD1FHt+wVJvLtRsOBiwYhKv/icH3UDjg3w1aWz8m+oDiU
        hnp8b4KcmvQU8QVtI4HQ7jnDrp0POauL19c1rrkCgYEAsDxf61jYX5Vh0LLLMA9O
        GDcUmHB0ZG19i2vaSQLw9hdsp2dhGBFUz1bLRdwnV2StRsvjMaXKaeRf+7Mady5Q
        TZBuQFOWVVhCpyBk2DE4bjDUUlJZeBqubKa3B6iM9PYaWUHbM2gghTfcgDGsO4Xz
        y5nZ2ga4oj/W69sC+5kBrFECgYBlvRQHotcWIIMT8qgCzNrWMSL8SJmKshTWLQxs
        9SWUkl19ZAkoU9CrHnwQdwYg0q33YDjc+cqCw5d8gZCD88ElxaAw+nfeXZ557cbx
        IeAID2si60UU+PNw55t7tOK+ucnMeAj8lweueOJHSVOa27r9yi+dwJeGcNC53U4O
        jXcCmQKBgQDFIzw7YdDLKVVrwH7TWIv8KxBbVXE/EUmbp7cPuY3yCN/7cjs/aGl8
        iVAYZuA1nl9mP/Bb+Ez6QdV4jh+E4rI1f5VcDldN404g6c5aHV8/2v/KFObtZbYO
        kkfQ85B8w+jWTYVSjnegmHs0fvymMZhJY64y1WAQOfqqGATUvU35Jg==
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
    tls-cert-file /etc/redis-k8s/tls/645562d7d801f257/cert.pem
    tls-key-file /etc/redis-k8s/tls/645562d7d801f257/key.pem
    tls-ca-cert-file /etc/redis-k8s/tls/ca-a7d168fef0239114.pem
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
      tls-port 26379
      tls-auth-clients no
      tls-cert-file "/etc/redis-k8s/tls/645562d7d801f257/cert.pem"
      tls-key-file "/etc/redis-k8s/tls/645562d7d801f257/key.pem"
      latency-tracking-info-percentiles 50 99 99.9
      tls-replication yes
      tls-ca-cert-file "/etc/redis-k8s/tls/ca-a7d168fef0239114.pem"
