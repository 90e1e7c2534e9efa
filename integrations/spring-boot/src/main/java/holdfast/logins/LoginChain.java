package holdfast.logins;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.security.core.Authentication;

/**
 * Begins and ends the records of one request's chain: a device's login, followed by any impersonations. The methods for
 * logins return the session's next state, which their caller stores.
 */
final class LoginChain {
  private static final Log LOG = LogFactory.getLog(HoldfastLogins.class);
  private static final Pattern LINE_BREAKING = Pattern.compile("[\\p{Cc}\\p{Zl}\\p{Zp}]");

  private final Records records;
  private final Users users;
  private final LoginSession session;
  private final Set<Login> created = new HashSet<>();
  /** The logins that the request has ended itself, through {@link HoldfastLogins#endAll}. */
  private final Set<Login> endedByItself = new HashSet<>();

  private Client client;
  /** The chain that somebody else ended while this request ran. Only credentials replace it. */
  private SessionState ended = SessionState.ANONYMOUS;

  LoginChain(Records records, Users users, LoginSession session, @Nullable String agent, @Nullable String address) {
    this.records = records;
    this.users = users;
    this.session = session;
    client = new Client(agent, address, false);
  }

  /** Makes this chain the request's, if all of its records exist. */
  boolean admit(SessionState loaded) {
    if (!loaded.chain().stream().allMatch(this::admits)) return false;
    boolean isOfTestHelper = records.isStandIn() && loaded.current() != null && !loaded.current().hasSecret();
    session.adopt(isOfTestHelper ? loaded.confirmed() : loaded);
    return true;
  }

  /** Checks one record, and logs a refusal. */
  boolean admits(Login login) {
    if (exists(login)) return true;
    logRefusal(login);
    return false;
  }

  boolean has(String user) {
    return admitted().indexOf(user) >= 0;
  }

  boolean isNew(Login login) {
    return created.contains(login);
  }

  void markAsMachine() {
    client = new Client(client.agent(), client.address(), true);
  }

  /** A login of a user whom the chain has keeps that user's record, and ends the impersonations that follow it. */
  SessionState returnTo(String user) {
    var from = admitted();
    return from.isOf(user) ? from : new SessionState(cutAfter(from.indexOf(user)), 0, from.ttlS());
  }

  /** A login without credentials is a device in an anonymous request, and otherwise an impersonation. */
  SessionState logIn(Authentication authentication, long ttlS) {
    var from = admitted();
    var administrator = users.administratorOf(authentication);
    if (from.current() == null && administrator == null) return newDevice(authentication, ttlS);
    // SwitchUserFilter ends one impersonation when it starts the next.
    int at = from.indexOf(administrator);
    var next = new ArrayList<>(at < 0 ? from.chain() : cutAfter(at));
    next.add(create(new Login(users.idOf(authentication), "", true), null, ttlS));
    return new SessionState(next, 0, from.ttlS());
  }

  /** A login with credentials keeps the device's record if that is its user's, and otherwise replaces the chain. */
  SessionState authenticate(Authentication authentication, long ttlS) {
    var state = session.state();
    var device = state.current() == null ? null : state.chain().get(0);
    boolean isLive = device != null && !device.isImpersonation() && !ended.chain().contains(device);
    if (isLive && device.user().equals(users.idOf(authentication))) {
      return new SessionState(cutAfter(0), System.currentTimeMillis(), state.ttlS());
    }
    for (var login : state.chain()) {
      if (isNew(login)) discard(login);
      else records.logOut(login, Reasons.REPLACED);
    }
    return newDevice(authentication, ttlS);
  }

  /** Ends a record of this request, as for a principal that a handler replaces, and spares its user's old logins. */
  void discard(Login login) {
    records.end(login, Reasons.REPLACED);
  }

  void logOut(List<Login> logins, String reason) {
    for (var login : logins) {
      boolean hadEnded = !records.logOut(login, reason) && !endedByItself.contains(login);
      if (hadEnded) ended = new SessionState(logins, 0, session.state().ttlS());
    }
    session.adopt(SessionState.ANONYMOUS);
  }

  /** Makes the records outlast this idle time. */
  void outlast(long ttlS) {
    var state = session.state();
    if (state.current() == null || ttlS <= state.ttlS()) return;
    state.chain().stream().filter(Login::hasSecret).forEach(login -> records.setTtl(login, ttlS));
    session.store(new SessionState(state.chain(), state.authenticatedMs(), ttlS));
  }

  /** Moves the last record to a new secret, and returns its login. Returns null if the record is gone. */
  @Nullable Login renew(Login login) {
    var renewed = records.renew(login);
    if (renewed == null) logRefusal(login);
    else if (isNew(login)) created.add(renewed);
    return renewed;
  }

  /** A request that ends its own login, as at a change of the password, may log out and in again. */
  void beforeEndAll(String user) {
    var own = session.state().chain().stream().filter(login -> login.user().equals(user));
    own.filter(this::exists).forEach(endedByItself::add);
  }

  /** Notes that a record of the chain is gone, so that no later login of this request replaces it. */
  void markAsEnded() {
    ended = session.state();
  }

  private SessionState admitted() {
    return session.state().current() == null ? ended : session.state();
  }

  /** Ends the impersonations after this position, and returns the remaining logins. */
  private List<Login> cutAfter(int at) {
    var logins = admitted().chain();
    logins.subList(at + 1, logins.size()).forEach(login -> records.logOut(login, Reasons.IMPERSONATION_END));
    return logins.subList(0, at + 1);
  }

  private SessionState newDevice(Authentication authentication, long ttlS) {
    var login = create(Login.withoutSecret(users.idOf(authentication)), users.limitOf(authentication), ttlS);
    return new SessionState(List.of(login), System.currentTimeMillis(), ttlS);
  }

  private Login create(Login wanted, @Nullable Integer limit, long ttlS) {
    var login = records.create(wanted, client, limit, ttlS);
    created.add(login);
    return login;
  }

  /** A check by the request that has logged in must not count as the browser's return. */
  private boolean exists(Login login) {
    return isNew(login) ? records.peek(login) : records.check(login, client.address());
  }

  private static void logRefusal(Login login) {
    var reason = login.hasSecret() ? "it has ended or expired" : "it is from before the starter, or lacks its cookie";
    var user = LINE_BREAKING.matcher(login.user()).replaceAll("?");
    LOG.info("Holdfast logins: refused a login of user \"" + user + "\": " + reason);
  }
}
