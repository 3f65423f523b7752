// Copyright 2026 The redis-k8s Authors
// See LICENSE file for licensing details.

import io.lettuce.core.SocketOptions;
import java.time.Duration;
import java.util.Scanner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.LettuceClientOptionsBuilderCustomizer;
import org.springframework.context.annotation.Bean;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.listener.ChannelTopic;
import org.springframework.data.redis.listener.RedisMessageListenerContainer;

/** Publishes and subscribes with Spring Data Redis. For the input and output see helpers/frameworks.py. */
@ImportAutoConfiguration(DataRedisAutoConfiguration.class)
class Main {
    private static final String CHANNEL = System.getenv("CHANNEL");

    /** Needs netty-transport-native-epoll: see pom.xml. */
    @Bean
    @ConditionalOnProperty("DEAD_NODE_SETTINGS")
    LettuceClientOptionsBuilderCustomizer detectDeadNodes() {
        var limit = Duration.ofSeconds(5);
        // Ends a connection on which a command is not acknowledged.
        var timeout = SocketOptions.TcpUserTimeoutOptions.builder().enable().tcpUserTimeout(limit);
        // Ends an idle connection, such as that of a subscriber.
        var keepAlive = SocketOptions.KeepAliveOptions.builder().enable().idle(limit).interval(limit);
        var socket = SocketOptions.builder().tcpUserTimeout(timeout.build()).keepAlive(keepAlive.build());
        return options -> options.socketOptions(socket.build());
    }

    @Bean
    RedisMessageListenerContainer subscriber(RedisConnectionFactory connections) {
        var container = new RedisMessageListenerContainer();
        container.setConnectionFactory(connections);
        container.addMessageListener(
                (message, pattern) -> System.out.println("received " + message), new ChannelTopic(CHANNEL));
        return container;
    }

    public static void main(String[] args) {
        System.setProperty("spring.data.redis.url", System.getenv("REDIS_URL"));
        var redis = SpringApplication.run(Main.class).getBean(StringRedisTemplate.class);
        for (var lines = new Scanner(System.in); lines.hasNextLine(); ) {
            String number = lines.nextLine();
            try {
                redis.convertAndSend(CHANNEL, number);
                System.out.println("sent " + number);
            } catch (DataAccessException error) {
                System.out.println("failed " + number + " " + error.getMostSpecificCause());
            }
        }
    }
}
