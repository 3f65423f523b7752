config:
  enable-tls: true
databags:
  certificates:1:
    ca:
      certificates: '[{"ca": "-----BEGIN CERTIFICATE-----\nMIIDXDCCAkSgAwIBAgIUaAf+7S6hFbvI3VDRAGvhiI78angwDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDRjMzQ1MzlkLTA0\nYjUtNDQ2My1iZGJlLWQ0MWI4ZTI0NmFkMzAgFw0yNzAxMTAwMTAyNTBaGA8yMTI2\nMTIxNzAxMDI1MFowRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDRj\nMzQ1MzlkLTA0YjUtNDQ2My1iZGJlLWQ0MWI4ZTI0NmFkMzCCASIwDQYJKoZIhvcN\nAQEBBQADggEPADCCAQoCggEBAKTHNcCBPXXPh8TiY8V1DzfS9cjhBYgzbTey62qx\n+h/aeS7hr0iPlJ265GW+8oL2liunygdBDdhLPSq5jli33PeOfx+SoFQdU0S/J4k6\nBO69fBd9UtM30dw4GXPfDr5VI+Jw2YuLEwo8nJN0he1PxBP97AX9g2Y9vJ69ezfg\n6OlWF1gTBAENGy+/MdgnrPMHHUO/V52DNAZRNTxutLkaj9seWzRV8sVhpRyis6sj\na83rVkRfA9mwMJ9DWd4ENDUY5kIQiIMzvf7zPX8x+yV9e7kdtfWj7qqd1rqt09ZG\n/SetD/L9EGPfElsgintsWA5BwitsVrQCA8SShHLcoxhPvFUCAwEAAaNCMEAwHQYD\nVR0OBBYEFHngBmVrdne17VdWq88LUQSWruP4MA8GA1UdEwEB/wQFMAMBAf8wDgYD\nVR0PAQH/BAQDAgKkMA0GCSqGSIb3DQEBCwUAA4IBAQBTufsHicODeCCxZxu42gUf\nI/bp58dEHZwWMu9GS3HE0jDRvHHVfTh9MEEzOe0JciJm+crl/lI07Puz077HrY57\nfG8L+QA+1r5Z3oRmlm97jtHYNxZMcDb7YHniKIh0/x5HUFgXS6j/ZCaY9gCsxQFW\n5SG7R5iagz2BwsJUHn4dyZ4Z1BdCb7hb9pAb82k720nL3e7cy04OP2pg45GjtvtC\nkUQmWItAY5sBpBo1Yz/UhsXF55XxDrgUBBTjiMREGcULT2GEh6+cOAmCsmwmTB4k\nwfpep3uQqN1x4V/WQ8FKKDTqOmKQefUKEls2NgvWBDjemcuKgp8OuZrycdfjdMCO\n-----END CERTIFICATE-----", "certificate_signing_request": "-----BEGIN CERTIFICATE REQUEST-----\nMIIDszCCApsCAQAwcDE/MD0GA1UEAww2cmVkaXMtazhzLTAucmVkaXMtazhzLWVu\nZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMS0wKwYDVQQtDCQ1MDNhMjRk\nMC0yMTdhLTQ1ZjYtYWIyZS1jZDNlOTliYjgyNzAwggEiMA0GCSqGSIb3DQEBAQUA\nA4IBDwAwggEKAoIBAQCaIMWLPfdeSbt2zT9wNuzRIktHV7c95YQfvBDLbVqIlDnw\nEl6sP3u7k7nUFqqzRx5Hay7Z9Yx4uyC5147HYeVI7ZXwCI/i1SOfj8DZvs3EeLhH\ne3pelPJP2r19497g239QGL9TysRw7EoD+I7g9puR4ZNV2HGop8Rb81gSHOodPWR4\n00xQrVRMwX/PjkFUNj4SH5unkKEgSgwXiTc/H33WOB/k2UUgHBB+ZqAWCaMAa6zo\n1Ew/YCBgNwdB0KgfPr08GXNIMYeDY3YebHTphSZhEW5zgZMMWzRJPesBL0S19nfQ\n+0v0EVzDryXmpfIasLvnJZFClJ9g9J13Nr/yHMOrAgMBAAGggf0wgfoGCSqGSIb3\nDQEJDjGB7DCB6TCB5gYDVR0RBIHeMIHbgipyZWRpcy1rOHMtZW5kcG9pbnRzLmRl\nbW8uc3ZjLmNsdXN0ZXIubG9jYWyCIHJlZGlzLWs4cy5kZW1vLnN2Yy5jbHVzdGVy\nLmxvY2FsgilyZWRpcy1rOHMtcmVwbGljYXMuZGVtby5zdmMuY2x1c3Rlci5sb2Nh\nbII2cmVkaXMtazhzLTAucmVkaXMtazhzLWVuZHBvaW50cy5kZW1vLnN2Yy5jbHVz\ndGVyLmxvY2FsgihyZWRpcy1rOHMtcHJpbWFyeS5kZW1vLnN2Yy5jbHVzdGVyLmxv\nY2FsMA0GCSqGSIb3DQEBCwUAA4IBAQAt378js0yUA2skuJ+9d5c2/OG5Rz261Fp6\neKWJL3yrXx1WS29oRxToJaYDTVygv3HoLyLzNFUl7ww/VHbUQgBPG+Vuh5xNtJbR\nVt1esjslNnOc/BffnqsUTkANGRVLncxNxH7HsvDtEmi5qnLhN7YuI+wnsVhh4klY\nZzkEq2XsIzNKd4GENfDiX7kTQmxc2UkNBWkZ7kph/wmHS+1H8ox+Gu5Hk48VeRVM\nmRwJVUm/pCnT0Y9Ky2hFr7RufN/O8KY+R8UzWYNbwrdF3jUHskXfKh5zzz5ZCWfI\nLHSVW1qN0tvv0rD91bxUo3cUBx/HJNN0x1i3i6ko8f3YVHgLWowz\n-----END CERTIFICATE REQUEST-----", "certificate": "-----BEGIN CERTIFICATE-----\nMIIEgjCCA2qgAwIBAgIUDbuIaOOu/q7x2qpxaDLkT7CjLmQwDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDRjMzQ1MzlkLTA0\nYjUtNDQ2My1iZGJlLWQ0MWI4ZTI0NmFkMzAgFw0yNzAxMTAwMTAyNTBaGA8yMTI2\nMTIxNzAxMDI1MFowcDE/MD0GA1UEAww2cmVkaXMtazhzLTAucmVkaXMtazhzLWVu\nZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMS0wKwYDVQQtDCQ1MDNhMjRk\nMC0yMTdhLTQ1ZjYtYWIyZS1jZDNlOTliYjgyNzAwggEiMA0GCSqGSIb3DQEBAQUA\nA4IBDwAwggEKAoIBAQCaIMWLPfdeSbt2zT9wNuzRIktHV7c95YQfvBDLbVqIlDnw\nEl6sP3u7k7nUFqqzRx5Hay7Z9Yx4uyC5147HYeVI7ZXwCI/i1SOfj8DZvs3EeLhH\ne3pelPJP2r19497g239QGL9TysRw7EoD+I7g9puR4ZNV2HGop8Rb81gSHOodPWR4\n00xQrVRMwX/PjkFUNj4SH5unkKEgSgwXiTc/H33WOB/k2UUgHBB+ZqAWCaMAa6zo\n1Ew/YCBgNwdB0KgfPr08GXNIMYeDY3YebHTphSZhEW5zgZMMWzRJPesBL0S19nfQ\n+0v0EVzDryXmpfIasLvnJZFClJ9g9J13Nr/yHMOrAgMBAAGjggE7MIIBNzAfBgNV\nHSMEGDAWgBR54AZla3Z3te1XVqvPC1EElq7j+DAdBgNVHQ4EFgQUAKrpYVSOzoVL\npBSr2Q/Q7d/WeBUwDAYDVR0TAQH/BAIwADCB5gYDVR0RBIHeMIHbgipyZWRpcy1r\nOHMtZW5kcG9pbnRzLmRlbW8uc3ZjLmNsdXN0ZXIubG9jYWyCIHJlZGlzLWs4cy5k\nZW1vLnN2Yy5jbHVzdGVyLmxvY2FsgilyZWRpcy1rOHMtcmVwbGljYXMuZGVtby5z\ndmMuY2x1c3Rlci5sb2NhbII2cmVkaXMtazhzLTAucmVkaXMtazhzLWVuZHBvaW50\ncy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsgihyZWRpcy1rOHMtcHJpbWFyeS5kZW1v\nLnN2Yy5jbHVzdGVyLmxvY2FsMA0GCSqGSIb3DQEBCwUAA4IBAQA0cWnE2cZwzXNC\nlcaddrCxYhx6a5WgJJLFzxAQgApemhvn+5lQkkfBMXi76AtQwVoTkKZ3RwG58Fi7\nGaSRDvY4whFKjQtUYYBjBo93/4cvArkSm+56nYiiii/zTJwlGY+E8nBlW9BG2j+1\nCALlggkuFdECMke7Pj860rkk5y05c1wtjbOuDIznbphvy/gz5q9OFWC8+hFXZ7hW\nIVya5+EEY0Izy1kl1UXfz6xtqjPr0F9T2a+CpcAVF9Ebr7aLDPcCQuOnYNKPMdu/\noZxLy7LMvW8xLmhNZnj0xdQxOjUUL1rNsM8wDi3kM407WS7Wcs+edXV/TnbVkojb\naH0FZwaT\n-----END CERTIFICATE-----", "chain": ["-----BEGIN CERTIFICATE-----\nMIIEgjCCA2qgAwIBAgIUDbuIaOOu/q7x2qpxaDLkT7CjLmQwDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDRjMzQ1MzlkLTA0\nYjUtNDQ2My1iZGJlLWQ0MWI4ZTI0NmFkMzAgFw0yNzAxMTAwMTAyNTBaGA8yMTI2\nMTIxNzAxMDI1MFowcDE/MD0GA1UEAww2cmVkaXMtazhzLTAucmVkaXMtazhzLWVu\nZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMS0wKwYDVQQtDCQ1MDNhMjRk\nMC0yMTdhLTQ1ZjYtYWIyZS1jZDNlOTliYjgyNzAwggEiMA0GCSqGSIb3DQEBAQUA\nA4IBDwAwggEKAoIBAQCaIMWLPfdeSbt2zT9wNuzRIktHV7c95YQfvBDLbVqIlDnw\nEl6sP3u7k7nUFqqzRx5Hay7Z9Yx4uyC5147HYeVI7ZXwCI/i1SOfj8DZvs3EeLhH\ne3pelPJP2r19497g239QGL9TysRw7EoD+I7g9puR4ZNV2HGop8Rb81gSHOodPWR4\n00xQrVRMwX/PjkFUNj4SH5unkKEgSgwXiTc/H33WOB/k2UUgHBB+ZqAWCaMAa6zo\n1Ew/YCBgNwdB0KgfPr08GXNIMYeDY3YebHTphSZhEW5zgZMMWzRJPesBL0S19nfQ\n+0v0EVzDryXmpfIasLvnJZFClJ9g9J13Nr/yHMOrAgMBAAGjggE7MIIBNzAfBgNV\nHSMEGDAWgBR54AZla3Z3te1XVqvPC1EElq7j+DAdBgNVHQ4EFgQUAKrpYVSOzoVL\npBSr2Q/Q7d/WeBUwDAYDVR0TAQH/BAIwADCB5gYDVR0RBIHeMIHbgipyZWRpcy1r\nOHMtZW5kcG9pbnRzLmRlbW8uc3ZjLmNsdXN0ZXIubG9jYWyCIHJlZGlzLWs4cy5k\nZW1vLnN2Yy5jbHVzdGVyLmxvY2FsgilyZWRpcy1rOHMtcmVwbGljYXMuZGVtby5z\ndmMuY2x1c3Rlci5sb2NhbII2cmVkaXMtazhzLTAucmVkaXMtazhzLWVuZHBvaW50\ncy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsgihyZWRpcy1rOHMtcHJpbWFyeS5kZW1v\nLnN2Yy5jbHVzdGVyLmxvY2FsMA0GCSqGSIb3DQEBCwUAA4IBAQA0cWnE2cZwzXNC\nlcaddrCxYhx6a5WgJJLFzxAQgApemhvn+5lQkkfBMXi76AtQwVoTkKZ3RwG58Fi7\nGaSRDvY4whFKjQtUYYBjBo93/4cvArkSm+56nYiiii/zTJwlGY+E8nBlW9BG2j+1\nCALlggkuFdECMke7Pj860rkk5y05c1wtjbOuDIznbphvy/gz5q9OFWC8+hFXZ7hW\nIVya5+EEY0Izy1kl1UXfz6xtqjPr0F9T2a+CpcAVF9Ebr7aLDPcCQuOnYNKPMdu/\noZxLy7LMvW8xLmhNZnj0xdQxOjUUL1rNsM8wDi3kM407WS7Wcs+edXV/TnbVkojb\naH0FZwaT\n-----END CERTIFICATE-----", "-----BEGIN CERTIFICATE-----\nMIIDXDCCAkSgAwIBAgIUaAf+7S6hFbvI3VDRAGvhiI78angwDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDRjMzQ1MzlkLTA0\nYjUtNDQ2My1iZGJlLWQ0MWI4ZTI0NmFkMzAgFw0yNzAxMTAwMTAyNTBaGA8yMTI2\nMTIxNzAxMDI1MFowRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDRj\nMzQ1MzlkLTA0YjUtNDQ2My1iZGJlLWQ0MWI4ZTI0NmFkMzCCASIwDQYJKoZIhvcN\nAQEBBQADggEPADCCAQoCggEBAKTHNcCBPXXPh8TiY8V1DzfS9cjhBYgzbTey62qx\n+h/aeS7hr0iPlJ265GW+8oL2liunygdBDdhLPSq5jli33PeOfx+SoFQdU0S/J4k6\nBO69fBd9UtM30dw4GXPfDr5VI+Jw2YuLEwo8nJN0he1PxBP97AX9g2Y9vJ69ezfg\n6OlWF1gTBAENGy+/MdgnrPMHHUO/V52DNAZRNTxutLkaj9seWzRV8sVhpRyis6sj\na83rVkRfA9mwMJ9DWd4ENDUY5kIQiIMzvf7zPX8x+yV9e7kdtfWj7qqd1rqt09ZG\n/SetD/L9EGPfElsgintsWA5BwitsVrQCA8SShHLcoxhPvFUCAwEAAaNCMEAwHQYD\nVR0OBBYEFHngBmVrdne17VdWq88LUQSWruP4MA8GA1UdEwEB/wQFMAMBAf8wDgYD\nVR0PAQH/BAQDAgKkMA0GCSqGSIb3DQEBCwUAA4IBAQBTufsHicODeCCxZxu42gUf\nI/bp58dEHZwWMu9GS3HE0jDRvHHVfTh9MEEzOe0JciJm+crl/lI07Puz077HrY57\nfG8L+QA+1r5Z3oRmlm97jtHYNxZMcDb7YHniKIh0/x5HUFgXS6j/ZCaY9gCsxQFW\n5SG7R5iagz2BwsJUHn4dyZ4Z1BdCb7hb9pAb82k720nL3e7cy04OP2pg45GjtvtC\nkUQmWItAY5sBpBo1Yz/UhsXF55XxDrgUBBTjiMREGcULT2GEh6+cOAmCsmwmTB4k\nwfpep3uQqN1x4V/WQ8FKKDTqOmKQefUKEls2NgvWBDjemcuKgp8OuZrycdfjdMCO\n-----END CERTIFICATE-----"]}]'
    ca/0: {}
    redis-k8s: {}
    redis-k8s/0:
      certificate_signing_requests: '[{"certificate_signing_request": "-----BEGIN CERTIFICATE REQUEST-----\nMIIDszCCApsCAQAwcDE/MD0GA1UEAww2cmVkaXMtazhzLTAucmVkaXMtazhzLWVu\nZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMS0wKwYDVQQtDCQ1MDNhMjRk\nMC0yMTdhLTQ1ZjYtYWIyZS1jZDNlOTliYjgyNzAwggEiMA0GCSqGSIb3DQEBAQUA\nA4IBDwAwggEKAoIBAQCaIMWLPfdeSbt2zT9wNuzRIktHV7c95YQfvBDLbVqIlDnw\nEl6sP3u7k7nUFqqzRx5Hay7Z9Yx4uyC5147HYeVI7ZXwCI/i1SOfj8DZvs3EeLhH\ne3pelPJP2r19497g239QGL9TysRw7EoD+I7g9puR4ZNV2HGop8Rb81gSHOodPWR4\n00xQrVRMwX/PjkFUNj4SH5unkKEgSgwXiTc/H33WOB/k2UUgHBB+ZqAWCaMAa6zo\n1Ew/YCBgNwdB0KgfPr08GXNIMYeDY3YebHTphSZhEW5zgZMMWzRJPesBL0S19nfQ\n+0v0EVzDryXmpfIasLvnJZFClJ9g9J13Nr/yHMOrAgMBAAGggf0wgfoGCSqGSIb3\nDQEJDjGB7DCB6TCB5gYDVR0RBIHeMIHbgipyZWRpcy1rOHMtZW5kcG9pbnRzLmRl\nbW8uc3ZjLmNsdXN0ZXIubG9jYWyCIHJlZGlzLWs4cy5kZW1vLnN2Yy5jbHVzdGVy\nLmxvY2FsgilyZWRpcy1rOHMtcmVwbGljYXMuZGVtby5zdmMuY2x1c3Rlci5sb2Nh\nbII2cmVkaXMtazhzLTAucmVkaXMtazhzLWVuZHBvaW50cy5kZW1vLnN2Yy5jbHVz\ndGVyLmxvY2FsgihyZWRpcy1rOHMtcHJpbWFyeS5kZW1vLnN2Yy5jbHVzdGVyLmxv\nY2FsMA0GCSqGSIb3DQEBCwUAA4IBAQAt378js0yUA2skuJ+9d5c2/OG5Rz261Fp6\neKWJL3yrXx1WS29oRxToJaYDTVygv3HoLyLzNFUl7ww/VHbUQgBPG+Vuh5xNtJbR\nVt1esjslNnOc/BffnqsUTkANGRVLncxNxH7HsvDtEmi5qnLhN7YuI+wnsVhh4klY\nZzkEq2XsIzNKd4GENfDiX7kTQmxc2UkNBWkZ7kph/wmHS+1H8ox+Gu5Hk48VeRVM\nmRwJVUm/pCnT0Y9Ky2hFr7RufN/O8KY+R8UzWYNbwrdF3jUHskXfKh5zzz5ZCWfI\nLHSVW1qN0tvv0rD91bxUo3cUBx/HJNN0x1i3i6ko8f3YVHgLWowz\n-----END CERTIFICATE REQUEST-----", "ca": false}]'
  redis-peers:0:
    redis-k8s:
      all-options: '{"applications-without-password": "", "applications-without-tls": "", "backup-key": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "continuous-backup": "false", "cpu": "", "databases": "16", "down-after": "2000", "enable-tls": "true", "expose-external": "false", "expose-replicas": "true", "failover-quorum": "true", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "memory": "", "metrics-keys": "", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "replicate-from": "", "slowlog-log-slower-than": "10000", "start-empty": "false", "system-users": "", "tcp-keepalive": "300", "timeout": "0", "tls-auth-clients": "false", "tls-client-ca": "", "users": "", "volume-size": ""}'
      charm: 9+49c725bfb78f
      first-units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      initialised: 'true'
      leader-host: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      one-name: redis-k8s.demo.svc.cluster.local
      units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    redis-k8s/0:
      tls: '{"authorities": ["-----BEGIN CERTIFICATE-----\nMIIDXDCCAkSgAwIBAgIUaAf+7S6hFbvI3VDRAGvhiI78angwDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDRjMzQ1MzlkLTA0\nYjUtNDQ2My1iZGJlLWQ0MWI4ZTI0NmFkMzAgFw0yNzAxMTAwMTAyNTBaGA8yMTI2\nMTIxNzAxMDI1MFowRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDRj\nMzQ1MzlkLTA0YjUtNDQ2My1iZGJlLWQ0MWI4ZTI0NmFkMzCCASIwDQYJKoZIhvcN\nAQEBBQADggEPADCCAQoCggEBAKTHNcCBPXXPh8TiY8V1DzfS9cjhBYgzbTey62qx\n+h/aeS7hr0iPlJ265GW+8oL2liunygdBDdhLPSq5jli33PeOfx+SoFQdU0S/J4k6\nBO69fBd9UtM30dw4GXPfDr5VI+Jw2YuLEwo8nJN0he1PxBP97AX9g2Y9vJ69ezfg\n6OlWF1gTBAENGy+/MdgnrPMHHUO/V52DNAZRNTxutLkaj9seWzRV8sVhpRyis6sj\na83rVkRfA9mwMJ9DWd4ENDUY5kIQiIMzvf7zPX8x+yV9e7kdtfWj7qqd1rqt09ZG\n/SetD/L9EGPfElsgintsWA5BwitsVrQCA8SShHLcoxhPvFUCAwEAAaNCMEAwHQYD\nVR0OBBYEFHngBmVrdne17VdWq88LUQSWruP4MA8GA1UdEwEB/wQFMAMBAf8wDgYD\nVR0PAQH/BAQDAgKkMA0GCSqGSIb3DQEBCwUAA4IBAQBTufsHicODeCCxZxu42gUf\nI/bp58dEHZwWMu9GS3HE0jDRvHHVfTh9MEEzOe0JciJm+crl/lI07Puz077HrY57\nfG8L+QA+1r5Z3oRmlm97jtHYNxZMcDb7YHniKIh0/x5HUFgXS6j/ZCaY9gCsxQFW\n5SG7R5iagz2BwsJUHn4dyZ4Z1BdCb7hb9pAb82k720nL3e7cy04OP2pg45GjtvtC\nkUQmWItAY5sBpBo1Yz/UhsXF55XxDrgUBBTjiMREGcULT2GEh6+cOAmCsmwmTB4k\nwfpep3uQqN1x4V/WQ8FKKDTqOmKQefUKEls2NgvWBDjemcuKgp8OuZrycdfjdMCO\n-----END CERTIFICATE-----\n"], "connections": "tls", "expires": 4953142970.0, "redis": "1c86b249dd178904/e4f6b940bcc0d463", "restart": false, "sentinel": "1c86b249dd178904/e4f6b940bcc0d463", "trusts": ["e4f6b940bcc0d463"], "wants": "tls"}'
