package holdfast.logins;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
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

  /**
   * Makes this chain the request's, if all of its records exist.
   *
   * @param isRemembered whether the request's cookies have this login
   */
  boolean admit(SessionState loaded, Predicate<Login> isRemembered) {
    for (var login : loaded.chain()) {
      if (exists(loaded, login)) continue;
      logRefusal(login);
      endImpersonation(loaded.chain(), isRemembered);
      return false;
    }
    boolean isOfTestHelper = records.isStandIn() && loaded.current() != null && !loaded.current().hasSecret();
    session.adopt(isOfTestHelper ? loaded.confirmed() : loaded);
    if (loaded.isRemembered()) outlast(session.ttlS());
    return true;
  }

  /** Checks a login that only a "remember me" cookie presents, and logs a refusal. */
  boolean admits(Login login) {
    if (records.check(login, client.address(), login.hasSecret())) return true;
    logRefusal(login);
    return false;
  }

  /** The state of a session that a "remember me" cookie has begun. */
  SessionState remembered(Login login, long durationS) {
    return new SessionState(List.of(login), 0, durationS, login.hasSecret() ? records.expiryOf(login) : 0);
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
    return from.isOf(user) ? from : from.with(cutAfter(from.indexOf(user)), 0);
  }

  /** A login without credentials is a device in an anonymous request, and otherwise an impersonation. */
  SessionState logIn(Authentication authentication, long ttlS) {
    var from = admitted();
    var administrator = users.administratorOf(authentication);
    if (from.current() == null && administrator == null) return newDevice(authentication, ttlS);
    var identity = users.identityOf(authentication);
    boolean isRenamed = administrator == null && identity.alias() != null && from.current() != null
        && identity.alias().isOnePerson() && identity.alias().equals(from.current().alias());
    if (isRenamed) return rename(from, authentication, ttlS);
    // SwitchUserFilter ends one impersonation when it starts the next.
    int at = from.indexOf(administrator);
    var next = new ArrayList<>(at < 0 ? from.chain() : cutAfter(at));
    next.add(create(identity, true, null, ttlS, next));
    return from.with(next, 0);
  }

  /** A login with credentials keeps the device's record if that is its user's, and otherwise replaces the chain. */
  SessionState authenticate(Authentication authentication, long ttlS) {
    session.abandonImpersonation();
    var state = session.state();
    var device = state.current() == null ? null : state.chain().get(0);
    boolean isLive = device != null && !device.isImpersonation() && !ended.chain().contains(device);
    if (isLive && device.user().equals(users.idOf(authentication))) {
      return state.with(cutAfter(0), System.currentTimeMillis());
    }
    for (var login : state.chain()) {
      if (isNew(login)) discard(login, Reasons.REPLACED);
      else records.logOut(login, Reasons.REPLACED);
    }
    return newDevice(authentication, ttlS);
  }

  /** Ends a login that no browser has, as for a principal that a handler replaces, and spares its user's old logins. */
  void discard(Login login, String reason) {
    records.end(login, reason);
  }

  void logOut(List<Login> logins, String reason) {
    for (var login : logins) {
      boolean hadEnded = !records.logOut(login, reason) && !endedByItself.contains(login);
      if (hadEnded) ended = session.state().with(logins, 0);
    }
    session.abandonImpersonation();
    session.adopt(SessionState.ANONYMOUS);
  }

  /** Makes the records outlast the session's idle time. */
  void outlast(long ttlS) {
    var state = session.state();
    if (state.current() == null) return;
    if (state.isRemembered() ? state.isForgottenWithin(Records.msOf(ttlS)) : ttlS > state.ttlS()) followSession(ttlS);
  }

  /** From now on, the records expire with the session, and not with a "remember me" cookie. */
  void followSession(long ttlS) {
    var state = session.state();
    state.chain().stream().filter(Login::hasSecret).forEach(login -> records.setTtl(login, ttlS));
    long untilMs = Math.min(state.rememberedUntilMs(), System.currentTimeMillis());
    session.store(new SessionState(state.chain(), state.authenticatedMs(), ttlS, untilMs));
  }

  /** Makes the device's record expire with a "remember me" cookie of this duration, unless the session lasts longer. */
  void rememberFor(long durationS, long issuedMs) {
    var state = session.state();
    long untilMs = issuedMs + Records.msOf(durationS);
    if (durationS <= session.ttlS() || untilMs == state.rememberedUntilMs()) return;
    records.setTtl(state.chain().get(0), durationS);
    session.store(new SessionState(state.chain(), state.authenticatedMs(), durationS, untilMs));
  }

  /** The same login with a new secret, to which its records can move. */
  Login renewalOf(Login login) {
    var renewed = login.withNewSecret(login.alias());
    if (isNew(login)) created.add(renewed);
    return renewed;
  }

  /** A request that ends its own login, as at a change of the password, may log out and in again. */
  void beforeEndAll(String user) {
    var own = session.state().chain().stream().filter(login -> login.user().equals(user));
    own.filter(login -> exists(session.state(), login)).forEach(endedByItself::add);
  }

  /** Notes that a record of the chain is gone, so that no later login of this request replaces it. */
  void markAsEnded() {
    ended = admitted();
    logRefusal(ended.chain().get(0));
  }

  /** Ends what remains of an impersonation whose session and cookies the request is about to lose. */
  void abandon() {
    endImpersonation(admitted().chain(), login -> false);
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
    var login = create(users.identityOf(authentication), false, users.limitOf(authentication), ttlS, List.of());
    return new SessionState(List.of(login), System.currentTimeMillis(), ttlS, 0);
  }

  /** The account has stored itself under another name. If its login has ended meanwhile, it gets no new one. */
  private SessionState rename(SessionState from, Authentication authentication, long ttlS) {
    var old = from.current();
    var limit = old.isImpersonation() ? null : users.limitOf(authentication);
    var callers = from.chain().subList(0, from.chain().size() - 1);
    var renamed = create(users.identityOf(authentication), old.isImpersonation(), limit, ttlS, callers);
    // SESSION.ABANDON would take the reason "replaced" for a sign that the browser still has the earlier logins.
    if (!records.end(old, Reasons.REPLACED)) discard(renamed, Reasons.APPLICATION);
    var next = new ArrayList<>(from.chain());
    next.set(next.size() - 1, renamed);
    if (old.isImpersonation()) return from.with(next, from.authenticatedMs());
    return new SessionState(next, from.authenticatedMs(), ttlS, 0);
  }

  /** A request that has ended its own login may yet say that the new one had credentials, so that is no caller. */
  private Login create(
      Identity identity, boolean isImpersonation, @Nullable Integer limit, long ttlS, List<Login> callers) {
    var login = new Login(identity.name(), "", isImpersonation).withNewSecret(identity.alias());
    records.create(login, client, limit, ttlS, callers.stream().filter(one -> !endedByItself.contains(one)).toList());
    created.add(login);
    return login;
  }

  /**
   * A check by the request that has logged in must not count as the browser's return. Only the last login gets the
   * address, because what looks like an impersonation may be another person's login on this browser.
   */
  private boolean exists(SessionState state, Login login) {
    if (isNew(login)) return records.peek(login);
    var address = login.equals(state.current()) ? client.address() : null;
    return records.check(login, address, state.isRemembered() && !login.isImpersonation());
  }

  /** If the chain is an impersonation, ends its records, which would otherwise stay in their users' lists. */
  private void endImpersonation(List<Login> logins, Predicate<Login> isSpared) {
    if (logins.size() < 2) return;
    records.abandon(logins.stream().filter(Login::hasSecret).filter(isSpared.negate()).toList());
  }

  private static void logRefusal(Login login) {
    var reason = login.hasSecret() ? "it has ended or expired" : "it is from before the starter, or lacks its cookie";
    var user = LINE_BREAKING.matcher(login.user()).replaceAll("?");
    LOG.info("Holdfast logins: refused a login of user \"" + user + "\": " + reason);
  }
}
