package holdfast.logins;

import java.time.Instant;
import java.util.List;

/**
 * One of a user's logins. A browser chose its texts, which can be empty, so a page must escape them.
 *
 * @param id identifies the device for {@link HoldfastLogins#end}. It is no credential, so a page may show it
 * @param label such as "Firefox on Windows", or a token's name
 * @param agent the User-Agent header of the login
 * @param address the client's address at the login
 * @param isPending the client has made no request since its login, as is usual for a script
 * @param isMachine the application has marked the login as a machine's, so the limit does not count it
 * @param count the number of pending logins, or of machines, with this agent and address
 * @param addresses the last addresses from which it was used, the newest first
 */
public record Device(
    String id,
    Kind kind,
    String label,
    String agent,
    String address,
    Instant createdAt,
    Instant lastUsedAt,
    boolean isCurrent,
    boolean isPending,
    boolean isMachine,
    int count,
    List<String> addresses) {

  /** A single login that is neither pending nor a machine's. */
  public Device(
      String id,
      Kind kind,
      String label,
      String agent,
      String address,
      Instant createdAt,
      Instant lastUsedAt,
      boolean isCurrent) {
    this(id, kind, label, agent, address, createdAt, lastUsedAt, isCurrent, false, false, 1, List.of());
  }

  /** Without later addresses, a device has the one of its login. */
  public Device {
    if (addresses.isEmpty() && !address.isEmpty()) addresses = List.of(address);
  }

  /** A transition record stands for all of the user's logins from before the starter. */
  public enum Kind { DEVICE, IMPERSONATION, TRANSITION, TOKEN }
}
