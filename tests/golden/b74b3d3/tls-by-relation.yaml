config:
  enable-tls: true
databags:
  certificates:1:
    ca:
      certificates: '[{"ca": "-----BEGIN CERTIFICATE-----\nMIIDXDCCAkSgAwIBAgIUFki77obzUEJ/Ys0rBHfs0pYhN4AwDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDdjMDZjY2M4LTY3\nYTItNDhjNC1iNTI3LWFkM2QyYjU1Nzc3MTAgFw0yNjEyMzAwMjUzMThaGA8yMTI2\nMTIwNjAyNTMxOFowRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDdj\nMDZjY2M4LTY3YTItNDhjNC1iNTI3LWFkM2QyYjU1Nzc3MTCCASIwDQYJKoZIhvcN\nAQEBBQADggEPADCCAQoCggEBAK5Y+AhB1MXE4rkKsogl7kI5fxk794lehDs0yj6c\n1iCQXr3pZuEB67J35hW4h9MGp+uErYHpsgcoicv1gfW7dIMQzocpw49aI47nBYs1\nijOaSy27f2fi5v2Xm/Nz5j4/GlybNz4qseimvQa6S1flI7tb5myjdcH2kOOagtvl\noj6Q35YHYNkIXp6HMHxCoJ2oKnlk67cuivjNuWFw3MK3TXepcuTfFyYnoviXnhqd\nUmTBtMWdZ+bha4hVX6NqS8LazFKSwjKCD0rZM92g77sR2NevSpaJKw/NgXGP/8uM\nTIng2OoMeHvQ5mwnearfsqXCUPwVnA3wRyIa5Hlk1ngF4rUCAwEAAaNCMEAwHQYD\nVR0OBBYEFNAm8EVu1/KLGb59P8uzQIK/9TMbMA8GA1UdEwEB/wQFMAMBAf8wDgYD\nVR0PAQH/BAQDAgKkMA0GCSqGSIb3DQEBCwUAA4IBAQAE2GkdjiICSOTaFR8dqBpN\n3//rwQbv2Pzo/Ut0UL/yxe92fCj7j0wW3833T+5UmJtPRl/7ggBI2trc2/UzF88m\nlEn5oSExuDgG5Xt6RhNG7vxr8hp9VqIrWL/uiVI1m+r1NLcHjxxsH+qpLKrLCIN3\naT5BIrAj3DiDSwRYw2SS5wjrJnz0pBNtK95EhLnty0Ye3dfwsb87F9PqK7fzUgTr\n3zwBykW90mtmUC3FfhB+coqMAolJlqG8U4F8R58vPb2FmNNzLNnhs7ZZG8HJVSC3\nZ/hr/jGPAW4DP6D7jnCxp0GiSW5AtysMkksl3COaUbW8w46+wErDWCh7afHmVSrU\n-----END CERTIFICATE-----", "certificate_signing_request": "-----BEGIN CERTIFICATE REQUEST-----\nMIIBqjCCAVACAQAwRTEUMBIGA1UEAwwLcmVkaXMtazhzLTAxLTArBgNVBC0MJGUx\nZDllOTYwLTBhYWEtNGJjNy1iM2I1LWU1NmFlMzI2M2E5YjBZMBMGByqGSM49AgEG\nCCqGSM49AwEHA0IABBmF9qTeJem+RkSO4/kETZ8Qc/jcl/2d9CoXeXKDfYs9oQYA\nZ/FvYv3evFlVy7aL18OaV0EzBX/acySyisCtpo2ggagwgaUGCSqGSIb3DQEJDjGB\nlzCBlDCBkQYDVR0RBIGJMIGGgiByZWRpcy1rOHMuZGVtby5zdmMuY2x1c3Rlci5s\nb2NhbII2cmVkaXMtazhzLTAucmVkaXMtazhzLWVuZHBvaW50cy5kZW1vLnN2Yy5j\nbHVzdGVyLmxvY2FsgipyZWRpcy1rOHMtZW5kcG9pbnRzLmRlbW8uc3ZjLmNsdXN0\nZXIubG9jYWwwCgYIKoZIzj0EAwIDSAAwRQIgCkTOOOx57ghcUTsxsHj1SGBABtYK\nFjd0BxCLQl75zhoCIQC7yH5VelwZgQrBfq8fepRfLFMLLzL5B5K3G3RunYOKsg==\n-----END CERTIFICATE REQUEST-----", "certificate": "-----BEGIN CERTIFICATE-----\nMIIDRTCCAi2gAwIBAgIUBTBOvC/zR3c0utYR1uVhzO8yC3MwDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDdjMDZjY2M4LTY3\nYTItNDhjNC1iNTI3LWFkM2QyYjU1Nzc3MTAgFw0yNjEyMzAwMjUzMzNaGA8yMTI2\nMTIwNjAyNTMzM1owRTEUMBIGA1UEAwwLcmVkaXMtazhzLTAxLTArBgNVBC0MJGUx\nZDllOTYwLTBhYWEtNGJjNy1iM2I1LWU1NmFlMzI2M2E5YjBZMBMGByqGSM49AgEG\nCCqGSM49AwEHA0IABBmF9qTeJem+RkSO4/kETZ8Qc/jcl/2d9CoXeXKDfYs9oQYA\nZ/FvYv3evFlVy7aL18OaV0EzBX/acySyisCtpo2jgfUwgfIwHwYDVR0jBBgwFoAU\n0CbwRW7X8osZvn0/y7NAgr/1MxswHQYDVR0OBBYEFDBtBW8Jmdx+mH3H6XQx2yOm\nA5fQMAwGA1UdEwEB/wQCMAAwgZEGA1UdEQSBiTCBhoIgcmVkaXMtazhzLmRlbW8u\nc3ZjLmNsdXN0ZXIubG9jYWyCNnJlZGlzLWs4cy0wLnJlZGlzLWs4cy1lbmRwb2lu\ndHMuZGVtby5zdmMuY2x1c3Rlci5sb2NhbIIqcmVkaXMtazhzLWVuZHBvaW50cy5k\nZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMA4GA1UdDwEB/wQEAwIHgDANBgkqhkiG9w0B\nAQsFAAOCAQEAdf6BCjHQ39DwvIbAFZ+LiAxYZtlEwK0A+5duaJ90LCL812oBK8M1\nMZRhfHY6wlTHJaHVXsDk71+E6ajsE9byEKy3dp2rLPzS57UQgkso9eJTCfJibybI\nlhZTc2vEt6QqwrxAWbaNgZt+wb4coe4vw7U0naPCMBNB0a6xALjymx/s2shdHW1i\nWhrTMCpiVR0zuzQ5Zbl6FPfsElJdnuEZw8uOeyxqBNfmK6ZWrhF8HzJjz6CiACyj\n63aHjCfI+2VhKF+N7W5twLIpH4OxJfmxR2rFqh1vrdoOjg/SRFQGgXllzZJkLt57\n/yI5WvdCffz0jSTsBJvWwwCbDa2GX4MbsQ==\n-----END CERTIFICATE-----", "chain": ["-----BEGIN CERTIFICATE-----\nMIIDRTCCAi2gAwIBAgIUBTBOvC/zR3c0utYR1uVhzO8yC3MwDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDdjMDZjY2M4LTY3\nYTItNDhjNC1iNTI3LWFkM2QyYjU1Nzc3MTAgFw0yNjEyMzAwMjUzMzNaGA8yMTI2\nMTIwNjAyNTMzM1owRTEUMBIGA1UEAwwLcmVkaXMtazhzLTAxLTArBgNVBC0MJGUx\nZDllOTYwLTBhYWEtNGJjNy1iM2I1LWU1NmFlMzI2M2E5YjBZMBMGByqGSM49AgEG\nCCqGSM49AwEHA0IABBmF9qTeJem+RkSO4/kETZ8Qc/jcl/2d9CoXeXKDfYs9oQYA\nZ/FvYv3evFlVy7aL18OaV0EzBX/acySyisCtpo2jgfUwgfIwHwYDVR0jBBgwFoAU\n0CbwRW7X8osZvn0/y7NAgr/1MxswHQYDVR0OBBYEFDBtBW8Jmdx+mH3H6XQx2yOm\nA5fQMAwGA1UdEwEB/wQCMAAwgZEGA1UdEQSBiTCBhoIgcmVkaXMtazhzLmRlbW8u\nc3ZjLmNsdXN0ZXIubG9jYWyCNnJlZGlzLWs4cy0wLnJlZGlzLWs4cy1lbmRwb2lu\ndHMuZGVtby5zdmMuY2x1c3Rlci5sb2NhbIIqcmVkaXMtazhzLWVuZHBvaW50cy5k\nZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMA4GA1UdDwEB/wQEAwIHgDANBgkqhkiG9w0B\nAQsFAAOCAQEAdf6BCjHQ39DwvIbAFZ+LiAxYZtlEwK0A+5duaJ90LCL812oBK8M1\nMZRhfHY6wlTHJaHVXsDk71+E6ajsE9byEKy3dp2rLPzS57UQgkso9eJTCfJibybI\nlhZTc2vEt6QqwrxAWbaNgZt+wb4coe4vw7U0naPCMBNB0a6xALjymx/s2shdHW1i\nWhrTMCpiVR0zuzQ5Zbl6FPfsElJdnuEZw8uOeyxqBNfmK6ZWrhF8HzJjz6CiACyj\n63aHjCfI+2VhKF+N7W5twLIpH4OxJfmxR2rFqh1vrdoOjg/SRFQGgXllzZJkLt57\n/yI5WvdCffz0jSTsBJvWwwCbDa2GX4MbsQ==\n-----END CERTIFICATE-----", "-----BEGIN CERTIFICATE-----\nMIIDXDCCAkSgAwIBAgIUFki77obzUEJ/Ys0rBHfs0pYhN4AwDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDdjMDZjY2M4LTY3\nYTItNDhjNC1iNTI3LWFkM2QyYjU1Nzc3MTAgFw0yNjEyMzAwMjUzMThaGA8yMTI2\nMTIwNjAyNTMxOFowRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDdj\nMDZjY2M4LTY3YTItNDhjNC1iNTI3LWFkM2QyYjU1Nzc3MTCCASIwDQYJKoZIhvcN\nAQEBBQADggEPADCCAQoCggEBAK5Y+AhB1MXE4rkKsogl7kI5fxk794lehDs0yj6c\n1iCQXr3pZuEB67J35hW4h9MGp+uErYHpsgcoicv1gfW7dIMQzocpw49aI47nBYs1\nijOaSy27f2fi5v2Xm/Nz5j4/GlybNz4qseimvQa6S1flI7tb5myjdcH2kOOagtvl\noj6Q35YHYNkIXp6HMHxCoJ2oKnlk67cuivjNuWFw3MK3TXepcuTfFyYnoviXnhqd\nUmTBtMWdZ+bha4hVX6NqS8LazFKSwjKCD0rZM92g77sR2NevSpaJKw/NgXGP/8uM\nTIng2OoMeHvQ5mwnearfsqXCUPwVnA3wRyIa5Hlk1ngF4rUCAwEAAaNCMEAwHQYD\nVR0OBBYEFNAm8EVu1/KLGb59P8uzQIK/9TMbMA8GA1UdEwEB/wQFMAMBAf8wDgYD\nVR0PAQH/BAQDAgKkMA0GCSqGSIb3DQEBCwUAA4IBAQAE2GkdjiICSOTaFR8dqBpN\n3//rwQbv2Pzo/Ut0UL/yxe92fCj7j0wW3833T+5UmJtPRl/7ggBI2trc2/UzF88m\nlEn5oSExuDgG5Xt6RhNG7vxr8hp9VqIrWL/uiVI1m+r1NLcHjxxsH+qpLKrLCIN3\naT5BIrAj3DiDSwRYw2SS5wjrJnz0pBNtK95EhLnty0Ye3dfwsb87F9PqK7fzUgTr\n3zwBykW90mtmUC3FfhB+coqMAolJlqG8U4F8R58vPb2FmNNzLNnhs7ZZG8HJVSC3\nZ/hr/jGPAW4DP6D7jnCxp0GiSW5AtysMkksl3COaUbW8w46+wErDWCh7afHmVSrU\n-----END CERTIFICATE-----"]}]'
    ca/0: {}
    redis-k8s: {}
    redis-k8s/0:
      certificate_signing_requests: '[{"certificate_signing_request": "-----BEGIN CERTIFICATE REQUEST-----\nMIIBqjCCAVACAQAwRTEUMBIGA1UEAwwLcmVkaXMtazhzLTAxLTArBgNVBC0MJGUx\nZDllOTYwLTBhYWEtNGJjNy1iM2I1LWU1NmFlMzI2M2E5YjBZMBMGByqGSM49AgEG\nCCqGSM49AwEHA0IABBmF9qTeJem+RkSO4/kETZ8Qc/jcl/2d9CoXeXKDfYs9oQYA\nZ/FvYv3evFlVy7aL18OaV0EzBX/acySyisCtpo2ggagwgaUGCSqGSIb3DQEJDjGB\nlzCBlDCBkQYDVR0RBIGJMIGGgiByZWRpcy1rOHMuZGVtby5zdmMuY2x1c3Rlci5s\nb2NhbII2cmVkaXMtazhzLTAucmVkaXMtazhzLWVuZHBvaW50cy5kZW1vLnN2Yy5j\nbHVzdGVyLmxvY2FsgipyZWRpcy1rOHMtZW5kcG9pbnRzLmRlbW8uc3ZjLmNsdXN0\nZXIubG9jYWwwCgYIKoZIzj0EAwIDSAAwRQIgCkTOOOx57ghcUTsxsHj1SGBABtYK\nFjd0BxCLQl75zhoCIQC7yH5VelwZgQrBfq8fepRfLFMLLzL5B5K3G3RunYOKsg==\n-----END CERTIFICATE REQUEST-----", "ca": false}]'
  redis-peers:0:
    redis-k8s:
      charm: 5dc062d9b8b6
      initialised: 'true'
      leader-host: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      one-name: redis-k8s.demo.svc.cluster.local
      options: '{"applications-without-password": "", "backup-retention": "", "backup-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "databases": "16", "down-after": "2000", "expose-external": "false", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "slowlog-log-slower-than": "10000", "tcp-keepalive": "300", "timeout": "0"}'
      units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    redis-k8s/0:
      tls: '{"authorities": ["-----BEGIN CERTIFICATE-----\nMIIDXDCCAkSgAwIBAgIUFki77obzUEJ/Ys0rBHfs0pYhN4AwDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDdjMDZjY2M4LTY3\nYTItNDhjNC1iNTI3LWFkM2QyYjU1Nzc3MTAgFw0yNjEyMzAwMjUzMThaGA8yMTI2\nMTIwNjAyNTMxOFowRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDdj\nMDZjY2M4LTY3YTItNDhjNC1iNTI3LWFkM2QyYjU1Nzc3MTCCASIwDQYJKoZIhvcN\nAQEBBQADggEPADCCAQoCggEBAK5Y+AhB1MXE4rkKsogl7kI5fxk794lehDs0yj6c\n1iCQXr3pZuEB67J35hW4h9MGp+uErYHpsgcoicv1gfW7dIMQzocpw49aI47nBYs1\nijOaSy27f2fi5v2Xm/Nz5j4/GlybNz4qseimvQa6S1flI7tb5myjdcH2kOOagtvl\noj6Q35YHYNkIXp6HMHxCoJ2oKnlk67cuivjNuWFw3MK3TXepcuTfFyYnoviXnhqd\nUmTBtMWdZ+bha4hVX6NqS8LazFKSwjKCD0rZM92g77sR2NevSpaJKw/NgXGP/8uM\nTIng2OoMeHvQ5mwnearfsqXCUPwVnA3wRyIa5Hlk1ngF4rUCAwEAAaNCMEAwHQYD\nVR0OBBYEFNAm8EVu1/KLGb59P8uzQIK/9TMbMA8GA1UdEwEB/wQFMAMBAf8wDgYD\nVR0PAQH/BAQDAgKkMA0GCSqGSIb3DQEBCwUAA4IBAQAE2GkdjiICSOTaFR8dqBpN\n3//rwQbv2Pzo/Ut0UL/yxe92fCj7j0wW3833T+5UmJtPRl/7ggBI2trc2/UzF88m\nlEn5oSExuDgG5Xt6RhNG7vxr8hp9VqIrWL/uiVI1m+r1NLcHjxxsH+qpLKrLCIN3\naT5BIrAj3DiDSwRYw2SS5wjrJnz0pBNtK95EhLnty0Ye3dfwsb87F9PqK7fzUgTr\n3zwBykW90mtmUC3FfhB+coqMAolJlqG8U4F8R58vPb2FmNNzLNnhs7ZZG8HJVSC3\nZ/hr/jGPAW4DP6D7jnCxp0GiSW5AtysMkksl3COaUbW8w46+wErDWCh7afHmVSrU\n-----END CERTIFICATE-----\n"], "connections": "tls", "expires": 4952199213.0, "redis": "f93d7bffeb65e984/217c2435f903fff1", "restart": false, "sentinel": "f93d7bffeb65e984/217c2435f903fff1", "trusts": ["217c2435f903fff1"], "wants": "tls"}'
