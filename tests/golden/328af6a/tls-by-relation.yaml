config:
  enable-tls: true
databags:
  certificates:1:
    ca:
      certificates: '[{"ca": "-----BEGIN CERTIFICATE-----\nMIIDXDCCAkSgAwIBAgIUU1CzKTQ88GKrLpa1mqEADnSGFR0wDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDYzNWQ2NDNkLWY5\nZTktNGUzMy1hMWE1LTlhYmE5NjA0NWE5YzAgFw0yNjEyMjYxOTU5MDBaGA8yMTI2\nMTIwMjE5NTkwMFowRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDYz\nNWQ2NDNkLWY5ZTktNGUzMy1hMWE1LTlhYmE5NjA0NWE5YzCCASIwDQYJKoZIhvcN\nAQEBBQADggEPADCCAQoCggEBAPLW5ynTcpBb/eBY/IBuVZI623BnAuTE8tCd9VxB\nCCu0ZN3GKX4JHlg52gM3HkGwOpyJTB6gtzArF3hUeNdL2DCxDb0xinjPQ/Ntvvvo\nh5cJxZz3tp//t1a205HnGPOG8rPTjQTeYYcxikhWzgWDM1YwcPQM6dxfRxVze1jA\nEsvu/eTq5uZW/ihoang4hoYHQCVG52xsChEUkFNsdjVFsNbeCQHImNP4rSJ3etzD\nl/XVuUg3v+RRjxchbDzSTnSGlrsZMr1+sF3D5ZTcUdXF/DFNSQ4B7PP/Ocpm8kWY\npmz16Yh9B0bQ8BBUErNM8kXefYfcSTNbqEoT8E2vGaE5fL0CAwEAAaNCMEAwHQYD\nVR0OBBYEFJN4gV0XA1vSEYo9Blsp4dSEWnagMA8GA1UdEwEB/wQFMAMBAf8wDgYD\nVR0PAQH/BAQDAgKkMA0GCSqGSIb3DQEBCwUAA4IBAQCKNLVce/USyV1QLDcX65no\n1lgsrWqr9Qg9jrpCDLpJjW9mxLnUKC1fWDI06UkG6z1V6FjtT/aAKNXyxDCm20Io\nOD+v3sK2+dQnZq3m3yy09tx3aHdYMac2fnKZqgtygZH0BbQ8QUZ9foL/76foW2sg\nVt7D+929ZUWGc3rhocf1Eai0nMmrU2FFnG3TL+Ze5uoxaKRbvkIcqgfDuQHdwlMp\nZSpDj48Xh/geXk8gldHbnLmheXk5k8uyiv0aBEG9TB4KM8yhy+ki2owtFZRsMlbT\n1kiGEOWGTrFcBNFrGSB3YEt7XME9ETJ8DjHanGtTxaq7t687cYgcSvIo6HdjlqNb\n-----END CERTIFICATE-----", "certificate_signing_request": "-----BEGIN CERTIFICATE REQUEST-----\nMIIBqzCCAVACAQAwRTEUMBIGA1UEAwwLcmVkaXMtazhzLTAxLTArBgNVBC0MJDJk\nNjAzMjFjLThjYTAtNDBmNS04ZjRkLWYwZTgxN2NiN2M1YjBZMBMGByqGSM49AgEG\nCCqGSM49AwEHA0IABKzU1CJphuG3a8YUdoQDvg05zJH2fZ/ltK5f3kQJZwlDO2gq\nOGmifo1ToNtAWh0jlW/V7LvmdbZJ8PBvByDJQKuggagwgaUGCSqGSIb3DQEJDjGB\nlzCBlDCBkQYDVR0RBIGJMIGGgipyZWRpcy1rOHMtZW5kcG9pbnRzLmRlbW8uc3Zj\nLmNsdXN0ZXIubG9jYWyCIHJlZGlzLWs4cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2Fs\ngjZyZWRpcy1rOHMtMC5yZWRpcy1rOHMtZW5kcG9pbnRzLmRlbW8uc3ZjLmNsdXN0\nZXIubG9jYWwwCgYIKoZIzj0EAwIDSQAwRgIhAJUJGaRF5IHDGqDJJjrHnwczuvee\nkiHyrY3SbUOpxAX8AiEAjjQAHRwsDOIr8H7ZXwtBS+qGrEpOSuM4zBYsI1W+K40=\n-----END CERTIFICATE REQUEST-----", "certificate": "-----BEGIN CERTIFICATE-----\nMIIDRTCCAi2gAwIBAgIUGFTquEpovHdS12FDkft6WOECz58wDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDYzNWQ2NDNkLWY5\nZTktNGUzMy1hMWE1LTlhYmE5NjA0NWE5YzAgFw0yNjEyMjYxOTU5MDNaGA8yMTI2\nMTIwMjE5NTkwM1owRTEUMBIGA1UEAwwLcmVkaXMtazhzLTAxLTArBgNVBC0MJDJk\nNjAzMjFjLThjYTAtNDBmNS04ZjRkLWYwZTgxN2NiN2M1YjBZMBMGByqGSM49AgEG\nCCqGSM49AwEHA0IABKzU1CJphuG3a8YUdoQDvg05zJH2fZ/ltK5f3kQJZwlDO2gq\nOGmifo1ToNtAWh0jlW/V7LvmdbZJ8PBvByDJQKujgfUwgfIwHwYDVR0jBBgwFoAU\nk3iBXRcDW9IRij0GWynh1IRadqAwHQYDVR0OBBYEFKXifz76ku+Xzua3Lw6cBOFq\ngrrIMAwGA1UdEwEB/wQCMAAwgZEGA1UdEQSBiTCBhoIqcmVkaXMtazhzLWVuZHBv\naW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsgiByZWRpcy1rOHMuZGVtby5zdmMu\nY2x1c3Rlci5sb2NhbII2cmVkaXMtazhzLTAucmVkaXMtazhzLWVuZHBvaW50cy5k\nZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMA4GA1UdDwEB/wQEAwIHgDANBgkqhkiG9w0B\nAQsFAAOCAQEAALs6AG8T9lDEuDnI6Vs9xUDnRhIPdmpF0Tt/asny1V2yyrwMoxYE\n5mANBFha4/6t/YklTE1VaWJJQh0d3Nk71vWXkCFv2AGX4H5fgGjugxAA5RceHDU/\nLgqVnZGBcgj4VawmknR9risjX5U5s6GsopPxzp7dalyLRlOO0qimd0+Q2KrsQJB0\n4hl8DxDNlivgHOc/5nM5OCl2u81IoK+ECqyb4ZZqALIwEw+LIaof/g/zl8Tkgxf/\nuAfHPrZ1Vy3ZP3Lbocn0B+FZ0Z4IEc1MRyiruiytFULqg811S6xwc0/CAg0JYT8j\nmSjgso+DNSzwaY3GbJYPnHSI8LBAtP51NQ==\n-----END CERTIFICATE-----", "chain": ["-----BEGIN CERTIFICATE-----\nMIIDRTCCAi2gAwIBAgIUGFTquEpovHdS12FDkft6WOECz58wDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDYzNWQ2NDNkLWY5\nZTktNGUzMy1hMWE1LTlhYmE5NjA0NWE5YzAgFw0yNjEyMjYxOTU5MDNaGA8yMTI2\nMTIwMjE5NTkwM1owRTEUMBIGA1UEAwwLcmVkaXMtazhzLTAxLTArBgNVBC0MJDJk\nNjAzMjFjLThjYTAtNDBmNS04ZjRkLWYwZTgxN2NiN2M1YjBZMBMGByqGSM49AgEG\nCCqGSM49AwEHA0IABKzU1CJphuG3a8YUdoQDvg05zJH2fZ/ltK5f3kQJZwlDO2gq\nOGmifo1ToNtAWh0jlW/V7LvmdbZJ8PBvByDJQKujgfUwgfIwHwYDVR0jBBgwFoAU\nk3iBXRcDW9IRij0GWynh1IRadqAwHQYDVR0OBBYEFKXifz76ku+Xzua3Lw6cBOFq\ngrrIMAwGA1UdEwEB/wQCMAAwgZEGA1UdEQSBiTCBhoIqcmVkaXMtazhzLWVuZHBv\naW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsgiByZWRpcy1rOHMuZGVtby5zdmMu\nY2x1c3Rlci5sb2NhbII2cmVkaXMtazhzLTAucmVkaXMtazhzLWVuZHBvaW50cy5k\nZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMA4GA1UdDwEB/wQEAwIHgDANBgkqhkiG9w0B\nAQsFAAOCAQEAALs6AG8T9lDEuDnI6Vs9xUDnRhIPdmpF0Tt/asny1V2yyrwMoxYE\n5mANBFha4/6t/YklTE1VaWJJQh0d3Nk71vWXkCFv2AGX4H5fgGjugxAA5RceHDU/\nLgqVnZGBcgj4VawmknR9risjX5U5s6GsopPxzp7dalyLRlOO0qimd0+Q2KrsQJB0\n4hl8DxDNlivgHOc/5nM5OCl2u81IoK+ECqyb4ZZqALIwEw+LIaof/g/zl8Tkgxf/\nuAfHPrZ1Vy3ZP3Lbocn0B+FZ0Z4IEc1MRyiruiytFULqg811S6xwc0/CAg0JYT8j\nmSjgso+DNSzwaY3GbJYPnHSI8LBAtP51NQ==\n-----END CERTIFICATE-----", "-----BEGIN CERTIFICATE-----\nMIIDXDCCAkSgAwIBAgIUU1CzKTQ88GKrLpa1mqEADnSGFR0wDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDYzNWQ2NDNkLWY5\nZTktNGUzMy1hMWE1LTlhYmE5NjA0NWE5YzAgFw0yNjEyMjYxOTU5MDBaGA8yMTI2\nMTIwMjE5NTkwMFowRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDYz\nNWQ2NDNkLWY5ZTktNGUzMy1hMWE1LTlhYmE5NjA0NWE5YzCCASIwDQYJKoZIhvcN\nAQEBBQADggEPADCCAQoCggEBAPLW5ynTcpBb/eBY/IBuVZI623BnAuTE8tCd9VxB\nCCu0ZN3GKX4JHlg52gM3HkGwOpyJTB6gtzArF3hUeNdL2DCxDb0xinjPQ/Ntvvvo\nh5cJxZz3tp//t1a205HnGPOG8rPTjQTeYYcxikhWzgWDM1YwcPQM6dxfRxVze1jA\nEsvu/eTq5uZW/ihoang4hoYHQCVG52xsChEUkFNsdjVFsNbeCQHImNP4rSJ3etzD\nl/XVuUg3v+RRjxchbDzSTnSGlrsZMr1+sF3D5ZTcUdXF/DFNSQ4B7PP/Ocpm8kWY\npmz16Yh9B0bQ8BBUErNM8kXefYfcSTNbqEoT8E2vGaE5fL0CAwEAAaNCMEAwHQYD\nVR0OBBYEFJN4gV0XA1vSEYo9Blsp4dSEWnagMA8GA1UdEwEB/wQFMAMBAf8wDgYD\nVR0PAQH/BAQDAgKkMA0GCSqGSIb3DQEBCwUAA4IBAQCKNLVce/USyV1QLDcX65no\n1lgsrWqr9Qg9jrpCDLpJjW9mxLnUKC1fWDI06UkG6z1V6FjtT/aAKNXyxDCm20Io\nOD+v3sK2+dQnZq3m3yy09tx3aHdYMac2fnKZqgtygZH0BbQ8QUZ9foL/76foW2sg\nVt7D+929ZUWGc3rhocf1Eai0nMmrU2FFnG3TL+Ze5uoxaKRbvkIcqgfDuQHdwlMp\nZSpDj48Xh/geXk8gldHbnLmheXk5k8uyiv0aBEG9TB4KM8yhy+ki2owtFZRsMlbT\n1kiGEOWGTrFcBNFrGSB3YEt7XME9ETJ8DjHanGtTxaq7t687cYgcSvIo6HdjlqNb\n-----END CERTIFICATE-----"]}]'
    ca/0: {}
    redis-k8s: {}
    redis-k8s/0:
      certificate_signing_requests: '[{"certificate_signing_request": "-----BEGIN CERTIFICATE REQUEST-----\nMIIBqzCCAVACAQAwRTEUMBIGA1UEAwwLcmVkaXMtazhzLTAxLTArBgNVBC0MJDJk\nNjAzMjFjLThjYTAtNDBmNS04ZjRkLWYwZTgxN2NiN2M1YjBZMBMGByqGSM49AgEG\nCCqGSM49AwEHA0IABKzU1CJphuG3a8YUdoQDvg05zJH2fZ/ltK5f3kQJZwlDO2gq\nOGmifo1ToNtAWh0jlW/V7LvmdbZJ8PBvByDJQKuggagwgaUGCSqGSIb3DQEJDjGB\nlzCBlDCBkQYDVR0RBIGJMIGGgipyZWRpcy1rOHMtZW5kcG9pbnRzLmRlbW8uc3Zj\nLmNsdXN0ZXIubG9jYWyCIHJlZGlzLWs4cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2Fs\ngjZyZWRpcy1rOHMtMC5yZWRpcy1rOHMtZW5kcG9pbnRzLmRlbW8uc3ZjLmNsdXN0\nZXIubG9jYWwwCgYIKoZIzj0EAwIDSQAwRgIhAJUJGaRF5IHDGqDJJjrHnwczuvee\nkiHyrY3SbUOpxAX8AiEAjjQAHRwsDOIr8H7ZXwtBS+qGrEpOSuM4zBYsI1W+K40=\n-----END CERTIFICATE REQUEST-----", "ca": false}]'
  redis-peers:0:
    redis-k8s:
      charm: 3751c77d718b
      initialised: 'true'
      leader-host: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      one-name: redis-k8s.demo.svc.cluster.local
      options: '{"applications-without-password": "", "backup-retention": "", "backup-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "databases": "16", "down-after": "2000", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "notify-keyspace-events": "", "persistence": "fast", "primary-name": "", "slowlog-log-slower-than": "10000", "tcp-keepalive": "300", "timeout": "0"}'
      units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    redis-k8s/0:
      tls: '{"authorities": ["-----BEGIN CERTIFICATE-----\nMIIDXDCCAkSgAwIBAgIUU1CzKTQ88GKrLpa1mqEADnSGFR0wDQYJKoZIhvcNAQEL\nBQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDYzNWQ2NDNkLWY5\nZTktNGUzMy1hMWE1LTlhYmE5NjA0NWE5YzAgFw0yNjEyMjYxOTU5MDBaGA8yMTI2\nMTIwMjE5NTkwMFowRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDYz\nNWQ2NDNkLWY5ZTktNGUzMy1hMWE1LTlhYmE5NjA0NWE5YzCCASIwDQYJKoZIhvcN\nAQEBBQADggEPADCCAQoCggEBAPLW5ynTcpBb/eBY/IBuVZI623BnAuTE8tCd9VxB\nCCu0ZN3GKX4JHlg52gM3HkGwOpyJTB6gtzArF3hUeNdL2DCxDb0xinjPQ/Ntvvvo\nh5cJxZz3tp//t1a205HnGPOG8rPTjQTeYYcxikhWzgWDM1YwcPQM6dxfRxVze1jA\nEsvu/eTq5uZW/ihoang4hoYHQCVG52xsChEUkFNsdjVFsNbeCQHImNP4rSJ3etzD\nl/XVuUg3v+RRjxchbDzSTnSGlrsZMr1+sF3D5ZTcUdXF/DFNSQ4B7PP/Ocpm8kWY\npmz16Yh9B0bQ8BBUErNM8kXefYfcSTNbqEoT8E2vGaE5fL0CAwEAAaNCMEAwHQYD\nVR0OBBYEFJN4gV0XA1vSEYo9Blsp4dSEWnagMA8GA1UdEwEB/wQFMAMBAf8wDgYD\nVR0PAQH/BAQDAgKkMA0GCSqGSIb3DQEBCwUAA4IBAQCKNLVce/USyV1QLDcX65no\n1lgsrWqr9Qg9jrpCDLpJjW9mxLnUKC1fWDI06UkG6z1V6FjtT/aAKNXyxDCm20Io\nOD+v3sK2+dQnZq3m3yy09tx3aHdYMac2fnKZqgtygZH0BbQ8QUZ9foL/76foW2sg\nVt7D+929ZUWGc3rhocf1Eai0nMmrU2FFnG3TL+Ze5uoxaKRbvkIcqgfDuQHdwlMp\nZSpDj48Xh/geXk8gldHbnLmheXk5k8uyiv0aBEG9TB4KM8yhy+ki2owtFZRsMlbT\n1kiGEOWGTrFcBNFrGSB3YEt7XME9ETJ8DjHanGtTxaq7t687cYgcSvIo6HdjlqNb\n-----END CERTIFICATE-----\n"], "connections": "tls", "expires": 4951915143.0, "redis": "c8a415cbc8c17335/79ac0a53b7407c45", "restart": false, "sentinel": "c8a415cbc8c17335/79ac0a53b7407c45", "trusts": ["79ac0a53b7407c45"], "wants": "tls"}'