resources: {}
secrets:
  secret:secret00000000000001:
    content:
      certificate: |-
        -----BEGIN CERTIFICATE-----
        MIIEgjCCA2qgAwIBAgIUDbuIaOOu/q7x2qpxaDLkT7CjLmQwDQYJKoZIhvcNAQEL
        BQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDRjMzQ1MzlkLTA0
        YjUtNDQ2My1iZGJlLWQ0MWI4ZTI0NmFkMzAgFw0yNzAxMTAwMTAyNTBaGA8yMTI2
        MTIxNzAxMDI1MFowcDE/MD0GA1UEAww2cmVkaXMtazhzLTAucmVkaXMtazhzLWVu
        ZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMS0wKwYDVQQtDCQ1MDNhMjRk
        MC0yMTdhLTQ1ZjYtYWIyZS1jZDNlOTliYjgyNzAwggEiMA0GCSqGSIb3DQEBAQUA
        A4IBDwAwggEKAoIBAQCaIMWLPfdeSbt2zT9wNuzRIktHV7c95YQfvBDLbVqIlDnw
        El6sP3u7k7nUFqqzRx5Hay7Z9Yx4uyC5147HYeVI7ZXwCI/i1SOfj8DZvs3EeLhH
        e3pelPJP2r19497g239QGL9TysRw7EoD+I7g9puR4ZNV2HGop8Rb81gSHOodPWR4
        00xQrVRMwX/PjkFUNj4SH5unkKEgSgwXiTc/H33WOB/k2UUgHBB+ZqAWCaMAa6zo
        1Ew/YCBgNwdB0KgfPr08GXNIMYeDY3YebHTphSZhEW5zgZMMWzRJPesBL0S19nfQ
        +0v0EVzDryXmpfIasLvnJZFClJ9g9J13Nr/yHMOrAgMBAAGjggE7MIIBNzAfBgNV
        HSMEGDAWgBR54AZla3Z3te1XVqvPC1EElq7j+DAdBgNVHQ4EFgQUAKrpYVSOzoVL
        pBSr2Q/Q7d/WeBUwDAYDVR0TAQH/BAIwADCB5gYDVR0RBIHeMIHbgipyZWRpcy1r
        OHMtZW5kcG9pbnRzLmRlbW8uc3ZjLmNsdXN0ZXIubG9jYWyCIHJlZGlzLWs4cy5k
        ZW1vLnN2Yy5jbHVzdGVyLmxvY2FsgilyZWRpcy1rOHMtcmVwbGljYXMuZGVtby5z
        dmMuY2x1c3Rlci5sb2NhbII2cmVkaXMtazhzLTAucmVkaXMtazhzLWVuZHBvaW50
        cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsgihyZWRpcy1rOHMtcHJpbWFyeS5kZW1v
        LnN2Yy5jbHVzdGVyLmxvY2FsMA0GCSqGSIb3DQEBCwUAA4IBAQA0cWnE2cZwzXNC
        lcaddrCxYhx6a5WgJJLFzxAQgApemhvn+5lQkkfBMXi76AtQwVoTkKZ3RwG58Fi7
        GaSRDvY4whFKjQtUYYBjBo93/4cvArkSm+56nYiiii/zTJwlGY+E8nBlW9BG2j+1
        CALlggkuFdECMke7Pj860rkk5y05c1wtjbOuDIznbphvy/gz5q9OFWC8+hFXZ7hW
        IVya5+EEY0Izy1kl1UXfz6xtqjPr0F9T2a+CpcAVF9Ebr7aLDPcCQuOnYNKPMdu/
        oZxLy7LMvW8xLmhNZnj0xdQxOjUUL1rNsM8wDi3kM407WS7Wcs+edXV/TnbVkojb
        aH0FZwaT
        -----END CERTIFICATE-----
      csr: |-
        -----BEGIN CERTIFICATE REQUEST-----
        MIIDszCCApsCAQAwcDE/MD0GA1UEAww2cmVkaXMtazhzLTAucmVkaXMtazhzLWVu
        ZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMS0wKwYDVQQtDCQ1MDNhMjRk
        MC0yMTdhLTQ1ZjYtYWIyZS1jZDNlOTliYjgyNzAwggEiMA0GCSqGSIb3DQEBAQUA
        A4IBDwAwggEKAoIBAQCaIMWLPfdeSbt2zT9wNuzRIktHV7c95YQfvBDLbVqIlDnw
        El6sP3u7k7nUFqqzRx5Hay7Z9Yx4uyC5147HYeVI7ZXwCI/i1SOfj8DZvs3EeLhH
        e3pelPJP2r19497g239QGL9TysRw7EoD+I7g9puR4ZNV2HGop8Rb81gSHOodPWR4
        00xQrVRMwX/PjkFUNj4SH5unkKEgSgwXiTc/H33WOB/k2UUgHBB+ZqAWCaMAa6zo
        1Ew/YCBgNwdB0KgfPr08GXNIMYeDY3YebHTphSZhEW5zgZMMWzRJPesBL0S19nfQ
        +0v0EVzDryXmpfIasLvnJZFClJ9g9J13Nr/yHMOrAgMBAAGggf0wgfoGCSqGSIb3
        DQEJDjGB7DCB6TCB5gYDVR0RBIHeMIHbgipyZWRpcy1rOHMtZW5kcG9pbnRzLmRl
        bW8uc3ZjLmNsdXN0ZXIubG9jYWyCIHJlZGlzLWs4cy5kZW1vLnN2Yy5jbHVzdGVy
        LmxvY2FsgilyZWRpcy1rOHMtcmVwbGljYXMuZGVtby5zdmMuY2x1c3Rlci5sb2Nh
        bII2cmVkaXMtazhzLTAucmVkaXMtazhzLWVuZHBvaW50cy5kZW1vLnN2Yy5jbHVz
        dGVyLmxvY2FsgihyZWRpcy1rOHMtcHJpbWFyeS5kZW1vLnN2Yy5jbHVzdGVyLmxv
        Y2FsMA0GCSqGSIb3DQEBCwUAA4IBAQAt378js0yUA2skuJ+9d5c2/OG5Rz261Fp6
        eKWJL3yrXx1WS29oRxToJaYDTVygv3HoLyLzNFUl7ww/VHbUQgBPG+Vuh5xNtJbR
        Vt1esjslNnOc/BffnqsUTkANGRVLncxNxH7HsvDtEmi5qnLhN7YuI+wnsVhh4klY
        ZzkEq2XsIzNKd4GENfDiX7kTQmxc2UkNBWkZ7kph/wmHS+1H8ox+Gu5Hk48VeRVM
        mRwJVUm/pCnT0Y9Ky2hFr7RufN/O8KY+R8UzWYNbwrdF3jUHskXfKh5zzz5ZCWfI
        LHSVW1qN0tvv0rD91bxUo3cUBx/HJNN0x1i3i6ko8f3YVHgLWowz
        -----END CERTIFICATE REQUEST-----
    grants: {}
    label: afd8c2bccf834997afce12c2706d2ede-certificate-0-certificates-98dac04f9668545d97b1fac70e79c08d4ce99a6a9994b7338871eebc207ee709
    owner: redis-k8s/0
  secret:secret00000000000002:
    content:
      private-key: |-
        -----BEGIN RSA PRIVATE KEY-----
        MIIEpAIBAAKCAQEAmiDFiz33Xkm7ds0/cDbs0SJLR1e3PeWEH7wQy21aiJQ58BJe
        rD97u5O51Baqs0ceR2su2fWMeLsgudeOx2HlSO2V8AiP4tUjn4/A2b7NxHi4R3t6
        XpTyT9q9fePe4Nt/UBi/U8rEcOxKA/iO4PabkeGTVdhxqKfEW/NYEhzqHT1keNNM
        UK1UTMF/z45BVDY+Eh+bp5ChIEoMF4k3Px991jgf5NlFIBwQfmagFgmjAGus6NRM
        P2AgYDcHQdCoHz69PBlzSDGHg2N2Hmx06YUmYRFuc4GTDFs0ST3rAS9EtfZ30PtL
        9BFcw68l5qXyGrC75yWRQpSfYPSddza/8hzDqwIDAQABAoIBABtFtj7LwbQ87r94
        VQPZrDDbVR+0HTgGH0lwQTaFzJHDTLc2wOrQtue7nZOySRU8/dYcWKd3pBoO3p0T
        z+9m2qf7Zl8ZXMCB/3IyASlmckmUJON9LWuEBpZrucEHa741CMOXBW/hvr3OidBH
        EJ0s9d0r4aK8kGwL95pfplNaK3Dt0APJTB/QOIHahlKZW/dLcL22hQ+hDuTv2YzM
        a5f5Ny8zG84W7jGuFi8/FxBGuicXZ1+gMeEKuAv0iMAtrYzHUjdu57VB1AgUJ+5l
        I3I73szSChPuXEbIHPzxNV55LYDMmeLnpm9F2HYCMoBcslPMUSTfW0E25iM3WCa3
        z+IiMnkCgYEA2K9LysfCR/h9Z84NyKdN2SyedCTlBixLEKVIPVKGYJDtSZzT3LMU
        bOGPkS6/yCTa928ftxkLypZfTYsK5biqz4TYXjCm8WyjciarJZC5xlHSaKFdjBO8
        RewRTWSMtxSAf6UWnknpAtGz4OaJ98PysiBq5JqzGaTHxrbkx3IxKTkCgYEAthfN
        dzN0rr+6vD7sWoF0OGklkUslwp+ErCiOE+jZdhgFESFtf9AFk/nLYmhQabaLDuzZ
        sQ8jBvmAjidv4VGNvIlpWF/4fpSTtaGdTuAC/nhUZ7zql8i9wPbWn83q82ZcsFCu
        dtSdKMwNVpUVEGR7Mci/xWantaigqVzFXmm7iAMCgYAaLrxayV55cdY9Z9GUkFrA
        xjpzUE34O/vqC/65ojIokvqJLZEQFvd93JeLdHmqBoIK6fuMFVOubBMh/I4ZigHh
        x2yZnQlfHMB3N6LwjBdWlmZ1TCJQncXfMRI6Js82BB0uz1T3VXj5ZTt2DoVXUe8O
        hQpFi0fe7mFRaqIkU3ELSQKBgQCuoJEY2a3y0EhCs41zFmbgmmW+uvSReu1/NL1c
        dpfl2w8w6H/cbSCMUqgrzaIgX0FopNf4J24OCESzDzsKOG3W+2idqhvjOJWXQFBe
        DhKQ+9DmU5Qe0BK59X7Kbm390pLdO+K0bx3wvA+mkv5KZDKJAd53bwUy/25kPWXC
        L1/7BQKBgQCe2b8zfqPdug1OQAKSj9oBbjc9saE6TwcP9ta15WUAemNN0TLYNB6X
        oNbqK//kY/+d/ntqweHUQ13tRpjnr22uH+e04u6dAl6Z/QRfar/uD89gzrjoNcjV
        wVWi6KrT8cXII4NLApFRbfOJ9I1m62+LB4jkvqveqrdjsI9OaKqQqw==
        -----END RSA PRIVATE KEY-----
    grants: {}
    label: afd8c2bccf834997afce12c2706d2ede-private-key-0-certificates
    owner: redis-k8s/0
  secret:secret00000000000003:
    content:
      ca-cert-file: |
        -----BEGIN CERTIFICATE-----
        MIIDXDCCAkSgAwIBAgIUaAf+7S6hFbvI3VDRAGvhiI78angwDQYJKoZIhvcNAQEL
        BQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDRjMzQ1MzlkLTA0
        YjUtNDQ2My1iZGJlLWQ0MWI4ZTI0NmFkMzAgFw0yNzAxMTAwMTAyNTBaGA8yMTI2
        MTIxNzAxMDI1MFowRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDRj
        MzQ1MzlkLTA0YjUtNDQ2My1iZGJlLWQ0MWI4ZTI0NmFkMzCCASIwDQYJKoZIhvcN
        AQEBBQADggEPADCCAQoCggEBAKTHNcCBPXXPh8TiY8V1DzfS9cjhBYgzbTey62qx
        +h/aeS7hr0iPlJ265GW+8oL2liunygdBDdhLPSq5jli33PeOfx+SoFQdU0S/J4k6
        BO69fBd9UtM30dw4GXPfDr5VI+Jw2YuLEwo8nJN0he1PxBP97AX9g2Y9vJ69ezfg
        6OlWF1gTBAENGy+/MdgnrPMHHUO/V52DNAZRNTxutLkaj9seWzRV8sVhpRyis6sj
        a83rVkRfA9mwMJ9DWd4ENDUY5kIQiIMzvf7zPX8x+yV9e7kdtfWj7qqd1rqt09ZG
        /SetD/L9EGPfElsgintsWA5BwitsVrQCA8SShHLcoxhPvFUCAwEAAaNCMEAwHQYD
        VR0OBBYEFHngBmVrdne17VdWq88LUQSWruP4MA8GA1UdEwEB/wQFMAMBAf8wDgYD
        VR0PAQH/BAQDAgKkMA0GCSqGSIb3DQEBCwUAA4IBAQBTufsHicODeCCxZxu42gUf
        I/bp58dEHZwWMu9GS3HE0jDRvHHVfTh9MEEzOe0JciJm+crl/lI07Puz077HrY57
        fG8L+QA+1r5Z3oRmlm97jtHYNxZMcDb7YHniKIh0/x5HUFgXS6j/ZCaY9gCsxQFW
        5SG7R5iagz2BwsJUHn4dyZ4Z1BdCb7hb9pAb82k720nL3e7cy04OP2pg45GjtvtC
        kUQmWItAY5sBpBo1Yz/UhsXF55XxDrgUBBTjiMREGcULT2GEh6+cOAmCsmwmTB4k
        wfpep3uQqN1x4V/WQ8FKKDTqOmKQefUKEls2NgvWBDjemcuKgp8OuZrycdfjdMCO
        -----END CERTIFICATE-----
      cert-file: |
        -----BEGIN CERTIFICATE-----
        MIIEgjCCA2qgAwIBAgIUDbuIaOOu/q7x2qpxaDLkT7CjLmQwDQYJKoZIhvcNAQEL
        BQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDRjMzQ1MzlkLTA0
        YjUtNDQ2My1iZGJlLWQ0MWI4ZTI0NmFkMzAgFw0yNzAxMTAwMTAyNTBaGA8yMTI2
        MTIxNzAxMDI1MFowcDE/MD0GA1UEAww2cmVkaXMtazhzLTAucmVkaXMtazhzLWVu
        ZHBvaW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMS0wKwYDVQQtDCQ1MDNhMjRk
        MC0yMTdhLTQ1ZjYtYWIyZS1jZDNlOTliYjgyNzAwggEiMA0GCSqGSIb3DQEBAQUA
        A4IBDwAwggEKAoIBAQCaIMWLPfdeSbt2zT9wNuzRIktHV7c95YQfvBDLbVqIlDnw
        El6sP3u7k7nUFqqzRx5Hay7Z9Yx4uyC5147HYeVI7ZXwCI/i1SOfj8DZvs3EeLhH
        e3pelPJP2r19497g239QGL9TysRw7EoD+I7g9puR4ZNV2HGop8Rb81gSHOodPWR4
        00xQrVRMwX/PjkFUNj4SH5unkKEgSgwXiTc/H33WOB/k2UUgHBB+ZqAWCaMAa6zo
        1Ew/YCBgNwdB0KgfPr08GXNIMYeDY3YebHTphSZhEW5zgZMMWzRJPesBL0S19nfQ
        +0v0EVzDryXmpfIasLvnJZFClJ9g9J13Nr/yHMOrAgMBAAGjggE7MIIBNzAfBgNV
        HSMEGDAWgBR54AZla3Z3te1XVqvPC1EElq7j+DAdBgNVHQ4EFgQUAKrpYVSOzoVL
        pBSr2Q/Q7d/WeBUwDAYDVR0TAQH/BAIwADCB5gYDVR0RBIHeMIHbgipyZWRpcy1r
        OHMtZW5kcG9pbnRzLmRlbW8uc3ZjLmNsdXN0ZXIubG9jYWyCIHJlZGlzLWs4cy5k
        ZW1vLnN2Yy5jbHVzdGVyLmxvY2FsgilyZWRpcy1rOHMtcmVwbGljYXMuZGVtby5z
        dmMuY2x1c3Rlci5sb2NhbII2cmVkaXMtazhzLTAucmVkaXMtazhzLWVuZHBvaW50
        cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsgihyZWRpcy1rOHMtcHJpbWFyeS5kZW1v
        LnN2Yy5jbHVzdGVyLmxvY2FsMA0GCSqGSIb3DQEBCwUAA4IBAQA0cWnE2cZwzXNC
        lcaddrCxYhx6a5WgJJLFzxAQgApemhvn+5lQkkfBMXi76AtQwVoTkKZ3RwG58Fi7
        GaSRDvY4whFKjQtUYYBjBo93/4cvArkSm+56nYiiii/zTJwlGY+E8nBlW9BG2j+1
        CALlggkuFdECMke7Pj860rkk5y05c1wtjbOuDIznbphvy/gz5q9OFWC8+hFXZ7hW
        IVya5+EEY0Izy1kl1UXfz6xtqjPr0F9T2a+CpcAVF9Ebr7aLDPcCQuOnYNKPMdu/
        oZxLy7LMvW8xLmhNZnj0xdQxOjUUL1rNsM8wDi3kM407WS7Wcs+edXV/TnbVkojb
        aH0FZwaT
        -----END CERTIFICATE-----
      key-file: |
        -----BEGIN RSA PRIVATE KEY-----
        MIIEpAIBAAKCAQEAmiDFiz33Xkm7ds0/cDbs0SJLR1e3PeWEH7wQy21aiJQ58BJe
        rD97u5O51Baqs0ceR2su2fWMeLsgudeOx2HlSO2V8AiP4tUjn4/A2b7NxHi4R3t6
        XpTyT9q9fePe4Nt/UBi/U8rEcOxKA/iO4PabkeGTVdhxqKfEW/NYEhzqHT1keNNM
        UK1UTMF/z45BVDY+Eh+bp5ChIEoMF4k3Px991jgf5NlFIBwQfmagFgmjAGus6NRM
        P2AgYDcHQdCoHz69PBlzSDGHg2N2Hmx06YUmYRFuc4GTDFs0ST3rAS9EtfZ30PtL
        9BFcw68l5qXyGrC75yWRQpSfYPSddza/8hzDqwIDAQABAoIBABtFtj7LwbQ87r94
        VQPZrDDbVR+0HTgGH0lwQTaFzJHDTLc2wOrQtue7nZOySRU8/dYcWKd3pBoO3p0T
        z+9m2qf7Zl8ZXMCB/3IyASlmckmUJON9LWuEBpZrucEHa741CMOXBW/hvr3OidBH
        EJ0s9d0r4aK8kGwL95pfplNaK3Dt0APJTB/QOIHahlKZW/dLcL22hQ+hDuTv2YzM
        a5f5Ny8zG84W7jGuFi8/FxBGuicXZ1+gMeEKuAv0iMAtrYzHUjdu57VB1AgUJ+5l
        I3I73szSChPuXEbIHPzxNV55LYDMmeLnpm9F2HYCMoBcslPMUSTfW0E25iM3WCa3
        z+IiMnkCgYEA2K9LysfCR/h9Z84NyKdN2SyedCTlBixLEKVIPVKGYJDtSZzT3LMU
        bOGPkS6/yCTa928ftxkLypZfTYsK5biqz4TYXjCm8WyjciarJZC5xlHSaKFdjBO8
        RewRTWSMtxSAf6UWnknpAtGz4OaJ98PysiBq5JqzGaTHxrbkx3IxKTkCgYEAthfN
        dzN0rr+6vD7sWoF0OGklkUslwp+ErCiOE+jZdhgFESFtf9AFk/nLYmhQabaLDuzZ
        sQ8jBvmAjidv4VGNvIlpWF/4fpSTtaGdTuAC/nhUZ7zql8i9wPbWn83q82ZcsFCu
        dtSdKMwNVpUVEGR7Mci/xWantaigqVzFXmm7iAMCgYAaLrxayV55cdY9Z9GUkFrA
        xjpzUE34O/vqC/65ojIokvqJLZEQFvd93JeLdHmqBoIK6fuMFVOubBMh/I4ZigHh
        x2yZnQlfHMB3N6LwjBdWlmZ1TCJQncXfMRI6Js82BB0uz1T3VXj5ZTt2DoVXUe8O
        hQpFi0fe7mFRaqIkU3ELSQKBgQCuoJEY2a3y0EhCs41zFmbgmmW+uvSReu1/NL1c
        dpfl2w8w6H/cbSCMUqgrzaIgX0FopNf4J24OCESzDzsKOG3W+2idqhvjOJWXQFBe
        DhKQ+9DmU5Qe0BK59X7Kbm390pLdO+K0bx3wvA+mkv5KZDKJAd53bwUy/25kPWXC
        L1/7BQKBgQCe2b8zfqPdug1OQAKSj9oBbjc9saE6TwcP9ta15WUAemNN0TLYNB6X
        oNbqK//kY/+d/ntqweHUQ13tRpjnr22uH+e04u6dAl6Z/QRfar/uD89gzrjoNcjV
        wVWi6KrT8cXII4NLApFRbfOJ9I1m62+LB4jkvqveqrdjsI9OaKqQqw==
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
    tls-cert-file /etc/redis-k8s/tls/1c86b249dd178904/cert.pem
    tls-key-file /etc/redis-k8s/tls/1c86b249dd178904/key.pem
    tls-ca-cert-file /etc/redis-k8s/tls/ca-e4f6b940bcc0d463.pem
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
    repl-timeout 20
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
      tls-key-file "/etc/redis-k8s/tls/1c86b249dd178904/key.pem"
      tls-replication yes
      tls-ca-cert-file "/etc/redis-k8s/tls/ca-e4f6b940bcc0d463.pem"
      tls-port 26379
      tls-cert-file "/etc/redis-k8s/tls/1c86b249dd178904/cert.pem"
      tls-auth-clients no
