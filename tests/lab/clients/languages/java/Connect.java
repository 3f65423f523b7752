// Copyright 2026 The redis-k8s Authors
// See LICENSE file for licensing details.

import java.io.ByteArrayInputStream;
import java.net.URI;
import java.security.KeyStore;
import java.security.Security;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.Set;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.RedisSentinelClient;
import redis.clients.jedis.UnifiedJedis;

class Connect {
    // A restarted pod has a new address, but Java caches a lookup for 30 s, and a failed one for 10 s.
    static {
        Security.setProperty("networkaddress.cache.ttl", "1");
        Security.setProperty("networkaddress.cache.negative.ttl", "0");
    }

    static UnifiedJedis byName(URI url, String ca) throws Exception {
        String[] login = url.getUserInfo().split(":", 2);
        return RedisClient.builder()
                .hostAndPort(url.getHost(), url.getPort())
                .clientConfig(config(login[0], login[1], ca))
                .build();
    }

    static UnifiedJedis bySentinel(
            Set<HostAndPort> sentinels, String name, String user, String password, String ca)
            throws Exception {
        return RedisSentinelClient.builder()
                .sentinels(sentinels)
                .masterName(name)
                .clientConfig(config(user, password, ca))
                .sentinelClientConfig(config(user, password, ca))
                .build();
    }

    private static DefaultJedisClientConfig config(String user, String password, String ca)
            throws Exception {
        var config = DefaultJedisClientConfig.builder().timeoutMillis(1000).user(user).password(password);
        return ca == null ? config.build() : config.ssl(true).sslSocketFactory(trust(ca).getSocketFactory()).build();
    }

    private static SSLContext trust(String ca) throws Exception {
        var store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        var text = new ByteArrayInputStream(ca.getBytes());
        for (Certificate each : CertificateFactory.getInstance("X.509").generateCertificates(text)) {
            store.setCertificateEntry("ca-" + store.size(), each);
        }
        var managers = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        managers.init(store);
        var context = SSLContext.getInstance("TLS");
        context.init(null, managers.getTrustManagers(), null);
        return context;
    }
}
