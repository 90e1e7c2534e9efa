package holdfast.logins;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.ConstructorBinding;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationUnit;

/**
 * The properties under {@code holdfast.logins}.
 *
 * @param prefix begins the keys of this application, and of no other
 * @param url the proxy's URL, or memory://. If it is empty, the application's Redis connection is used
 * @param limit how many devices a user may have
 * @param lifetime the time after which a login ends, even if it is in use
 * @param addresses whether the records keep the addresses of their devices
 */
@ConfigurationProperties(prefix = "holdfast.logins", ignoreUnknownFields = false)
public record HoldfastLoginsProperties(
    @DefaultValue("") String prefix,
    @DefaultValue("") String url,
    @Nullable Integer limit,
    @DurationUnit(ChronoUnit.SECONDS) @Nullable Duration lifetime,
    @DefaultValue("true") boolean addresses) {

  /** Keeps the addresses. */
  public HoldfastLoginsProperties(String prefix, String url, @Nullable Integer limit, @Nullable Duration lifetime) {
    this(prefix, url, limit, lifetime, true);
  }

  /** Refuses values that would fail every login. */
  @ConstructorBinding
  public HoldfastLoginsProperties {
    if (prefix.isBlank()) throw new LoginsException("set holdfast.logins.prefix to this application's, such as shop:");
    if (limit != null && limit < 1) throw new LoginsException("holdfast.logins.limit must be at least 1.");
    if (lifetime != null && lifetime.toSeconds() < 1) {
      throw new LoginsException("holdfast.logins.lifetime must be at least 1s.");
    }
  }

  /** Omits the URL, which contains the token. */
  @Override
  public String toString() {
    return "HoldfastLoginsProperties[prefix=" + prefix + ", limit=" + limit + ", lifetime=" + lifetime + "]";
  }
}
