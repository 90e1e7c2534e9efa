package holdfast.logins;

import static org.springframework.security.web.context.HttpSessionSecurityContextRepository.SPRING_SECURITY_CONTEXT_KEY;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpSession;
import java.util.List;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.security.core.Authentication;
import org.springframework.web.util.WebUtils;

/** Keeps one request's {@link SessionState} in its session, whose ID changes whenever it gets a new secret. */
final class LoginSession {
  /** For a session that never expires. Browsers keep no cookie for longer. */
  private static final long FOREVER_S = 400 * 86_400;

  final Leftovers leftovers = new Leftovers();

  private final HttpServletRequest request;
  private final HttpServletResponse response;

  private SessionState state = SessionState.ANONYMOUS;
  /** The session ID that somebody else may know. */
  private @Nullable String loadedId;
  /** As this request loaded or stored it. Another request may since have put its own into a shared session object. */
  private @Nullable Object context;
  private boolean hasLostUser;

  LoginSession(HttpServletRequest request, HttpServletResponse response) {
    this.request = request;
    this.response = response;
  }

  static long ttlOf(HttpSession session) {
    return session.getMaxInactiveInterval() > 0 ? session.getMaxInactiveInterval() : FOREVER_S;
  }

  /** What the session claims. A user for whom it has no secret logged in before the starter. */
  SessionState load(Users users) {
    var session = request.getSession(false);
    if (session == null) return SessionState.ANONYMOUS;
    loadedId = session.getId();
    Authentication authentication;
    SessionState stored;
    try {
      synchronized (WebUtils.getSessionMutex(session)) {
        context = session.getAttribute(SPRING_SECURITY_CONTEXT_KEY);
        authentication = Users.authenticationOf(context);
        stored = SessionState.in(session::getAttribute);
        if (authentication != null && (stored.chain().size() > 1 || users.administratorOf(authentication) != null)) {
          leftovers.noteAllOf(session);
        }
      }
    } catch (IllegalStateException invalidatedByAnotherRequest) {
      return SessionState.ANONYMOUS;
    }
    if (authentication == null) return SessionState.ANONYMOUS;
    var user = users.idOf(authentication);
    if (stored.isOf(user)) return stored;
    var administrator = users.administratorOf(authentication);
    if (administrator == null) return new SessionState(List.of(Login.withoutSecret(user)), 0, 0, 0);
    return new SessionState(List.of(Login.withoutSecret(administrator), new Login(user, "", true)), 0, 0, 0);
  }

  /** The session's idle time, or 0 without a session. */
  long ttlS() {
    var session = request.getSession(false);
    return session == null ? 0 : ttlOf(session);
  }

  /** Empties the session if the request arrived as an impersonation. */
  void abandonImpersonation() {
    leftovers.removeFrom(request.getSession(false));
  }

  SessionState state() {
    return state;
  }

  /** Sets the request's state, and leaves the session as it is. */
  void adopt(SessionState next) {
    state = next;
  }

  @Nullable Object context() {
    return context;
  }

  void store(SessionState next) {
    write(request.getSession(), next);
  }

  /** Requests share a container's session object, so none may see a context without its state. */
  void store(HttpSession session, SessionState next, Object context) {
    synchronized (WebUtils.getSessionMutex(session)) {
      write(session, next);
      session.setAttribute(SPRING_SECURITY_CONTEXT_KEY, context);
    }
    this.context = context;
    hasLostUser = false;
  }

  /** The application has invalidated the session, or removed its user. */
  void onUserRemoved() {
    hasLostUser = true;
  }

  boolean hasLostUser() {
    return hasLostUser;
  }

  void forgetLoss() {
    hasLostUser = false;
  }

  /** Requests share a container's session object, so one with a replaced secret could otherwise get the new ID. */
  String changeId() {
    var session = request.getSession(false);
    if (session == null) return request.changeSessionId();
    synchronized (WebUtils.getSessionMutex(session)) {
      var stored = SessionState.in(session::getAttribute);
      var own = state.current();
      if (own != null && stored.isOf(own.user()) && !own.equals(stored.current())) {
        throw new IllegalStateException("Another request has replaced this session's login");
      }
      return request.changeSessionId();
    }
  }

  void invalidate() {
    state = SessionState.ANONYMOUS;
    var session = request.getSession(false);
    try {
      if (session != null) session.invalidate();
    } catch (IllegalStateException error) {
      LogFactory.getLog(HoldfastLogins.class).debug("Another request has invalidated the session", error);
    }
  }

  void requireUncommitted() {
    if (response.isCommitted()) throw new LoginsException("the session's ID must change, but the response has begun.");
  }

  private void write(HttpSession session, SessionState next) {
    if (next.equals(state) && session.getAttribute(SessionState.ATTRIBUTE) != null) return;
    synchronized (WebUtils.getSessionMutex(session)) {
      boolean hasNewSecret = !state.chain().containsAll(next.chain());
      if (hasNewSecret && session.getId().equals(loadedId)) {
        requireUncommitted();
        request.changeSessionId();
      }
      next.writeTo(session);
    }
    state = next;
  }
}
