package holdfast.logins;

import static org.springframework.security.web.context.HttpSessionSecurityContextRepository.SPRING_SECURITY_CONTEXT_KEY;

import jakarta.servlet.ServletContext;
import jakarta.servlet.http.HttpSession;
import java.util.Enumeration;
import org.jspecify.annotations.Nullable;
import org.springframework.web.util.WebUtils;

/** Tells a request's logins what happens to the session's security context. */
final class WatchedSession implements HttpSession {
  private final HttpSession session;
  private final LoginsFilter filter;
  private final RequestLogins logins;

  WatchedSession(HttpSession session, LoginsFilter filter, RequestLogins logins) {
    this.session = session;
    this.filter = filter;
    this.logins = logins;
  }

  @Override
  public @Nullable Object getAttribute(String name) {
    // Spring would otherwise lock this wrapper, which no other request shares.
    if (WebUtils.SESSION_MUTEX_ATTRIBUTE.equals(name)) return WebUtils.getSessionMutex(session);
    return SPRING_SECURITY_CONTEXT_KEY.equals(name) && logins.hasFailed() ? null : session.getAttribute(name);
  }

  @Override
  public void setAttribute(String name, @Nullable Object value) {
    var authentication = Users.authenticationOf(value);
    if (!SPRING_SECURITY_CONTEXT_KEY.equals(name)) {
      if (authentication != null) filter.reportUnseenLogin();
      session.setAttribute(name, value);
    } else if (authentication == null) {
      session.setAttribute(name, value);
      logins.onUserRemoved();
    } else {
      logins.save(session, value, authentication);
    }
  }

  @Override
  public void removeAttribute(String name) {
    session.removeAttribute(name);
    if (SPRING_SECURITY_CONTEXT_KEY.equals(name)) logins.onUserRemoved();
  }

  @Override
  public void invalidate() {
    logins.onUserRemoved();
    session.invalidate();
  }

  @Override
  public void setMaxInactiveInterval(int seconds) {
    session.setMaxInactiveInterval(seconds);
    // An application can keep a session beyond its request, whose objects the container then reuses.
    if (LoginsFilter.current() == logins) logins.onTimeoutChange(session);
  }

  @Override
  public int getMaxInactiveInterval() {
    return session.getMaxInactiveInterval();
  }

  @Override
  public Enumeration<String> getAttributeNames() {
    return session.getAttributeNames();
  }

  @Override
  public String getId() {
    return session.getId();
  }

  @Override
  public long getCreationTime() {
    return session.getCreationTime();
  }

  @Override
  public long getLastAccessedTime() {
    return session.getLastAccessedTime();
  }

  @Override
  public ServletContext getServletContext() {
    return session.getServletContext();
  }

  @Override
  public boolean isNew() {
    return session.isNew();
  }

  @Override
  public Accessor getAccessor() {
    return session.getAccessor();
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof WatchedSession watched && session.equals(watched.session);
  }

  @Override
  public int hashCode() {
    return session.hashCode();
  }
}
