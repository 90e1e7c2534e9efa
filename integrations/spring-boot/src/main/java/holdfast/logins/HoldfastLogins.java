package holdfast.logins;

import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.util.List;
import org.springframework.security.core.userdetails.UserDetails;

/**
 * The bean that lists and ends devices. A user is the result of {@link LoginUserId}, or else a principal's name.
 * Ending an account also ends its logins under a former name, if its getId() is a random UUID.
 *
 * <p>A method that needs a login throws InsufficientAuthenticationException without one, as {@link #end} and
 * {@link #endOthers} also do unless {@link #isConfirmed}. Spring Security then shows its login form. A failed command
 * throws {@link LoginsException}.
 */
public class HoldfastLogins {
  private final Records records;
  private final Users users;

  HoldfastLogins(Records records, Users users) {
    this.records = records;
    this.users = users;
  }

  /** Lists the devices of the request's user, oldest first. */
  public List<Device> devices(HttpServletRequest request) {
    return devicesIn(request).list();
  }

  /** Lists any user's devices, as for an administrator's page. */
  public List<Device> devicesOf(String user) {
    return records.list(identityOf(user), List.of());
  }

  /** Lists the devices of the user who has this principal. */
  public List<Device> devicesOf(UserDetails account) {
    return records.list(users.identityOf(account), List.of());
  }

  /** Logs out one device of the request's user. Returns false if the user has no device with this ID. */
  public boolean end(HttpServletRequest request, String id) {
    return devicesIn(request).end(id);
  }

  /** Logs out the user's other devices, and all copies of this one's cookies. Returns the number of those devices. */
  public long endOthers(HttpServletRequest request) {
    return endOthers(request, Reasons.OTHER_DEVICE);
  }

  /** Does the same with a reason for the history, such as "password-change". */
  public long endOthers(HttpServletRequest request, String reason) {
    return devicesIn(request).endOthers(reason);
  }

  /** Logs out any user everywhere in this application, as after a password reset. Returns the number of devices. */
  public long endAll(String user) {
    return endAll(user, Reasons.APPLICATION);
  }

  /** Does the same with a reason for the history, such as "password-change" or "account-deleted". */
  public long endAll(String user, String reason) {
    return endAll(identityOf(user), reason);
  }

  /** Logs out the user who has this principal, with a reason for the history. */
  public long endAll(UserDetails account, String reason) {
    return endAll(users.identityOf(account), reason);
  }

  /** Whether the user has logged in with credentials, or confirmed them, in the last ten minutes. */
  public boolean isConfirmed(HttpServletRequest request) {
    return devicesIn(request).isConfirmed();
  }

  /** Notes that the application has just checked the user's password. */
  public void confirm(HttpServletRequest request) {
    devicesIn(request).confirm();
  }

  /**
   * Notes that the user whose security context the application has just saved presented credentials. If the request
   * was logged in as somebody else, that login ends. Without this call, the new one would be an impersonation.
   */
  public void start(HttpServletRequest request) {
    of(request).start();
  }

  /** Call this before the login of a program that returns its cookies. The limit on devices does not count it. */
  public void markAsMachine(HttpServletRequest request) {
    of(request).chain.markAsMachine();
  }

  /** Keeps these users' logins from before the starter valid for a time, and returns their number. It runs once. */
  public long beginTransition(Iterable<String> users, Duration lifetime) {
    return records.beginTransition(users, lifetime, null);
  }

  /** Does the same once for each tenant. The users are the IDs that {@link LoginUserId} returns. */
  public long beginTransition(Iterable<String> users, Duration lifetime, String tenant) {
    if (tenant.isEmpty() || this.users.ids() == null) {
      throw new LoginsException("a tenant's transition needs its name, and a bean LoginUserId that names its users.");
    }
    return records.beginTransition(users, lifetime, tenant);
  }

  private long endAll(Identity identity, String reason) {
    var logins = LoginsFilter.current();
    if (logins != null) logins.chain.beforeEndAll(identity.name());
    return records.endAll(identity, List.of(), null, reason);
  }

  /** Only the request's own logins tell which alias belongs to a name. */
  private static Identity identityOf(String user) {
    var logins = LoginsFilter.current();
    var state = logins == null ? SessionState.ANONYMOUS : logins.session.state();
    int at = state.indexOf(user);
    return new Identity(user, at < 0 ? null : state.chain().get(at).alias());
  }

  private OwnDevices devicesIn(HttpServletRequest request) {
    return new OwnDevices(of(request), records);
  }

  private static RequestLogins of(HttpServletRequest request) {
    var logins = LoginsFilter.loginsOf(request);
    if (logins != null) return logins;
    throw new LoginsException("the request did not pass the starter's filter. In a test, use @AutoConfigureMockMvc.");
  }
}
