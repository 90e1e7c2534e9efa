package holdfast.logins;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.lettuce.core.AbstractRedisClient;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SslOptions;
import io.lettuce.core.SslVerifyMode;
import io.lettuce.core.TimeoutOptions;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.api.async.RedisClusterAsyncCommands;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.output.ByteArrayOutput;
import io.lettuce.core.output.CommandOutput;
import io.lettuce.core.output.IntegerOutput;
import io.lettuce.core.output.NestedMultiOutput;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.ProtocolKeyword;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.Delay;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.util.StringUtils;

/**
 * The starter's own connection, which opens at the first command. It needs no Spring Data Redis, whose mere presence
 * makes Boot 3.5 move an application's cache to Redis.
 */
record LettuceLink(List<RedisURI> uris, AbstractRedisClient client, SharedConnection connection)
    implements RedisServer.Link {
  private static final ByteArrayCodec BYTES = ByteArrayCodec.INSTANCE;

  private record Keyword(String text) implements ProtocolKeyword {
    @Override
    public byte[] getBytes() {
      return text.getBytes(US_ASCII);
    }

    @Override
    public String toString() {
      return text;
    }
  }

  static RedisServer.Link at(String url) {
    var uri = parse(url);
    uri.setTimeout(RedisServer.TIMEOUT);
    return single(uri, SslOptions.create());
  }

  static RedisServer.Link configuredBy(RedisSettings settings, ObjectProvider<SslBundles> bundles) {
    var uri = uriOf(settings);
    var ssl = SslOptions.builder();
    if (uri.isSsl() && StringUtils.hasLength(settings.ssl().bundle())) {
      var managers = bundles.getObject().getBundle(settings.ssl().bundle()).getManagers();
      ssl.keyManager(managers.getKeyManagerFactory()).trustManager(managers.getTrustManagerFactory());
    }
    if (settings.cluster().nodes().isEmpty()) return single(uri, ssl.build());
    return cluster(settings.cluster().nodes().stream().map(node -> uriOf(settings, node)).toList(), ssl.build());
  }

  /** By default the delay doubles up to 30 s, so requests would fail for that long after the proxy is back. */
  static ClientResources.Builder reconnectingSoon(ClientResources.Builder resources) {
    return resources.reconnectDelay(Delay.exponential(Duration.ZERO, Duration.ofSeconds(1), 2, TimeUnit.MILLISECONDS));
  }

  /** Uses the application's connection. An interruption withdraws the command, which must not run later. */
  static @Nullable Object sendOver(RedisClusterAsyncCommands<byte[], byte[]> commands, String command, byte[][] words)
      throws ExecutionException, InterruptedException {
    RedisServer.requireAwaited();
    var reply = commands.dispatch(new Keyword(command), outputOf(command), new CommandArgs<>(BYTES).addKeys(words));
    try {
      return reply.get();
    } finally {
      reply.cancel(true);
    }
  }

  /** Lettuce must be told the type of the reply to a command that it does not know. */
  private static CommandOutput<byte[], byte[], ?> outputOf(String command) {
    return switch (command) {
      case "SESSION.DEVICES", "SESSION.LIST" -> new NestedMultiOutput<>(BYTES);
      case "SESSION.CREATE", "GET", "SET" -> new ByteArrayOutput<>(BYTES);
      default -> new IntegerOutput<>(BYTES);
    };
  }

  @Override
  public @Nullable Object execute(String command, byte[][] arguments) {
    var keys = new CommandArgs<>(BYTES).addKeys(arguments);
    return connection.use(commands -> commands.dispatch(new Keyword(command), outputOf(command), keys));
  }

  @Override
  public void close() {
    client.shutdown();
    client.getResources().shutdown().awaitUninterruptibly();
  }

  private static LettuceLink single(RedisURI uri, SslOptions ssl) {
    var client = RedisClient.create(reconnectingSoon(ClientResources.builder()).build(), uri);
    client.setOptions(ClientOptions.builder().timeoutOptions(TimeoutOptions.enabled()).sslOptions(ssl).build());
    return new LettuceLink(List.of(uri), client, SharedConnection.of(client));
  }

  private static LettuceLink cluster(List<RedisURI> uris, SslOptions ssl) {
    var client = RedisClusterClient.create(reconnectingSoon(ClientResources.builder()).build(), uris);
    client.setOptions(ClusterClientOptions.builder().timeoutOptions(TimeoutOptions.enabled()).sslOptions(ssl).build());
    return new LettuceLink(uris, client, SharedConnection.of(client));
  }

  private static RedisURI uriOf(RedisSettings settings, String node) {
    var address = parse("redis://" + node);
    var uri = uriOf(settings);
    uri.setHost(address.getHost());
    uri.setPort(address.getPort());
    uri.setDatabase(0);
    return uri;
  }

  private static RedisURI uriOf(RedisSettings settings) {
    var uri = settings.url() == null ? hostOf(settings) : parse(settings.url());
    if (settings.ssl().isOn()) uri.setSsl(true);
    if (!settings.ssl().verifyHostname()) uri.setVerifyPeer(SslVerifyMode.CA);
    uri.setTimeout(Objects.requireNonNullElse(settings.timeout(), RedisServer.TIMEOUT));
    return uri;
  }

  private static RedisURI hostOf(RedisSettings settings) {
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
