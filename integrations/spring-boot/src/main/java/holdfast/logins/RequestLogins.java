package holdfast.logins;

import static org.springframework.security.web.context.HttpSessionSecurityContextRepository.SPRING_SECURITY_CONTEXT_KEY;

import jakarta.servlet.http.Cookie;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpSession;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.security.authentication.InsufficientAuthenticationException;
import org.springframework.security.authentication.RememberMeAuthenticationToken;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.context.SecurityContextHolderStrategy;
import org.springframework.security.web.authentication.AbstractAuthenticationProcessingFilter;
import org.springframework.security.web.authentication.rememberme.RememberMeAuthenticationException;
import org.springframework.security.web.context.RequestAttributeSecurityContextRepository;
import org.springframework.web.util.WebUtils;

/**
 * One request's logins. Every kind of login ends by storing a security context in the session, so that is where this
 * class sees it, whether a filter or a controller does so.
 */
final class RequestLogins {
  private static final Log LOG = LogFactory.getLog(HoldfastLogins.class);
  private static final Pattern LINE_BREAKING = Pattern.compile("[\\p{Cc}\\p{Zl}\\p{Zp}]");
  /** Spring MVC sets this attribute before it calls a controller. An application may lack its class. */
  private static final String DISPATCHED = "org.springframework.web.servlet.DispatcherServlet.CONTEXT";
  private static final long CONFIRMATION_MS = 600_000;
  /** For a session that never expires. Browsers keep no cookie for longer. */
  private static final long FOREVER_S = 400 * 86_400;

  /** What has created the device's record. */
  private enum Origin {
    EARLIER_REQUEST,
    THIS_REQUEST,
    /** A filter for logins in this request, such as a form's, whose success handler may replace the principal. */
    LOGIN_FILTER,
  }

  private final HttpServletRequest request;
  private final HttpServletResponse response;
  private final Records records;
  private final SecurityContextHolderStrategy holder;
  private final List<RememberMe> rememberMes;

  private SessionState state = SessionState.ANONYMOUS;
  /** The login that somebody else ended while this request ran. Only credentials replace it. */
  private SessionState ended = SessionState.ANONYMOUS;
  /** Those of the request's logins that it has ended itself, through {@link HoldfastLogins#endAll}. */
  private final Set<Login> endedByItself = new HashSet<>();
  /** The session ID that somebody else may know. */
  private @Nullable String loadedId;
  /** The login of the "remember me" cookies, if the session has none, and its record exists. */
  private @Nullable Login remembered;
  /** The "remember me" cookie that the response sets. */
  private @Nullable Cookie issued;
  private Origin origin = Origin.EARLIER_REQUEST;
  private boolean isMachine;
  private boolean isForgotten;
  private boolean isLeaving;
  private boolean hasFailed;
  private boolean hasUnsavedLogin;

  RequestLogins(
      HttpServletRequest request,
      HttpServletResponse response,
      Records records,
      SecurityContextHolderStrategy holder,
      List<RememberMe> rememberMes) {
    this.request = request;
    this.response = response;
    this.records = records;
    this.holder = holder;
    this.rememberMes = rememberMes;
  }

  /** Checks the records of the session, or else of the "remember me" cookies, before Spring Security reads either. */
  void admit() {
    failingClosed(() -> {
      var loaded = load();
      var gone = loaded.chain().stream().filter(login -> !records.exists(login)).findFirst();
      if (gone.isPresent()) {
        logRefusal(gone.get());
        clearSession();
      } else {
        state = loaded;
      }
      if (state.current() == null) admitCookies();
    });
  }

  /** Records the login in a security context, and stores both in the session. */
  void save(HttpSession session, Object context, Authentication authentication) {
    failingClosed(() -> {
      var next = stateFor(authentication, ttlOf(session));
      synchronized (WebUtils.getSessionMutex(session)) {
        store(session, next);
        session.setAttribute(SPRING_SECURITY_CONTEXT_KEY, context);
      }
      isLeaving = false;
      hasUnsavedLogin = false;
      outlast(ttlOf(session));
      issueCompanion();
    });
  }

