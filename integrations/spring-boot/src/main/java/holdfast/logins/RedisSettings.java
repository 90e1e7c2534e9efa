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

  record Ssl(@Nullable Boolean enabled, @Nullable String bundle) {
    boolean isOn() {
      return enabled == null ? bundle != null : enabled;
    }
  }

  record Cluster(@DefaultValue List<String> nodes) {}

  static RedisSettings in(Environment environment) {
    if (environment.containsProperty("spring.data.redis.sentinel.master")) {
      throw new LoginsException("spring.data.redis.sentinel needs the dependency spring-boot-starter-data-redis.");
    }
    return Binder.get(environment).bindOrCreate("spring.data.redis", RedisSettings.class);
  }

  /** Omits the URL and the password, which contain the token. */
  @Override
  public String toString() {
    return "RedisSettings[host=" + host + ", port=" + port + "]";
  }
}
