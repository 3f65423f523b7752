# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The charm's TLS clients verify certificates by the defaults of OpenSSL, as Redis does."""

import ssl

EXCLUDED_FLAGS = (ssl.VERIFY_X509_STRICT, ssl.VERIFY_X509_PARTIAL_CHAIN)
"""The verification flags that Python's default context adds to those of OpenSSL.

The first rejects a CA without a key usage, as from a plain ``openssl req -x509`` or an older
MicroK8s. The second accepts an intermediate CA whose root is missing or has expired.
"""


def client_context() -> ssl.SSLContext:
    """Return a context that verifies the chain, the dates and the name, and trusts no CA yet."""
    return ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
