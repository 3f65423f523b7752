config:
  enable-tls: true
databags:
  certificates:1:
    ca:
      certificates: '[{"ca": "-----BEGIN CERTIFICATE-----\nMIIDXDCCAkSgAwIBAgIUa4oXWG5l2FbyAjkstg7TUpCCIKMwDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJGVlOTg3NTAyLTU3\nNWEtNDU3YS05MTg4LWQ4YzMwNzc5MjRiYzAgFw0yNjEyMjcxMzQ1MzdaGA8yMTI2\nMTIwMzEzNDUzN1owRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJGVl\nOTg3NTAyLTU3NWEtNDU3YS05MTg4LWQ4YzMwNzc5MjRiYzCCASIwDQYJKoZIhvcN\nAQEBBQADggEPADCCAQoCggEBAJX1gtMP5BireuhjUBo2rCReK/WqYIkDzO75FIsh\nExIFNpoDqxJaAMFxXpb65MBxmenIiInI4jWUvbHiem0xZXf+Vp1vwwo4+Q3E+e4r\nNsyn894ebWsSfE7TvelD9Jbx/Y4tHGgNQq4qNVHz1h4wc1zNt3FBSO2+50yQanLY\nqyu0OpnAco6tdkd8aAohpeYv+fzgmi6X1jOPBs2NHRBONYxgUvbw4jWsI3h9mA5e\n0sO4DCHBC1e6ztxi2avVXeVDBLAWYQhhU+vUxAFSxEmINdlme3ZIIGoZiaIQ8HSB\nA4waDVdeoIG4cgcYvELt8K0rfXWhmiLxtfYYTJBtB7LS+MkCAwEAAaNCMEAwHQYD\nVR0OBBYEFCvsj26NUKVarhBWU1h5lH0sKUW6MA8GA1UdEwEB/wQFMAMBAf8wDgYD\nVR0PAQH/BAQDAgKkMA0GCSqGSIb3DQEBCwUAA4IBAQAE3udsXgd1IplZN3ZLx0os\n8L//tVibZ3Q+JQKi4LkTp2u5JgltrbwheZyCsFFofsA3m5wkekcJfM/FMku4Jv1z\n+dnQTgKsu6ja9EKHVH7BCtuRnOVm3zhGUc+2mrQZIG7hUpPVK3lSpL0Tl+5lnHCW\nmNIV+at+jmKf/CijQHuXWGZwgejZqeZ1UoEl8pJTVZWR32kxLUBpwdRlO2bXWW2h\ntZUJHmhJ9lKvJS0SR65MtjzLgTaPUT9NQGnsYpqfS6ggRpPRbjbORK7DctfBmcRY\nOCiBLSy8UEI1it+IcfH6+NtyQT4KmWZsp9GXY5mnaLOxJzKz60mshGk1bDTG+7Ok\n-----END CERTIFICATE-----", "certificate_signing_request": "-----BEGIN CERTIFICATE REQUEST-----\nMIIBqjCCAVACAQAwRTEUMBIGA1UEAwwLcmVkaXMtazhzLTAxLTArBgNVBC0MJGQ0\nNTY5NDc4LTQwMjgtNGY1ZC1hYzMxLWU4ZTg5MTVjZWI3ZDBZMBMGByqGSM49AgEG\nCCqGSM49AwEHA0IABEmuX8uICox3RYC4MVfkH+WR9MW1PTJ2QxpmFQ6k6ws7lLFj\nmVgLR3GgqD0P/+hwugy7vlkJGDY2pd8kXlmjcoSggagwgaUGCSqGSIb3DQEJDjGB\nlzCBlDCBkQYDVR0RBIGJMIGGgiByZWRpcy1rOHMuZGVtby5zdmMuY2x1c3Rlci5s\nb2NhbII2cmVkaXMtazhzLTAucmVkaXMtazhzLWVuZHBvaW50cy5kZW1vLnN2Yy5j\nbHVzdGVyLmxvY2FsgipyZWRpcy1rOHMtZW5kcG9pbnRzLmRlbW8uc3ZjLmNsdXN0\nZXIubG9jYWwwCgYIKoZIzj0EAwIDSAAwRQIgWeSuSBD3thHcO08WUvAg7UHZamxq\nYUBiV2if9jr5dGQCIQCAhTPCAiblpiQZTOWDb0XxAHHIFeh42obL+ASmuPWiAQ==\n-----END CERTIFICATE REQUEST-----", "certificate": "-----BEGIN CERTIFICATE-----\nMIIDRTCCAi2gAwIBAgIUIRx/dYhvq6UP3EPBo/G7nqeIiGwwDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJGVlOTg3NTAyLTU3\nNWEtNDU3YS05MTg4LWQ4YzMwNzc5MjRiYzAgFw0yNjEyMjcxMzQ1NDJaGA8yMTI2\nMTIwMzEzNDU0MlowRTEUMBIGA1UEAwwLcmVkaXMtazhzLTAxLTArBgNVBC0MJGQ0\nNTY5NDc4LTQwMjgtNGY1ZC1hYzMxLWU4ZTg5MTVjZWI3ZDBZMBMGByqGSM49AgEG\nCCqGSM49AwEHA0IABEmuX8uICox3RYC4MVfkH+WR9MW1PTJ2QxpmFQ6k6ws7lLFj\nmVgLR3GgqD0P/+hwugy7vlkJGDY2pd8kXlmjcoSjgfUwgfIwHwYDVR0jBBgwFoAU\nK+yPbo1QpVquEFZTWHmUfSwpRbowHQYDVR0OBBYEFB/1sFZDClhw6Qhej09H0D0c\nlfbEMAwGA1UdEwEB/wQCMAAwgZEGA1UdEQSBiTCBhoIgcmVkaXMtazhzLmRlbW8u\nc3ZjLmNsdXN0ZXIubG9jYWyCNnJlZGlzLWs4cy0wLnJlZGlzLWs4cy1lbmRwb2lu\ndHMuZGVtby5zdmMuY2x1c3Rlci5sb2NhbIIqcmVkaXMtazhzLWVuZHBvaW50cy5k\nZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMA4GA1UdDwEB/wQEAwIHgDANBgkqhkiG9w0B\nAQsFAAOCAQEAGF2G4Ya429JvmO30ixiji5MKrZEF8Lgfdyhe7aJghY3kWcPWJJQo\n18+xgmpUbJ7EYOQ7e1pGsPrZ7ykmU3ZL9aCV8nhXrRCJisGR0NAxTYORNDQzj5Sz\nMzIrcrtAvncPn4yA4YEylgVVbs0aO7xGra0/FOCyeVf8gYcpTi30pQChy8TFU2hA\nOzSoqPWKbW7SDv/vafvQgEj0fqwSnstnjiDKBdJqAwemJUVPVR1cckWdLK8x8Nwa\ntezFYDJF8TgfBuf+cUiWapzAyPOOXssbVNecj323DFaO+H4x9oAHm5H/FmGqsW9i\nsAYbr7KU5L0gRLX4Z8XLX5wV8Zrk/OoLgA==\n-----END CERTIFICATE-----", "chain": ["-----BEGIN CERTIFICATE-----\nMIIDRTCCAi2gAwIBAgIUIRx/dYhvq6UP3EPBo/G7nqeIiGwwDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJGVlOTg3NTAyLTU3\nNWEtNDU3YS05MTg4LWQ4YzMwNzc5MjRiYzAgFw0yNjEyMjcxMzQ1NDJaGA8yMTI2\nMTIwMzEzNDU0MlowRTEUMBIGA1UEAwwLcmVkaXMtazhzLTAxLTArBgNVBC0MJGQ0\nNTY5NDc4LTQwMjgtNGY1ZC1hYzMxLWU4ZTg5MTVjZWI3ZDBZMBMGByqGSM49AgEG\nCCqGSM49AwEHA0IABEmuX8uICox3RYC4MVfkH+WR9MW1PTJ2QxpmFQ6k6ws7lLFj\nmVgLR3GgqD0P/+hwugy7vlkJGDY2pd8kXlmjcoSjgfUwgfIwHwYDVR0jBBgwFoAU\nK+yPbo1QpVquEFZTWHmUfSwpRbowHQYDVR0OBBYEFB/1sFZDClhw6Qhej09H0D0c\nlfbEMAwGA1UdEwEB/wQCMAAwgZEGA1UdEQSBiTCBhoIgcmVkaXMtazhzLmRlbW8u\nc3ZjLmNsdXN0ZXIubG9jYWyCNnJlZGlzLWs4cy0wLnJlZGlzLWs4cy1lbmRwb2lu\ndHMuZGVtby5zdmMuY2x1c3Rlci5sb2NhbIIqcmVkaXMtazhzLWVuZHBvaW50cy5k\nZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMA4GA1UdDwEB/wQEAwIHgDANBgkqhkiG9w0B\nAQsFAAOCAQEAGF2G4Ya429JvmO30ixiji5MKrZEF8Lgfdyhe7aJghY3kWcPWJJQo\n18+xgmpUbJ7EYOQ7e1pGsPrZ7ykmU3ZL9aCV8nhXrRCJisGR0NAxTYORNDQzj5Sz\nMzIrcrtAvncPn4yA4YEylgVVbs0aO7xGra0/FOCyeVf8gYcpTi30pQChy8TFU2hA\nOzSoqPWKbW7SDv/vafvQgEj0fqwSnstnjiDKBdJqAwemJUVPVR1cckWdLK8x8Nwa\ntezFYDJF8TgfBuf+cUiWapzAyPOOXssbVNecj323DFaO+H4x9oAHm5H/FmGqsW9i\nsAYbr7KU5L0gRLX4Z8XLX5wV8Zrk/OoLgA==\n-----END CERTIFICATE-----", "-----BEGIN CERTIFICATE-----\nMIIDXDCCAkSgAwIBAgIUa4oXWG5l2FbyAjkstg7TUpCCIKMwDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJGVlOTg3NTAyLTU3\nNWEtNDU3YS05MTg4LWQ4YzMwNzc5MjRiYzAgFw0yNjEyMjcxMzQ1MzdaGA8yMTI2\nMTIwMzEzNDUzN1owRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJGVl\nOTg3NTAyLTU3NWEtNDU3YS05MTg4LWQ4YzMwNzc5MjRiYzCCASIwDQYJKoZIhvcN\nAQEBBQADggEPADCCAQoCggEBAJX1gtMP5BireuhjUBo2rCReK/WqYIkDzO75FIsh\nExIFNpoDqxJaAMFxXpb65MBxmenIiInI4jWUvbHiem0xZXf+Vp1vwwo4+Q3E+e4r\nNsyn894ebWsSfE7TvelD9Jbx/Y4tHGgNQq4qNVHz1h4wc1zNt3FBSO2+50yQanLY\nqyu0OpnAco6tdkd8aAohpeYv+fzgmi6X1jOPBs2NHRBONYxgUvbw4jWsI3h9mA5e\n0sO4DCHBC1e6ztxi2avVXeVDBLAWYQhhU+vUxAFSxEmINdlme3ZIIGoZiaIQ8HSB\nA4waDVdeoIG4cgcYvELt8K0rfXWhmiLxtfYYTJBtB7LS+MkCAwEAAaNCMEAwHQYD\nVR0OBBYEFCvsj26NUKVarhBWU1h5lH0sKUW6MA8GA1UdEwEB/wQFMAMBAf8wDgYD\nVR0PAQH/BAQDAgKkMA0GCSqGSIb3DQEBCwUAA4IBAQAE3udsXgd1IplZN3ZLx0os\n8L//tVibZ3Q+JQKi4LkTp2u5JgltrbwheZyCsFFofsA3m5wkekcJfM/FMku4Jv1z\n+dnQTgKsu6ja9EKHVH7BCtuRnOVm3zhGUc+2mrQZIG7hUpPVK3lSpL0Tl+5lnHCW\nmNIV+at+jmKf/CijQHuXWGZwgejZqeZ1UoEl8pJTVZWR32kxLUBpwdRlO2bXWW2h\ntZUJHmhJ9lKvJS0SR65MtjzLgTaPUT9NQGnsYpqfS6ggRpPRbjbORK7DctfBmcRY\nOCiBLSy8UEI1it+IcfH6+NtyQT4KmWZsp9GXY5mnaLOxJzKz60mshGk1bDTG+7Ok\n-----END CERTIFICATE-----"]}]'
    ca/0: {}
    redis-k8s: {}
    redis-k8s/0:
      certificate_signing_requests: '[{"certificate_signing_request": "-----BEGIN CERTIFICATE REQUEST-----\nMIIBqjCCAVACAQAwRTEUMBIGA1UEAwwLcmVkaXMtazhzLTAxLTArBgNVBC0MJGQ0\nNTY5NDc4LTQwMjgtNGY1ZC1hYzMxLWU4ZTg5MTVjZWI3ZDBZMBMGByqGSM49AgEG\nCCqGSM49AwEHA0IABEmuX8uICox3RYC4MVfkH+WR9MW1PTJ2QxpmFQ6k6ws7lLFj\nmVgLR3GgqD0P/+hwugy7vlkJGDY2pd8kXlmjcoSggagwgaUGCSqGSIb3DQEJDjGB\nlzCBlDCBkQYDVR0RBIGJMIGGgiByZWRpcy1rOHMuZGVtby5zdmMuY2x1c3Rlci5s\nb2NhbII2cmVkaXMtazhzLTAucmVkaXMtazhzLWVuZHBvaW50cy5kZW1vLnN2Yy5j\nbHVzdGVyLmxvY2FsgipyZWRpcy1rOHMtZW5kcG9pbnRzLmRlbW8uc3ZjLmNsdXN0\nZXIubG9jYWwwCgYIKoZIzj0EAwIDSAAwRQIgWeSuSBD3thHcO08WUvAg7UHZamxq\nYUBiV2if9jr5dGQCIQCAhTPCAiblpiQZTOWDb0XxAHHIFeh42obL+ASmuPWiAQ==\n-----END CERTIFICATE REQUEST-----", "ca": false}]'
  redis-peers:0:
    redis-k8s:
      charm: ffe680c466c8
      initialised: 'true'
      leader-host: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      one-name: redis-k8s.demo.svc.cluster.local
      options: '{"applications-without-password": "", "backup-retention": "", "backup-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "databases": "16", "down-after": "2000", "expose-external": "false", "loadbalancer-extra-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "slowlog-log-slower-than": "10000", "tcp-keepalive": "300", "timeout": "0"}'
      units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    redis-k8s/0:
      tls: '{"authorities": ["-----BEGIN CERTIFICATE-----\nMIIDXDCCAkSgAwIBAgIUa4oXWG5l2FbyAjkstg7TUpCCIKMwDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJGVlOTg3NTAyLTU3\nNWEtNDU3YS05MTg4LWQ4YzMwNzc5MjRiYzAgFw0yNjEyMjcxMzQ1MzdaGA8yMTI2\nMTIwMzEzNDUzN1owRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJGVl\nOTg3NTAyLTU3NWEtNDU3YS05MTg4LWQ4YzMwNzc5MjRiYzCCASIwDQYJKoZIhvcN\nAQEBBQADggEPADCCAQoCggEBAJX1gtMP5BireuhjUBo2rCReK/WqYIkDzO75FIsh\nExIFNpoDqxJaAMFxXpb65MBxmenIiInI4jWUvbHiem0xZXf+Vp1vwwo4+Q3E+e4r\nNsyn894ebWsSfE7TvelD9Jbx/Y4tHGgNQq4qNVHz1h4wc1zNt3FBSO2+50yQanLY\nqyu0OpnAco6tdkd8aAohpeYv+fzgmi6X1jOPBs2NHRBONYxgUvbw4jWsI3h9mA5e\n0sO4DCHBC1e6ztxi2avVXeVDBLAWYQhhU+vUxAFSxEmINdlme3ZIIGoZiaIQ8HSB\nA4waDVdeoIG4cgcYvELt8K0rfXWhmiLxtfYYTJBtB7LS+MkCAwEAAaNCMEAwHQYD\nVR0OBBYEFCvsj26NUKVarhBWU1h5lH0sKUW6MA8GA1UdEwEB/wQFMAMBAf8wDgYD\nVR0PAQH/BAQDAgKkMA0GCSqGSIb3DQEBCwUAA4IBAQAE3udsXgd1IplZN3ZLx0os\n8L//tVibZ3Q+JQKi4LkTp2u5JgltrbwheZyCsFFofsA3m5wkekcJfM/FMku4Jv1z\n+dnQTgKsu6ja9EKHVH7BCtuRnOVm3zhGUc+2mrQZIG7hUpPVK3lSpL0Tl+5lnHCW\nmNIV+at+jmKf/CijQHuXWGZwgejZqeZ1UoEl8pJTVZWR32kxLUBpwdRlO2bXWW2h\ntZUJHmhJ9lKvJS0SR65MtjzLgTaPUT9NQGnsYpqfS6ggRpPRbjbORK7DctfBmcRY\nOCiBLSy8UEI1it+IcfH6+NtyQT4KmWZsp9GXY5mnaLOxJzKz60mshGk1bDTG+7Ok\n-----END CERTIFICATE-----\n"], "connections": "tls", "expires": 4951979142.0, "redis": "5ef788adccd424bb/50348d8eeeafb672", "restart": false, "sentinel": "5ef788adccd424bb/50348d8eeeafb672", "trusts": ["50348d8eeeafb672"], "wants": "tls"}'