  /** One of Spring Security's filters has authenticated the user, and normally saved the context. */
  void onFilterLogin(Authentication authentication, Class<?> filter) {
    if (!state.isOf(authentication.getName())) {
      hasUnsavedLogin = true;
      if (isRemembered(authentication)) failingClosed(() -> rememberedLogin(Users.nameOf(authentication)));
    } else if (!isRemembered(authentication)) {
      start();
      // Other filters, such as those for pre-authentication, log in on the way to any page.
      boolean isLoginPage = AbstractAuthenticationProcessingFilter.class.isAssignableFrom(filter);
      if (isLoginPage && origin == Origin.THIS_REQUEST) origin = Origin.LOGIN_FILTER;
    }
  }

  void onTimeoutChange(HttpSession session) {
    if (!isLeaving) failingClosed(() -> outlast(ttlOf(session)));
  }

  void onCookie(Cookie cookie) {
    if (!isRememberMe(cookie)) return;
    issued = cookie.getMaxAge() == 0 ? null : cookie;
    if (issued == null) response.addCookie(RememberMe.companionOf(cookie, ""));
    else failingClosed(this::issueCompanion);
  }

  /** The session has lost its user. That is a logout, unless the request stores the user again, as in a new session. */
  void onUserRemoved() {
    isLeaving = true;
  }

  /** Runs before the response is committed. */
  void settle() {
    if (isLeaving && state.current() != null) logOut();
    else if (origin == Origin.LOGIN_FILTER && state.current() != null && !hasFailed) saveChangedContext();
  }

  void logOut() {
    var logins = state.chain().isEmpty() && remembered != null ? List.of(remembered) : state.chain();
    isLeaving = false;
    failingClosed(() -> {
      for (var login : logins) {
        boolean hadEnded = !records.logOut(login) && !endedByItself.contains(login);
        if (hadEnded) ended = new SessionState(logins, 0, state.ttlS());
      }
    });
    state = SessionState.ANONYMOUS;
    remembered = null;
  }

  /** A request that ends its own login, as at a change of the password, may log out and in again. */
  void beforeEndAll(String user) {
    state.chain().stream().filter(login -> login.user().equals(user) && exists(login)).forEach(endedByItself::add);
  }

  /** Requests share a container's session object, so one with a replaced secret could otherwise get the new ID. */
  String changeSessionId() {
    var session = request.getSession(false);
    if (session == null) return request.changeSessionId();
    synchronized (WebUtils.getSessionMutex(session)) {
      var stored = SessionState.decode(session.getAttribute(SessionState.ATTRIBUTE));
      var own = state.current();
      if (own != null && stored.isOf(own.user()) && !own.equals(stored.current())) {
        throw new IllegalStateException("Another request has replaced this session's login");
      }
      return request.changeSessionId();
    }
  }

  void start() {
    var login = current();
    failingClosed(() -> {
      if (!login.isImpersonation() && !ended.chain().contains(login)) return;
      var session = request.getSession();
      state.chain().forEach(records::logOut);
      var next = freshState(login.user(), ttlOf(session));
      store(session, next);
      issueCompanion();
    });
    confirm();
  }

  void confirm() {
    current();
    store(request.getSession(), new SessionState(state.chain(), System.currentTimeMillis(), state.ttlS()));
  }

  boolean isConfirmed() {
    return System.currentTimeMillis() - state.authenticatedMs() < CONFIRMATION_MS;
  }

  List<Device> devices() {
    var login = current();
    return records.list(login.user(), login.id()).devices();
  }

  void markAsMachine() {
    isMachine = true;
  }

  boolean end(String id) {
    var login = confirmed();
    recheck(state.chain());
    boolean hasEnded = records.endDevice(login, id);
    if (id.equals(login.id())) clear();
    return hasEnded;
  }

  long endOthers() {
    var login = confirmed();
    requireUncommitted();
    var chain = new ArrayList<>(state.chain());
    recheck(chain.subList(0, chain.size() - 1));
    var renewed = records.renew(login);
    if (renewed == null) throw refusal(login);
    chain.set(chain.size() - 1, renewed);
    store(request.getSession(), new SessionState(chain, state.authenticatedMs(), state.ttlS()));
    if (issued == null) issued = presentedCookie();
    issueCompanion();
    return records.endOthers(renewed);
  }

  boolean hasFailed() {
    return hasFailed;
  }

  boolean hasUnsavedLogin() {
    return hasUnsavedLogin;
  }

  /** Spring must not log in from this cookie, nor replace its token. */
  boolean hides(Cookie cookie) {
    return (hasFailed || isForgotten) && isRememberMe(cookie);
  }

