package holdfast.logins;

import org.jspecify.annotations.Nullable;
import org.springframework.security.core.Authentication;

/** A bean of this type gives each user a limit on devices, in place of {@code holdfast.logins.limit}. */
@FunctionalInterface
public interface LoginLimit {
  /** Returns at least 1, or null for no limit. Each login calls it. An exception fails the login. */
  @Nullable Integer of(Authentication authentication);
}