resources: {}
secrets:
  secret:secret00000000000001:
    content:
      certificate: |-
        -----BEGIN CERTIFICATE-----
        MIIDRTCCAi2gAwIBAgIUIRx/dYhvq6UP3EPBo/G7nqeIiGwwDQYJKoZIhvcNAQEL
        BQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJGVlOTg3NTAyLTU3
        NWEtNDU3YS05MTg4LWQ4YzMwNzc5MjRiYzAgFw0yNjEyMjcxMzQ1NDJaGA8yMTI2
        MTIwMzEzNDU0MlowRTEUMBIGA1UEAwwLcmVkaXMtazhzLTAxLTArBgNVBC0MJGQ0
        NTY5NDc4LTQwMjgtNGY1ZC1hYzMxLWU4ZTg5MTVjZWI3ZDBZMBMGByqGSM49AgEG
        CCqGSM49AwEHA0IABEmuX8uICox3RYC4MVfkH+WR9MW1PTJ2QxpmFQ6k6ws7lLFj
        mVgLR3GgqD0P/+hwugy7vlkJGDY2pd8kXlmjcoSjgfUwgfIwHwYDVR0jBBgwFoAU
        K+yPbo1QpVquEFZTWHmUfSwpRbowHQYDVR0OBBYEFB/1sFZDClhw6Qhej09H0D0c
        lfbEMAwGA1UdEwEB/wQCMAAwgZEGA1UdEQSBiTCBhoIgcmVkaXMtazhzLmRlbW8u
        c3ZjLmNsdXN0ZXIubG9jYWyCNnJlZGlzLWs4cy0wLnJlZGlzLWs4cy1lbmRwb2lu
        dHMuZGVtby5zdmMuY2x1c3Rlci5sb2NhbIIqcmVkaXMtazhzLWVuZHBvaW50cy5k
        ZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMA4GA1UdDwEB/wQEAwIHgDANBgkqhkiG9w0B
        AQsFAAOCAQEAGF2G4Ya429JvmO30ixiji5MKrZEF8Lgfdyhe7aJghY3kWcPWJJQo
        18+xgmpUbJ7EYOQ7e1pGsPrZ7ykmU3ZL9aCV8nhXrRCJisGR0NAxTYORNDQzj5Sz
        MzIrcrtAvncPn4yA4YEylgVVbs0aO7xGra0/FOCyeVf8gYcpTi30pQChy8TFU2hA
        OzSoqPWKbW7SDv/vafvQgEj0fqwSnstnjiDKBdJqAwemJUVPVR1cckWdLK8x8Nwa
        tezFYDJF8TgfBuf+cUiWapzAyPOOXssbVNecj323DFaO+H4x9oAHm5H/FmGqsW9i
        sAYbr7KU5L0gRLX4Z8XLX5wV8Zrk/OoLgA==
        -----END CERTIFICATE-----
      csr: |-
        -----BEGIN CERTIFICATE REQUEST-----
        MIIBqjCCAVACAQAwRTEUMBIGA1UEAwwLcmVkaXMtazhzLTAxLTArBgNVBC0MJGQ0
        NTY5NDc4LTQwMjgtNGY1ZC1hYzMxLWU4ZTg5MTVjZWI3ZDBZMBMGByqGSM49AgEG
        CCqGSM49AwEHA0IABEmuX8uICox3RYC4MVfkH+WR9MW1PTJ2QxpmFQ6k6ws7lLFj
        mVgLR3GgqD0P/+hwugy7vlkJGDY2pd8kXlmjcoSggagwgaUGCSqGSIb3DQEJDjGB
        lzCBlDCBkQYDVR0RBIGJMIGGgiByZWRpcy1rOHMuZGVtby5zdmMuY2x1c3Rlci5s
        b2NhbII2cmVkaXMtazhzLTAucmVkaXMtazhzLWVuZHBvaW50cy5kZW1vLnN2Yy5j
        bHVzdGVyLmxvY2FsgipyZWRpcy1rOHMtZW5kcG9pbnRzLmRlbW8uc3ZjLmNsdXN0
        ZXIubG9jYWwwCgYIKoZIzj0EAwIDSAAwRQIgWeSuSBD3thHcO08WUvAg7UHZamxq
        YUBiV2if9jr5dGQCIQCAhTPCAiblpiQZTOWDb0XxAHHIFeh42obL+ASmuPWiAQ==
        -----END CERTIFICATE REQUEST-----
    grants: {}
    label: afd8c2bccf834997afce12c2706d2ede-certificate-0-certificates-954c0f8eb926a3da3094a3758a33757c56556afed3fa70699a9f239d6907e681
    owner: redis-k8s/0
  secret:secret00000000000002:
    content:
      private-key: |-
        -----BEGIN EC PRIVATE KEY-----
        MHcCAQEEIOajQLowP8pWTCFzcPNq7k7y98GWzjPo9eV3HIZ2tmChoAoGCCqGSM49
        AwEHoUQDQgAESa5fy4gKjHdFgLgxV+Qf5ZH0xbU9MnZDGmYVDqTrCzuUsWOZWAtH
        caCoPQ//6HC6DLu+WQkYNjal3yReWaNyhA==
        -----END EC PRIVATE KEY-----
    grants: {}
    label: afd8c2bccf834997afce12c2706d2ede-private-key-0-certificates
    owner: redis-k8s/0
  secret:secret00000000000003:
    content:
      ca-cert-file: |
        -----BEGIN CERTIFICATE-----
        MIIDXDCCAkSgAwIBAgIUa4oXWG5l2FbyAjkstg7TUpCCIKMwDQYJKoZIhvcNAQEL
        BQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJGVlOTg3NTAyLTU3
        NWEtNDU3YS05MTg4LWQ4YzMwNzc5MjRiYzAgFw0yNjEyMjcxMzQ1MzdaGA8yMTI2
        MTIwMzEzNDUzN1owRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJGVl
        OTg3NTAyLTU3NWEtNDU3YS05MTg4LWQ4YzMwNzc5MjRiYzCCASIwDQYJKoZIhvcN
        AQEBBQADggEPADCCAQoCggEBAJX1gtMP5BireuhjUBo2rCReK/WqYIkDzO75FIsh
        ExIFNpoDqxJaAMFxXpb65MBxmenIiInI4jWUvbHiem0xZXf+Vp1vwwo4+Q3E+e4r
        Nsyn894ebWsSfE7TvelD9Jbx/Y4tHGgNQq4qNVHz1h4wc1zNt3FBSO2+50yQanLY
        qyu0OpnAco6tdkd8aAohpeYv+fzgmi6X1jOPBs2NHRBONYxgUvbw4jWsI3h9mA5e
        0sO4DCHBC1e6ztxi2avVXeVDBLAWYQhhU+vUxAFSxEmINdlme3ZIIGoZiaIQ8HSB
        A4waDVdeoIG4cgcYvELt8K0rfXWhmiLxtfYYTJBtB7LS+MkCAwEAAaNCMEAwHQYD
        VR0OBBYEFCvsj26NUKVarhBWU1h5lH0sKUW6MA8GA1UdEwEB/wQFMAMBAf8wDgYD
        VR0PAQH/BAQDAgKkMA0GCSqGSIb3DQEBCwUAA4IBAQAE3udsXgd1IplZN3ZLx0os
        8L//tVibZ3Q+JQKi4LkTp2u5JgltrbwheZyCsFFofsA3m5wkekcJfM/FMku4Jv1z
        +dnQTgKsu6ja9EKHVH7BCtuRnOVm3zhGUc+2mrQZIG7hUpPVK3lSpL0Tl+5lnHCW
        mNIV+at+jmKf/CijQHuXWGZwgejZqeZ1UoEl8pJTVZWR32kxLUBpwdRlO2bXWW2h
        tZUJHmhJ9lKvJS0SR65MtjzLgTaPUT9NQGnsYpqfS6ggRpPRbjbORK7DctfBmcRY
        OCiBLSy8UEI1it+IcfH6+NtyQT4KmWZsp9GXY5mnaLOxJzKz60mshGk1bDTG+7Ok
        -----END CERTIFICATE-----
      cert-file: |
        -----BEGIN CERTIFICATE-----
        MIIDRTCCAi2gAwIBAgIUIRx/dYhvq6UP3EPBo/G7nqeIiGwwDQYJKoZIhvcNAQEL
        BQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJGVlOTg3NTAyLTU3
        NWEtNDU3YS05MTg4LWQ4YzMwNzc5MjRiYzAgFw0yNjEyMjcxMzQ1NDJaGA8yMTI2
        MTIwMzEzNDU0MlowRTEUMBIGA1UEAwwLcmVkaXMtazhzLTAxLTArBgNVBC0MJGQ0
        NTY5NDc4LTQwMjgtNGY1ZC1hYzMxLWU4ZTg5MTVjZWI3ZDBZMBMGByqGSM49AgEG
        CCqGSM49AwEHA0IABEmuX8uICox3RYC4MVfkH+WR9MW1PTJ2QxpmFQ6k6ws7lLFj
        mVgLR3GgqD0P/+hwugy7vlkJGDY2pd8kXlmjcoSjgfUwgfIwHwYDVR0jBBgwFoAU
        K+yPbo1QpVquEFZTWHmUfSwpRbowHQYDVR0OBBYEFB/1sFZDClhw6Qhej09H0D0c
        lfbEMAwGA1UdEwEB/wQCMAAwgZEGA1UdEQSBiTCBhoIgcmVkaXMtazhzLmRlbW8u
        c3ZjLmNsdXN0ZXIubG9jYWyCNnJlZGlzLWs4cy0wLnJlZGlzLWs4cy1lbmRwb2lu
        dHMuZGVtby5zdmMuY2x1c3Rlci5sb2NhbIIqcmVkaXMtazhzLWVuZHBvaW50cy5k
        ZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMA4GA1UdDwEB/wQEAwIHgDANBgkqhkiG9w0B
        AQsFAAOCAQEAGF2G4Ya429JvmO30ixiji5MKrZEF8Lgfdyhe7aJghY3kWcPWJJQo
        18+xgmpUbJ7EYOQ7e1pGsPrZ7ykmU3ZL9aCV8nhXrRCJisGR0NAxTYORNDQzj5Sz
        MzIrcrtAvncPn4yA4YEylgVVbs0aO7xGra0/FOCyeVf8gYcpTi30pQChy8TFU2hA
        OzSoqPWKbW7SDv/vafvQgEj0fqwSnstnjiDKBdJqAwemJUVPVR1cckWdLK8x8Nwa
        tezFYDJF8TgfBuf+cUiWapzAyPOOXssbVNecj323DFaO+H4x9oAHm5H/FmGqsW9i
        sAYbr7KU5L0gRLX4Z8XLX5wV8Zrk/OoLgA==
        -----END CERTIFICATE-----
      key-file: |
        -----BEGIN EC PRIVATE KEY-----
        MHcCAQEEIOajQLowP8pWTCFzcPNq7k7y98GWzjPo9eV3HIZ2tmChoAoGCCqGSM49
        AwEHoUQDQgAESa5fy4gKjHdFgLgxV+Qf5ZH0xbU9MnZDGmYVDqTrCzuUsWOZWAtH
        caCoPQ//6HC6DLu+WQkYNjal3yReWaNyhA==
        -----END EC PRIVATE KEY-----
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
    tls-cert-file /etc/redis-k8s/tls/5ef788adccd424bb/cert.pem
    tls-key-file /etc/redis-k8s/tls/5ef788adccd424bb/key.pem
    tls-ca-cert-file /etc/redis-k8s/tls/ca-50348d8eeeafb672.pem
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
      tls-cert-file "/etc/redis-k8s/tls/5ef788adccd424bb/cert.pem"
      tls-ca-cert-file "/etc/redis-k8s/tls/ca-50348d8eeeafb672.pem"
      tls-replication yes
      tls-port 26379
      tls-auth-clients no
      tls-key-file "/etc/redis-k8s/tls/5ef788adccd424bb/key.pem"