  /** A success handler can change the context that the session holds, without saving it again. */
  private void saveChangedContext() {
    var session = request.getSession(false);
    var context = session == null ? null : session.getAttribute(SPRING_SECURITY_CONTEXT_KEY);
    var authentication = Users.authenticationOf(context);
    if (authentication != null && !state.isOf(authentication.getName())) save(session, context, authentication);
  }

  private SessionState load() {
    var session = request.getSession(false);
    if (session == null) return SessionState.ANONYMOUS;
    loadedId = session.getId();
    Authentication authentication;
    SessionState stored;
    try {
      synchronized (WebUtils.getSessionMutex(session)) {
        authentication = Users.authenticationOf(session.getAttribute(SPRING_SECURITY_CONTEXT_KEY));
        stored = SessionState.decode(session.getAttribute(SessionState.ATTRIBUTE));
      }
    } catch (IllegalStateException invalidatedByAnotherRequest) {
      return SessionState.ANONYMOUS;
    }
    if (authentication == null) return SessionState.ANONYMOUS;
    var user = Users.nameOf(authentication);
    if (stored.isOf(user)) return stored;
    var administrator = Users.administratorOf(authentication);
    if (administrator == null) return new SessionState(List.of(Login.withoutSecret(user)), 0, 0);
    return new SessionState(List.of(Login.withoutSecret(administrator), new Login(user, "", true)), 0, 0);
  }

  private void admitCookies() {
    for (var rememberMe : rememberMes) {
      var login = rememberMe.isIn(request) ? rememberMe.loginIn(request) : null;
      if (login == null) continue;
      if (records.exists(login)) {
        remembered = login;
      } else {
        logRefusal(login);
        forgetCookies();
      }
      return;
    }
  }

  private SessionState stateFor(Authentication authentication, long ttlS) {
    var user = Users.nameOf(authentication);
    var admitted = state.current() == null ? ended : state;
    var chain = admitted.chain();
    if (admitted.isOf(user)) return admitted;
    int at = admitted.indexOf(user);
    if (at >= 0) {
      chain.subList(at + 1, chain.size()).forEach(records::logOut);
      return new SessionState(chain.subList(0, at + 1), 0, admitted.ttlS());
    }
    if (isRemembered(authentication)) {
      var login = rememberedLogin(user);
      var cookie = presentedCookie();
      return new SessionState(List.of(login), 0, cookie == null ? 0 : RememberMe.durationS(cookie));
    }
    var administrator = Users.administratorOf(authentication);
    boolean isSuccessHandler = origin == Origin.LOGIN_FILTER && request.getAttribute(DISPATCHED) == null;
    if (administrator == null && (chain.isEmpty() || isSuccessHandler)) {
      chain.forEach(records::logOut);
      return freshState(user, ttlS);
    }
    // SwitchUserFilter ends one impersonation when it starts the next.
    int administratorAt = admitted.indexOf(administrator);
    var next = new ArrayList<>(administratorAt < 0 ? chain : chain.subList(0, administratorAt + 1));
    chain.subList(next.size(), chain.size()).forEach(records::logOut);
    next.add(create(user, true, ttlS));
    return new SessionState(next, 0, admitted.ttlS());
  }

  private SessionState freshState(String user, long ttlS) {
    if (origin == Origin.EARLIER_REQUEST) origin = Origin.THIS_REQUEST;
    return new SessionState(List.of(create(user, false, ttlS)), System.currentTimeMillis(), ttlS);
  }

  private Login create(String user, boolean isImpersonation, long ttlS) {
    var wanted = new Login(user, "", isImpersonation);
    return records.create(wanted, isMachine, ttlS, request.getHeader("User-Agent"), request.getRemoteAddr());
  }

  /** Spring's filter catches the exception, deletes its cookie, and continues without a user. */
  private Login rememberedLogin(String user) {
    if (remembered != null && remembered.user().equals(user)) return remembered;
    var old = Login.withoutSecret(user);
    if (records.exists(old)) return old;
    logRefusal(old);
    isForgotten = true;
    forgetUser();
    throw new RememberMeAuthenticationException("This login has no record");
  }

