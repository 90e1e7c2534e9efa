package holdfast.logins;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SslOptions;
import io.lettuce.core.SslVerifyMode;
import io.lettuce.core.TimeoutOptions;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.output.ByteArrayOutput;
import io.lettuce.core.output.CommandOutput;
import io.lettuce.core.output.IntegerOutput;
import io.lettuce.core.output.NestedMultiOutput;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.Delay;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.core.env.Environment;
import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration.LettuceClientConfigurationBuilder;
import org.springframework.data.redis.connection.lettuce.LettuceConnection;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/** Sends commands through Spring Data Redis, and names the remedy when one fails. */
final class RedisServer implements Server {
  private static final boolean HAS_LETTUCE =
      ClassUtils.isPresent("io.lettuce.core.RedisClient", RedisServer.class.getClassLoader());
  private static final Pattern ERROR_REPLY = Pattern.compile("[A-Z]{3,} .*");
  /** Outlasts the proxy's timeout. */
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final RedisConnectionFactory factory;
  private final Runnable closing;

  private RedisServer(RedisConnectionFactory factory, Runnable closing) {
    this.factory = factory;
    this.closing = closing;
  }

  static Server through(RedisConnectionFactory factory) {
    return new RedisServer(factory, () -> {});
  }

  /** Connects at the first command. */
  static Server at(String url) {
    if (!HAS_LETTUCE) throw new LoginsException("holdfast.logins.url needs the dependency io.lettuce:lettuce-core.");
    return Lettuce.connect(url);
  }

  /** For an application without a connection of its own. Connects at the first command. */
  static Server configuredIn(Environment environment, ObjectProvider<SslBundles> bundles) {
    if (!HAS_LETTUCE) throw new LoginsException("without Lettuce, add the dependency spring-boot-starter-data-redis.");
    return Lettuce.connect(RedisSettings.in(environment), bundles);
  }

  @Override
  public @Nullable Object send(String command, String... words) {
    var arguments = Stream.of(words).map(word -> word.getBytes(UTF_8)).toArray(byte[][]::new);
    try (var connection = factory.getConnection()) {
      return HAS_LETTUCE ? Lettuce.execute(connection, command, arguments) : connection.execute(command, arguments);
    } catch (RuntimeException failure) {
      // The failure is not attached, because it can quote a key or the token.
      throw explain(failure);
    }
  }

  @Override
  public void close() {
    closing.run();
  }

  private static LoginsException explain(Throwable failure) {
    var message = "";
    for (var cause = failure; cause != null; cause = cause.getCause()) {
      message = cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage();
      if (message.contains("unknown command")) {
        return new UnknownCommandException(
            "the server does not know login records. Upgrade the proxy, or correct an address that leads to Redis.");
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
    if (message.startsWith("ERR syntax error")) return new UnknownCommandException("the server replied " + message);
    if (ERROR_REPLY.matcher(message).matches()) return new LoginsException("the server replied " + message);
    return new LoginsException(
        "cannot reach the server (" + message + "). Check its address, and that the proxy is running.");
  }

  /** A class of its own, so that an application on Jedis can exclude Lettuce. */
  static final class Lettuce {
    /** By default the delay doubles up to 30 s, so requests would fail for that long after the proxy is back. */
    static ClientResources.Builder reconnectingSoon(ClientResources.Builder resources) {
      var delay = Delay.exponential(Duration.ZERO, Duration.ofSeconds(1), 2, TimeUnit.MILLISECONDS);
      return resources.reconnectDelay(delay);
    }

    static Server connect(String url) {
      var uri = parse(url);
      var client = LettuceClientConfiguration.builder().apply(uri).commandTimeout(TIMEOUT);
      return connect(LettuceConnectionFactory.createRedisConfiguration(uri), client);
    }

    static Server connect(RedisSettings settings, ObjectProvider<SslBundles> bundles) {
      var uri = settings.url() == null ? uriOf(settings) : parse(settings.url());
      if (settings.ssl().isOn()) uri.setSsl(true);
      if (!settings.ssl().verifyHostname()) uri.setVerifyPeer(SslVerifyMode.CA);
      var timeout = Objects.requireNonNullElse(settings.timeout(), TIMEOUT);
      var client = LettuceClientConfiguration.builder().apply(uri).commandTimeout(timeout);
      var single = (RedisStandaloneConfiguration) LettuceConnectionFactory.createRedisConfiguration(uri);
      var nodes = settings.cluster().nodes();
      var options = nodes.isEmpty() ? ClientOptions.builder() : ClusterClientOptions.builder();
      options.timeoutOptions(TimeoutOptions.enabled());
      if (uri.isSsl() && StringUtils.hasLength(settings.ssl().bundle())) {
        var managers = bundles.getObject().getBundle(settings.ssl().bundle()).getManagers();
        var ssl = SslOptions.builder().keyManager(managers.getKeyManagerFactory());
        options.sslOptions(ssl.trustManager(managers.getTrustManagerFactory()).build());
      }
      client.clientOptions(options.build());
      if (nodes.isEmpty()) return connect(single, client);
      var cluster = new RedisClusterConfiguration(nodes);
      cluster.setUsername(single.getUsername());
      cluster.setPassword(single.getPassword());
      return connect(cluster, client);
    }

    private static Server connect(RedisConfiguration server, LettuceClientConfigurationBuilder client) {
      var resources = reconnectingSoon(ClientResources.builder()).build();
      var factory = new LettuceConnectionFactory(server, client.clientResources(resources).build());
      factory.afterPropertiesSet();
      return new RedisServer(factory, () -> {
        factory.destroy();
        resources.shutdown().awaitUninterruptibly();
      });
    }

    static @Nullable Object execute(RedisConnection connection, String command, byte[][] arguments) {
      if (!(connection instanceof LettuceConnection lettuce)) return connection.execute(command, arguments);
      // Lettuce must be told the type of the reply to a command that it does not know.
      CommandOutput<byte[], byte[], ?> output = switch (command) {
        case "SESSION.LIST" -> new NestedMultiOutput<>(ByteArrayCodec.INSTANCE);
        case "SESSION.CREATE", "GET", "SET" -> new ByteArrayOutput<>(ByteArrayCodec.INSTANCE);
        default -> new IntegerOutput<>(ByteArrayCodec.INSTANCE);
      };
      return lettuce.execute(command, output, arguments);
    }

    private static RedisURI uriOf(RedisSettings settings) {
      var uri = RedisURI.Builder.redis(settings.host(), settings.port()).withDatabase(settings.database());
      if (!StringUtils.hasLength(settings.password())) return uri.build();
      var password = settings.password().toCharArray();
      if (!StringUtils.hasLength(settings.username())) return uri.withPassword(password).build();
      return uri.withAuthentication(settings.username(), password).build();
    }

    private static RedisURI parse(String url) {
      try {
        return RedisURI.create(url);
      } catch (RuntimeException quotingTheToken) {
        throw new LoginsException("the URL must look like redis://:TOKEN@127.0.0.1:6379, or be memory://.");
      }
    }
  }
}