resources: {}
secrets:
  secret:secret00000000000001:
    content:
      certificate: |-
        -----BEGIN CERTIFICATE-----
        MIIDRTCCAi2gAwIBAgIUBTBOvC/zR3c0utYR1uVhzO8yC3MwDQYJKoZIhvcNAQEL
        BQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDdjMDZjY2M4LTY3
        YTItNDhjNC1iNTI3LWFkM2QyYjU1Nzc3MTAgFw0yNjEyMzAwMjUzMzNaGA8yMTI2
        MTIwNjAyNTMzM1owRTEUMBIGA1UEAwwLcmVkaXMtazhzLTAxLTArBgNVBC0MJGUx
        ZDllOTYwLTBhYWEtNGJjNy1iM2I1LWU1NmFlMzI2M2E5YjBZMBMGByqGSM49AgEG
        CCqGSM49AwEHA0IABBmF9qTeJem+RkSO4/kETZ8Qc/jcl/2d9CoXeXKDfYs9oQYA
        Z/FvYv3evFlVy7aL18OaV0EzBX/acySyisCtpo2jgfUwgfIwHwYDVR0jBBgwFoAU
        0CbwRW7X8osZvn0/y7NAgr/1MxswHQYDVR0OBBYEFDBtBW8Jmdx+mH3H6XQx2yOm
        A5fQMAwGA1UdEwEB/wQCMAAwgZEGA1UdEQSBiTCBhoIgcmVkaXMtazhzLmRlbW8u
        c3ZjLmNsdXN0ZXIubG9jYWyCNnJlZGlzLWs4cy0wLnJlZGlzLWs4cy1lbmRwb2lu
        dHMuZGVtby5zdmMuY2x1c3Rlci5sb2NhbIIqcmVkaXMtazhzLWVuZHBvaW50cy5k
        ZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMA4GA1UdDwEB/wQEAwIHgDANBgkqhkiG9w0B
        AQsFAAOCAQEAdf6BCjHQ39DwvIbAFZ+LiAxYZtlEwK0A+5duaJ90LCL812oBK8M1
        MZRhfHY6wlTHJaHVXsDk71+E6ajsE9byEKy3dp2rLPzS57UQgkso9eJTCfJibybI
        lhZTc2vEt6QqwrxAWbaNgZt+wb4coe4vw7U0naPCMBNB0a6xALjymx/s2shdHW1i
        WhrTMCpiVR0zuzQ5Zbl6FPfsElJdnuEZw8uOeyxqBNfmK6ZWrhF8HzJjz6CiACyj
        63aHjCfI+2VhKF+N7W5twLIpH4OxJfmxR2rFqh1vrdoOjg/SRFQGgXllzZJkLt57
        /yI5WvdCffz0jSTsBJvWwwCbDa2GX4MbsQ==
        -----END CERTIFICATE-----
      csr: |-
        -----BEGIN CERTIFICATE REQUEST-----
        MIIBqjCCAVACAQAwRTEUMBIGA1UEAwwLcmVkaXMtazhzLTAxLTArBgNVBC0MJGUx
        ZDllOTYwLTBhYWEtNGJjNy1iM2I1LWU1NmFlMzI2M2E5YjBZMBMGByqGSM49AgEG
        CCqGSM49AwEHA0IABBmF9qTeJem+RkSO4/kETZ8Qc/jcl/2d9CoXeXKDfYs9oQYA
        Z/FvYv3evFlVy7aL18OaV0EzBX/acySyisCtpo2ggagwgaUGCSqGSIb3DQEJDjGB
        lzCBlDCBkQYDVR0RBIGJMIGGgiByZWRpcy1rOHMuZGVtby5zdmMuY2x1c3Rlci5s
        b2NhbII2cmVkaXMtazhzLTAucmVkaXMtazhzLWVuZHBvaW50cy5kZW1vLnN2Yy5j
        bHVzdGVyLmxvY2FsgipyZWRpcy1rOHMtZW5kcG9pbnRzLmRlbW8uc3ZjLmNsdXN0
        ZXIubG9jYWwwCgYIKoZIzj0EAwIDSAAwRQIgCkTOOOx57ghcUTsxsHj1SGBABtYK
        Fjd0BxCLQl75zhoCIQC7yH5VelwZgQrBfq8fepRfLFMLLzL5B5K3G3RunYOKsg==
        -----END CERTIFICATE REQUEST-----
    grants: {}
    label: afd8c2bccf834997afce12c2706d2ede-certificate-0-certificates-7ac5712c26e6b3ce58421bdf83733e7146d05a8af1ab094e148f44dc61e22ae4
    owner: redis-k8s/0
  secret:secret00000000000002:
    content:
      private-key: |-
        -----BEGIN EC PRIVATE KEY-----
        MHcCAQEEIBVtd3j7yrrLvoqbxdiQVSJXsiNQwnUBnkVEJWNT14NnoAoGCCqGSM49
        AwEHoUQDQgAEGYX2pN4l6b5GRI7j+QRNnxBz+NyX/Z30Khd5coN9iz2hBgBn8W9i
        /d68WVXLtovXw5pXQTMFf9pzJLKKwK2mjQ==
        -----END EC PRIVATE KEY-----
    grants: {}
    label: afd8c2bccf834997afce12c2706d2ede-private-key-0-certificates
    owner: redis-k8s/0
  secret:secret00000000000003:
    content:
      ca-cert-file: |
        -----BEGIN CERTIFICATE-----
        MIIDXDCCAkSgAwIBAgIUFki77obzUEJ/Ys0rBHfs0pYhN4AwDQYJKoZIhvcNAQEL
        BQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDdjMDZjY2M4LTY3
        YTItNDhjNC1iNTI3LWFkM2QyYjU1Nzc3MTAgFw0yNjEyMzAwMjUzMThaGA8yMTI2
        MTIwNjAyNTMxOFowRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDdj
        MDZjY2M4LTY3YTItNDhjNC1iNTI3LWFkM2QyYjU1Nzc3MTCCASIwDQYJKoZIhvcN
        AQEBBQADggEPADCCAQoCggEBAK5Y+AhB1MXE4rkKsogl7kI5fxk794lehDs0yj6c
        1iCQXr3pZuEB67J35hW4h9MGp+uErYHpsgcoicv1gfW7dIMQzocpw49aI47nBYs1
        ijOaSy27f2fi5v2Xm/Nz5j4/GlybNz4qseimvQa6S1flI7tb5myjdcH2kOOagtvl
        oj6Q35YHYNkIXp6HMHxCoJ2oKnlk67cuivjNuWFw3MK3TXepcuTfFyYnoviXnhqd
        UmTBtMWdZ+bha4hVX6NqS8LazFKSwjKCD0rZM92g77sR2NevSpaJKw/NgXGP/8uM
        TIng2OoMeHvQ5mwnearfsqXCUPwVnA3wRyIa5Hlk1ngF4rUCAwEAAaNCMEAwHQYD
        VR0OBBYEFNAm8EVu1/KLGb59P8uzQIK/9TMbMA8GA1UdEwEB/wQFMAMBAf8wDgYD
        VR0PAQH/BAQDAgKkMA0GCSqGSIb3DQEBCwUAA4IBAQAE2GkdjiICSOTaFR8dqBpN
        3//rwQbv2Pzo/Ut0UL/yxe92fCj7j0wW3833T+5UmJtPRl/7ggBI2trc2/UzF88m
        lEn5oSExuDgG5Xt6RhNG7vxr8hp9VqIrWL/uiVI1m+r1NLcHjxxsH+qpLKrLCIN3
        aT5BIrAj3DiDSwRYw2SS5wjrJnz0pBNtK95EhLnty0Ye3dfwsb87F9PqK7fzUgTr
        3zwBykW90mtmUC3FfhB+coqMAolJlqG8U4F8R58vPb2FmNNzLNnhs7ZZG8HJVSC3
        Z/hr/jGPAW4DP6D7jnCxp0GiSW5AtysMkksl3COaUbW8w46+wErDWCh7afHmVSrU
        -----END CERTIFICATE-----
      cert-file: |
        -----BEGIN CERTIFICATE-----
        MIIDRTCCAi2gAwIBAgIUBTBOvC/zR3c0utYR1uVhzO8yC3MwDQYJKoZIhvcNAQEL
        BQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDdjMDZjY2M4LTY3
        YTItNDhjNC1iNTI3LWFkM2QyYjU1Nzc3MTAgFw0yNjEyMzAwMjUzMzNaGA8yMTI2
        MTIwNjAyNTMzM1owRTEUMBIGA1UEAwwLcmVkaXMtazhzLTAxLTArBgNVBC0MJGUx
        ZDllOTYwLTBhYWEtNGJjNy1iM2I1LWU1NmFlMzI2M2E5YjBZMBMGByqGSM49AgEG
        CCqGSM49AwEHA0IABBmF9qTeJem+RkSO4/kETZ8Qc/jcl/2d9CoXeXKDfYs9oQYA
        Z/FvYv3evFlVy7aL18OaV0EzBX/acySyisCtpo2jgfUwgfIwHwYDVR0jBBgwFoAU
        0CbwRW7X8osZvn0/y7NAgr/1MxswHQYDVR0OBBYEFDBtBW8Jmdx+mH3H6XQx2yOm
        A5fQMAwGA1UdEwEB/wQCMAAwgZEGA1UdEQSBiTCBhoIgcmVkaXMtazhzLmRlbW8u
        c3ZjLmNsdXN0ZXIubG9jYWyCNnJlZGlzLWs4cy0wLnJlZGlzLWs4cy1lbmRwb2lu
        dHMuZGVtby5zdmMuY2x1c3Rlci5sb2NhbIIqcmVkaXMtazhzLWVuZHBvaW50cy5k
        ZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMA4GA1UdDwEB/wQEAwIHgDANBgkqhkiG9w0B
        AQsFAAOCAQEAdf6BCjHQ39DwvIbAFZ+LiAxYZtlEwK0A+5duaJ90LCL812oBK8M1
        MZRhfHY6wlTHJaHVXsDk71+E6ajsE9byEKy3dp2rLPzS57UQgkso9eJTCfJibybI
        lhZTc2vEt6QqwrxAWbaNgZt+wb4coe4vw7U0naPCMBNB0a6xALjymx/s2shdHW1i
        WhrTMCpiVR0zuzQ5Zbl6FPfsElJdnuEZw8uOeyxqBNfmK6ZWrhF8HzJjz6CiACyj
        63aHjCfI+2VhKF+N7W5twLIpH4OxJfmxR2rFqh1vrdoOjg/SRFQGgXllzZJkLt57
        /yI5WvdCffz0jSTsBJvWwwCbDa2GX4MbsQ==
        -----END CERTIFICATE-----
      key-file: |
        -----BEGIN EC PRIVATE KEY-----
        MHcCAQEEIBVtd3j7yrrLvoqbxdiQVSJXsiNQwnUBnkVEJWNT14NnoAoGCCqGSM49
        AwEHoUQDQgAEGYX2pN4l6b5GRI7j+QRNnxBz+NyX/Z30Khd5coN9iz2hBgBn8W9i
        /d68WVXLtovXw5pXQTMFf9pzJLKKwK2mjQ==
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
    tls-cert-file /etc/redis-k8s/tls/f93d7bffeb65e984/cert.pem
    tls-key-file /etc/redis-k8s/tls/f93d7bffeb65e984/key.pem
    tls-ca-cert-file /etc/redis-k8s/tls/ca-217c2435f903fff1.pem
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
      tls-replication yes
      tls-port 26379
      latency-tracking-info-percentiles 50 99 99.9
      tls-ca-cert-file "/etc/redis-k8s/tls/ca-217c2435f903fff1.pem"
      tls-key-file "/etc/redis-k8s/tls/f93d7bffeb65e984/key.pem"
      tls-auth-clients no
      tls-cert-file "/etc/redis-k8s/tls/f93d7bffeb65e984/cert.pem"