  private void store(HttpSession session, SessionState next) {
    if (next.equals(state) && session.getAttribute(SessionState.ATTRIBUTE) != null) return;
    synchronized (WebUtils.getSessionMutex(session)) {
      boolean hasNewSecret = !state.chain().containsAll(next.chain());
      if (hasNewSecret && session.getId().equals(loadedId)) {
        requireUncommitted();
        request.changeSessionId();
      }
      session.setAttribute(SessionState.ATTRIBUTE, next.encode());
    }
    state = next;
  }

  /** Makes the records outlast this idle time. */
  private void outlast(long ttlS) {
    if (state.chain().isEmpty() || ttlS <= state.ttlS()) return;
    state.chain().stream().filter(Login::hasSecret).forEach(login -> records.setTtl(login, ttlS));
    store(request.getSession(), new SessionState(state.chain(), state.authenticatedMs(), ttlS));
  }

  private void issueCompanion() {
    if (issued == null || state.chain().isEmpty() || !state.chain().get(0).hasSecret()) return;
    outlast(RememberMe.durationS(issued));
    response.addCookie(RememberMe.companionOf(issued, state.chain().get(0).encode()));
  }

  /** The attributes of the request's "remember me" cookie, or null if it has none. */
  private @Nullable Cookie presentedCookie() {
    var presented = rememberMes.stream().filter(rememberMe -> rememberMe.isIn(request)).findFirst();
    return presented.map(rememberMe -> rememberMe.blank(request, response)).orElse(null);
  }

  /** Refuses the request unless these of its records still exist. */
  private void recheck(List<Login> logins) {
    for (var login : logins) {
      if (!exists(login)) throw refusal(login);
    }
  }

  /** A check by the request that has logged in must not count as the browser's return. */
  private boolean exists(Login login) {
    return origin == Origin.EARLIER_REQUEST ? records.exists(login) : records.setTtl(login, state.ttlS());
  }

  private InsufficientAuthenticationException refusal(Login gone) {
    logRefusal(gone);
    ended = state;
    clear();
    return new InsufficientAuthenticationException("This login has ended");
  }

  private void clear() {
    state = SessionState.ANONYMOUS;
    clearSession();
    forgetCookies();
    forgetUser();
  }

  /** Spring's own logout would also revoke the "remember me" tokens of the user's other devices. */
  private void clearSession() {
    var session = request.getSession(false);
    try {
      if (session != null) session.invalidate();
    } catch (IllegalStateException error) {
      LOG.debug("Another request has invalidated the session", error);
    }
  }

  private void forgetCookies() {
    isForgotten = true;
    var cookie = presentedCookie();
    if (cookie == null) return;
    cookie.setMaxAge(0);
    response.addCookie(cookie);
    response.addCookie(RememberMe.companionOf(cookie, ""));
  }

  private void forgetUser() {
    holder.clearContext();
    request.removeAttribute(RequestAttributeSecurityContextRepository.DEFAULT_REQUEST_ATTR_NAME);
  }

  /** After a failure, the request has no user, not even on its error page. */
  private void failingClosed(Runnable work) {
    try {
      work.run();
    } catch (LoginsException error) {
      hasFailed = true;
      forgetUser();
      throw error;
    }
  }

  private Login current() {
    var login = state.current();
    if (login == null || isLeaving || hasFailed) {
      throw new InsufficientAuthenticationException("The session has no login. Save the security context first");
    }
    return login;
  }

  private Login confirmed() {
    var login = current();
    if (!isConfirmed()) throw new InsufficientAuthenticationException("Log in again to end a device");
    return login;
  }

  private void requireUncommitted() {
    if (response.isCommitted()) throw new LoginsException("the session's ID must change, but the response has begun.");
  }

  private boolean isRememberMe(Cookie cookie) {
    return rememberMes.stream().anyMatch(rememberMe -> rememberMe.is(cookie));
  }

  private static boolean isRemembered(Authentication authentication) {
    return authentication instanceof RememberMeAuthenticationToken;
  }

  private static long ttlOf(HttpSession session) {
    return session.getMaxInactiveInterval() > 0 ? session.getMaxInactiveInterval() : FOREVER_S;
  }

  private static void logRefusal(Login login) {
    var reason = login.hasSecret() ? "it has ended or expired" : "it is from before the starter, or lacks its cookie";
    var user = LINE_BREAKING.matcher(login.user()).replaceAll("?");
    LOG.info("Holdfast logins: refused a login of user \"" + user + "\": " + reason);
  }
}
