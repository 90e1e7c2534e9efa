package holdfast.logins;

import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnection;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.scheduling.concurrent.CustomizableThreadFactory;

/**
 * The application's own connection. Only an application with Spring Data Redis loads this class.
 *
 * @param threads send the commands, because a factory has no timeout for a single caller, and can block for a minute
 */
record FactoryLink(RedisConnectionFactory factory, Duration timeout, ExecutorService threads)
    implements RedisServer.Link {
  /** Returns null unless the application has a connection that can send any command. Redisson's cannot. */
  static RedisServer.@Nullable Link in(BeanFactory beans) {
    var factories = beans.getBeanProvider(RedisConnectionFactory.class);
    if (factories.stream().findAny().isEmpty()) return null;
    var factory = factories.getIfUnique(() -> {
      throw new LoginsException("set holdfast.logins.url, because there is no single RedisConnectionFactory.");
    });
    var type = AopProxyUtils.ultimateTargetClass(factory);
    var capable = Stream.of(LettuceConnectionFactory.class, JedisConnectionFactory.class);
    return capable.anyMatch(one -> one.isAssignableFrom(type)) ? of(factory, RedisServer.TIMEOUT) : null;
  }

  static RedisServer.Link of(RedisConnectionFactory factory, Duration timeout) {
    var threads = new CustomizableThreadFactory("holdfast-logins-");
    threads.setDaemon(true);
    return new FactoryLink(factory, timeout, Executors.newCachedThreadPool(threads));
  }

  @Override
  public @Nullable Object execute(String command, byte[][] arguments)
      throws ExecutionException, InterruptedException, TimeoutException {
    var reply = threads.submit(() -> send(command, arguments));
    try {
      return reply.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } finally {
      reply.cancel(true);
    }
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }

  private @Nullable Object send(String command, byte[][] arguments) throws ExecutionException, InterruptedException {
    try (var connection = factory.getConnection()) {
      if (RedisServer.HAS_LETTUCE && connection instanceof LettuceConnection lettuce) {
        return LettuceLink.sendOver(lettuce.getNativeConnection(), command, arguments);
      }
      RedisServer.requireAwaited();
      return connection.execute(command, arguments);
    }
  }
}
