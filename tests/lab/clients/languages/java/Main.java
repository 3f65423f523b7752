// Copyright 2026 The redis-k8s Authors
// See LICENSE file for licensing details.

import java.net.URI;
import java.util.Arrays;
import java.util.stream.Collectors;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.exceptions.JedisException;

/** Appends 1, 2, 3, ... to a list, and prints the outcome of each write. */
class Main {
    private static UnifiedJedis open() throws Exception {
        var url = URI.create(System.getenv("REDIS_URL"));
        String ca = System.getenv("REDIS_CA");
        if (System.getenv("WAY").equals("name")) {
            return Connect.byName(url, ca);
        }
        String[] login = url.getUserInfo().split(":", 2);
        var sentinels =
                Arrays.stream(System.getenv("SENTINELS").split(","))
                        .map(HostAndPort::from)
                        .collect(Collectors.toSet());
        return Connect.bySentinel(sentinels, System.getenv("SENTINEL_NAME"), login[0], login[1], ca);
    }

    private static double now() {
        return System.currentTimeMillis() / 1000.0;
    }

    public static void main(String[] args) throws Exception {
        var redis = open();
        for (int number = 1; ; number++) {
            double start = now();
            String error = "";
            try {
                redis.rpush(System.getenv("KEY"), String.valueOf(number));
            } catch (JedisException e) {
                error = e.toString().replace('\n', ' ');
            }
            System.out.println(number + "\t" + start + "\t" + now() + "\t" + error);
            Thread.sleep(10);
        }
    }
}
