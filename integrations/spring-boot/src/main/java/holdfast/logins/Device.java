package holdfast.logins;

import java.time.Instant;

/**
 * One of a user's logins. A browser chose its texts, which can be empty, so a page must escape them.
 *
 * @param id identifies the device for {@link HoldfastLogins#end}. It is no credential, so a page may show it
 * @param label such as "Firefox on Windows"
 * @param agent the User-Agent header of the login
 * @param address the client's address at the login
 */
public record Device(
    String id,
    Kind kind,
    String label,
    String agent,
    String address,
    Instant createdAt,
    Instant lastUsedAt,
    boolean isCurrent) {

  /** A transition record stands for all of the user's logins from before the starter. */
  public enum Kind { DEVICE, IMPERSONATION, TRANSITION }
}