resources: {}
secrets:
  secret:secret00000000000001:
    content:
      certificate: |-
        -----BEGIN CERTIFICATE-----
        MIIDRTCCAi2gAwIBAgIUGFTquEpovHdS12FDkft6WOECz58wDQYJKoZIhvcNAQEL
        BQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDYzNWQ2NDNkLWY5
        ZTktNGUzMy1hMWE1LTlhYmE5NjA0NWE5YzAgFw0yNjEyMjYxOTU5MDNaGA8yMTI2
        MTIwMjE5NTkwM1owRTEUMBIGA1UEAwwLcmVkaXMtazhzLTAxLTArBgNVBC0MJDJk
        NjAzMjFjLThjYTAtNDBmNS04ZjRkLWYwZTgxN2NiN2M1YjBZMBMGByqGSM49AgEG
        CCqGSM49AwEHA0IABKzU1CJphuG3a8YUdoQDvg05zJH2fZ/ltK5f3kQJZwlDO2gq
        OGmifo1ToNtAWh0jlW/V7LvmdbZJ8PBvByDJQKujgfUwgfIwHwYDVR0jBBgwFoAU
        k3iBXRcDW9IRij0GWynh1IRadqAwHQYDVR0OBBYEFKXifz76ku+Xzua3Lw6cBOFq
        grrIMAwGA1UdEwEB/wQCMAAwgZEGA1UdEQSBiTCBhoIqcmVkaXMtazhzLWVuZHBv
        aW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsgiByZWRpcy1rOHMuZGVtby5zdmMu
        Y2x1c3Rlci5sb2NhbII2cmVkaXMtazhzLTAucmVkaXMtazhzLWVuZHBvaW50cy5k
        ZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMA4GA1UdDwEB/wQEAwIHgDANBgkqhkiG9w0B
        AQsFAAOCAQEAALs6AG8T9lDEuDnI6Vs9xUDnRhIPdmpF0Tt/asny1V2yyrwMoxYE
        5mANBFha4/6t/YklTE1VaWJJQh0d3Nk71vWXkCFv2AGX4H5fgGjugxAA5RceHDU/
        LgqVnZGBcgj4VawmknR9risjX5U5s6GsopPxzp7dalyLRlOO0qimd0+Q2KrsQJB0
        4hl8DxDNlivgHOc/5nM5OCl2u81IoK+ECqyb4ZZqALIwEw+LIaof/g/zl8Tkgxf/
        uAfHPrZ1Vy3ZP3Lbocn0B+FZ0Z4IEc1MRyiruiytFULqg811S6xwc0/CAg0JYT8j
        mSjgso+DNSzwaY3GbJYPnHSI8LBAtP51NQ==
        -----END CERTIFICATE-----
      csr: |-
        -----BEGIN CERTIFICATE REQUEST-----
        MIIBqzCCAVACAQAwRTEUMBIGA1UEAwwLcmVkaXMtazhzLTAxLTArBgNVBC0MJDJk
        NjAzMjFjLThjYTAtNDBmNS04ZjRkLWYwZTgxN2NiN2M1YjBZMBMGByqGSM49AgEG
        CCqGSM49AwEHA0IABKzU1CJphuG3a8YUdoQDvg05zJH2fZ/ltK5f3kQJZwlDO2gq
        OGmifo1ToNtAWh0jlW/V7LvmdbZJ8PBvByDJQKuggagwgaUGCSqGSIb3DQEJDjGB
        lzCBlDCBkQYDVR0RBIGJMIGGgipyZWRpcy1rOHMtZW5kcG9pbnRzLmRlbW8uc3Zj
        LmNsdXN0ZXIubG9jYWyCIHJlZGlzLWs4cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2Fs
        gjZyZWRpcy1rOHMtMC5yZWRpcy1rOHMtZW5kcG9pbnRzLmRlbW8uc3ZjLmNsdXN0
        ZXIubG9jYWwwCgYIKoZIzj0EAwIDSQAwRgIhAJUJGaRF5IHDGqDJJjrHnwczuvee
        kiHyrY3SbUOpxAX8AiEAjjQAHRwsDOIr8H7ZXwtBS+qGrEpOSuM4zBYsI1W+K40=
        -----END CERTIFICATE REQUEST-----
    grants: {}
    label: afd8c2bccf834997afce12c2706d2ede-certificate-0-certificates-2ef9667bc47893cdb810d3c3f75f01ec200ff3c38d57d39e41a35195d884491a
    owner: redis-k8s/0
  secret:secret00000000000002:
    content:
      private-key: |-
        -----BEGIN EC PRIVATE KEY-----
        MHcCAQEEIIDuo5FBSTiRM9/5ZH5WGfvJDXpRJj7k4HQJiuYraxKcoAoGCCqGSM49
        AwEHoUQDQgAErNTUImmG4bdrxhR2hAO+DTnMkfZ9n+W0rl/eRAlnCUM7aCo4aaJ+
        jVOg20BaHSOVb9Xsu+Z1tknw8G8HIMlAqw==
        -----END EC PRIVATE KEY-----
    grants: {}
    label: afd8c2bccf834997afce12c2706d2ede-private-key-0-certificates
    owner: redis-k8s/0
  secret:secret00000000000003:
    content:
      ca-cert-file: |
        -----BEGIN CERTIFICATE-----
        MIIDXDCCAkSgAwIBAgIUU1CzKTQ88GKrLpa1mqEADnSGFR0wDQYJKoZIhvcNAQEL
        BQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDYzNWQ2NDNkLWY5
        ZTktNGUzMy1hMWE1LTlhYmE5NjA0NWE5YzAgFw0yNjEyMjYxOTU5MDBaGA8yMTI2
        MTIwMjE5NTkwMFowRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDYz
        NWQ2NDNkLWY5ZTktNGUzMy1hMWE1LTlhYmE5NjA0NWE5YzCCASIwDQYJKoZIhvcN
        AQEBBQADggEPADCCAQoCggEBAPLW5ynTcpBb/eBY/IBuVZI623BnAuTE8tCd9VxB
        CCu0ZN3GKX4JHlg52gM3HkGwOpyJTB6gtzArF3hUeNdL2DCxDb0xinjPQ/Ntvvvo
        h5cJxZz3tp//t1a205HnGPOG8rPTjQTeYYcxikhWzgWDM1YwcPQM6dxfRxVze1jA
        Esvu/eTq5uZW/ihoang4hoYHQCVG52xsChEUkFNsdjVFsNbeCQHImNP4rSJ3etzD
        l/XVuUg3v+RRjxchbDzSTnSGlrsZMr1+sF3D5ZTcUdXF/DFNSQ4B7PP/Ocpm8kWY
        pmz16Yh9B0bQ8BBUErNM8kXefYfcSTNbqEoT8E2vGaE5fL0CAwEAAaNCMEAwHQYD
        VR0OBBYEFJN4gV0XA1vSEYo9Blsp4dSEWnagMA8GA1UdEwEB/wQFMAMBAf8wDgYD
        VR0PAQH/BAQDAgKkMA0GCSqGSIb3DQEBCwUAA4IBAQCKNLVce/USyV1QLDcX65no
        1lgsrWqr9Qg9jrpCDLpJjW9mxLnUKC1fWDI06UkG6z1V6FjtT/aAKNXyxDCm20Io
        OD+v3sK2+dQnZq3m3yy09tx3aHdYMac2fnKZqgtygZH0BbQ8QUZ9foL/76foW2sg
        Vt7D+929ZUWGc3rhocf1Eai0nMmrU2FFnG3TL+Ze5uoxaKRbvkIcqgfDuQHdwlMp
        ZSpDj48Xh/geXk8gldHbnLmheXk5k8uyiv0aBEG9TB4KM8yhy+ki2owtFZRsMlbT
        1kiGEOWGTrFcBNFrGSB3YEt7XME9ETJ8DjHanGtTxaq7t687cYgcSvIo6HdjlqNb
        -----END CERTIFICATE-----
      cert-file: |
        -----BEGIN CERTIFICATE-----
        MIIDRTCCAi2gAwIBAgIUGFTquEpovHdS12FDkft6WOECz58wDQYJKoZIhvcNAQEL
        BQAwRTEUMBIGA1UEAwwLYXV0aG9yaXR5LTExLTArBgNVBC0MJDYzNWQ2NDNkLWY5
        ZTktNGUzMy1hMWE1LTlhYmE5NjA0NWE5YzAgFw0yNjEyMjYxOTU5MDNaGA8yMTI2
        MTIwMjE5NTkwM1owRTEUMBIGA1UEAwwLcmVkaXMtazhzLTAxLTArBgNVBC0MJDJk
        NjAzMjFjLThjYTAtNDBmNS04ZjRkLWYwZTgxN2NiN2M1YjBZMBMGByqGSM49AgEG
        CCqGSM49AwEHA0IABKzU1CJphuG3a8YUdoQDvg05zJH2fZ/ltK5f3kQJZwlDO2gq
        OGmifo1ToNtAWh0jlW/V7LvmdbZJ8PBvByDJQKujgfUwgfIwHwYDVR0jBBgwFoAU
        k3iBXRcDW9IRij0GWynh1IRadqAwHQYDVR0OBBYEFKXifz76ku+Xzua3Lw6cBOFq
        grrIMAwGA1UdEwEB/wQCMAAwgZEGA1UdEQSBiTCBhoIqcmVkaXMtazhzLWVuZHBv
        aW50cy5kZW1vLnN2Yy5jbHVzdGVyLmxvY2FsgiByZWRpcy1rOHMuZGVtby5zdmMu
        Y2x1c3Rlci5sb2NhbII2cmVkaXMtazhzLTAucmVkaXMtazhzLWVuZHBvaW50cy5k
        ZW1vLnN2Yy5jbHVzdGVyLmxvY2FsMA4GA1UdDwEB/wQEAwIHgDANBgkqhkiG9w0B
        AQsFAAOCAQEAALs6AG8T9lDEuDnI6Vs9xUDnRhIPdmpF0Tt/asny1V2yyrwMoxYE
        5mANBFha4/6t/YklTE1VaWJJQh0d3Nk71vWXkCFv2AGX4H5fgGjugxAA5RceHDU/
        LgqVnZGBcgj4VawmknR9risjX5U5s6GsopPxzp7dalyLRlOO0qimd0+Q2KrsQJB0
        4hl8DxDNlivgHOc/5nM5OCl2u81IoK+ECqyb4ZZqALIwEw+LIaof/g/zl8Tkgxf/
        uAfHPrZ1Vy3ZP3Lbocn0B+FZ0Z4IEc1MRyiruiytFULqg811S6xwc0/CAg0JYT8j
        mSjgso+DNSzwaY3GbJYPnHSI8LBAtP51NQ==
        -----END CERTIFICATE-----
      key-file: |
        -----BEGIN EC PRIVATE KEY-----
        MHcCAQEEIIDuo5FBSTiRM9/5ZH5WGfvJDXpRJj7k4HQJiuYraxKcoAoGCCqGSM49
        AwEHoUQDQgAErNTUImmG4bdrxhR2hAO+DTnMkfZ9n+W0rl/eRAlnCUM7aCo4aaJ+
        jVOg20BaHSOVb9Xsu+Z1tknw8G8HIMlAqw==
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
    tls-cert-file /etc/redis-k8s/tls/c8a415cbc8c17335/cert.pem
    tls-key-file /etc/redis-k8s/tls/c8a415cbc8c17335/key.pem
    tls-ca-cert-file /etc/redis-k8s/tls/ca-79ac0a53b7407c45.pem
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
      tls-port 26379
      tls-key-file "/etc/redis-k8s/tls/c8a415cbc8c17335/key.pem"
      tls-auth-clients no
      tls-cert-file "/etc/redis-k8s/tls/c8a415cbc8c17335/cert.pem"
      latency-tracking-info-percentiles 50 99 99.9
      tls-ca-cert-file "/etc/redis-k8s/tls/ca-79ac0a53b7407c45.pem"
      tls-replication yes
