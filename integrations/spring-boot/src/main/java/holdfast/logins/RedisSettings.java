package holdfast.logins;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.core.env.Environment;

/**
 * The properties under {@code spring.data.redis}, for an application without Boot's support for Redis. The starter does
 * not bring that support, because it would also move the application's cache to Redis, and add a health check.
 */
record RedisSettings(
    @Nullable String url,
    @DefaultValue("localhost") String host,
    @DefaultValue("6379") int port,
    int database,
    @Nullable String username,
    @Nullable String password,
    @Nullable Duration timeout,
    @DefaultValue Ssl ssl,
    @DefaultValue Cluster cluster) {

  record Ssl(@Nullable Boolean enabled, @Nullable String bundle, @DefaultValue("true") boolean verifyHostname) {
    boolean isOn() {
      return enabled == null ? bundle != null && !bundle.isBlank() : enabled;
    }
  }

  record Cluster(@DefaultValue List<String> nodes) {}

  static RedisSettings in(Environment environment) {
    var binder = Binder.get(environment);
    // If these were ignored, the token would go to the default address.
    for (var name : List.of("spring.data.redis.sentinel.master", "spring.data.redis.masterreplica.nodes")) {
      if (binder.bind(name, String[].class).isBound()) {
        throw new LoginsException(name + " needs spring-boot-starter-data-redis with Lettuce or Jedis."
            + " Otherwise set holdfast.logins.url.");
      }
    }
    return binder.bindOrCreate("spring.data.redis", RedisSettings.class);
  }

  /** Omits the URL and the password, which contain the token. */
  @Override
  public String toString() {
    return "RedisSettings[host=" + host + ", port=" + port + "]";
  }
}
