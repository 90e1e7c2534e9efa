package holdfast.logins;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.ApplicationContext;
import org.springframework.util.ClassUtils;

/** Sends commands over a connection, and names the remedy when one fails. */
record RedisServer(Link link) implements Server {
  /** An application on Jedis can exclude Lettuce. */
  static final boolean HAS_LETTUCE = has("io.lettuce.core.RedisClient");
  /** Outlasts the proxy's timeout. */
  static final Duration TIMEOUT = Duration.ofSeconds(10);

  private static final boolean HAS_DATA_REDIS = has("org.springframework.data.redis.connection.RedisConnectionFactory");
  private static final Pattern ERROR_REPLY = Pattern.compile("[A-Z]{3,} .*");
  /** By name, because an application may lack either library. */
  private static final Set<String> NETWORK_ERRORS = Set.of(
      "io.lettuce.core.RedisCommandTimeoutException",
      "io.lettuce.core.RedisConnectionException",
      "redis.clients.jedis.exceptions.JedisConnectionException");

  /** A connection, which throws its library's own exceptions. */
  interface Link {
    @Nullable Object execute(String command, byte[][] arguments)
        throws ExecutionException, InterruptedException, TimeoutException;

    default void close() {}
  }

  static Server at(String url) {
    if (!HAS_LETTUCE) throw new LoginsException("holdfast.logins.url needs the dependency io.lettuce:lettuce-core.");
    return new RedisServer(LettuceLink.at(url));
  }

  /** Uses the application's connection, or else its settings for one. */
  static Server of(ApplicationContext context) {
    var shared = HAS_DATA_REDIS ? FactoryLink.in(context) : null;
    if (shared != null) return new RedisServer(shared);
    if (!HAS_LETTUCE) throw new LoginsException("add the dependency io.lettuce:lettuce-core.");
    var settings = RedisSettings.in(context.getEnvironment());
    return new RedisServer(LettuceLink.configuredBy(settings, context.getBeanProvider(SslBundles.class)));
  }

  @Override
  public @Nullable Object send(String command, String... words) {
    try {
      return link.execute(command, Stream.of(words).map(word -> word.getBytes(UTF_8)).toArray(byte[][]::new));
    } catch (InterruptedException interruption) {
      Thread.currentThread().interrupt();
      throw explain(interruption);
    } catch (RuntimeException | ExecutionException | TimeoutException failure) {
      // The failure is not attached, because it can quote a key or the token.
      throw explain(failure);
    }
  }

  @Override
  public void close() {
    link.close();
  }

  /** A command whose caller has given up while it waited for a connection must not be sent. */
  static void requireAwaited() throws InterruptedException {
    if (Thread.interrupted()) throw new InterruptedException();
  }

  private static boolean has(String name) {
    return ClassUtils.isPresent(name, RedisServer.class.getClassLoader());
  }

  private static RuntimeException explain(Throwable failure) {
    var message = "";
    boolean isOfNetwork = false;
    boolean isOfTls = false;
    for (var cause = failure; cause != null; cause = cause.getCause()) {
      message = cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage();
      isOfTls |= cause instanceof SSLException;
      isOfNetwork |= cause instanceof IOException || cause instanceof TimeoutException
          || NETWORK_ERRORS.contains(cause.getClass().getName());
      if (message.startsWith("NOLOGIN")) return new NoLogin();
      if (message.contains("unknown command") || message.startsWith("ERR syntax error")) {
        return new LoginsException(
            "the server lacks a command. Upgrade the proxies first, or correct an address that leads to Redis.");
      }
      if (message.contains("WRONGPASS") || message.contains("NOAUTH")) {
        return new LoginsException(
            "the token was refused. Use one from `holdfast token create NAME --role app` as the password.");
      }
      if (message.contains("NOPERM")) {
        return new LoginsException(
            "the token may not do this. It needs the role app, and a scope that includes the prefix.");
      }
    }
    if (ERROR_REPLY.matcher(message).matches()) return new LoginsException("the server replied " + message);
    if (isOfTls) return new LoginsException("TLS failed (" + message + "). Check the certificates and the port.");
    if (!isOfNetwork) return new LoginsException("the Redis client failed (" + message + "). Check its settings.");
    return new LoginsException(
        "cannot reach the server (" + message + "). Check its address, and that the proxy is running.");
  }
}
