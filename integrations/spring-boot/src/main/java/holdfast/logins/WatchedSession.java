package holdfast.logins;

import static org.springframework.security.web.context.HttpSessionSecurityContextRepository.SPRING_SECURITY_CONTEXT_KEY;

import jakarta.servlet.http.HttpSession;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import org.jspecify.annotations.Nullable;
import org.springframework.web.util.WebUtils;

/**
 * Tells a request's logins what happens to the session's security context. It is a proxy, because HttpSession has other
 * methods in Spring Boot 3 than in 4.
 */
record WatchedSession(HttpSession session, LoginsFilter filter, RequestLogins logins) implements InvocationHandler {
  static HttpSession of(HttpSession session, LoginsFilter filter, RequestLogins logins) {
    if (watcherOf(session) != null) return session;
    Class<?>[] types = {HttpSession.class};
    var watcher = new WatchedSession(session, filter, logins);
    return (HttpSession) Proxy.newProxyInstance(HttpSession.class.getClassLoader(), types, watcher);
  }

  @Override
  public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
    switch (method.getName()) {
      case "getAttribute" -> {
        return getAttribute((String) arguments[0]);
      }
      case "equals" -> {
        var other = watcherOf(arguments[0]);
        return other != null && session.equals(other.session);
      }
      case "setAttribute" -> setAttribute((String) arguments[0], arguments[1]);
      case "removeAttribute" -> removeAttribute((String) arguments[0]);
      case "setMaxInactiveInterval" -> setMaxInactiveInterval((Integer) arguments[0]);
      case "invalidate" -> {
        logins.session.onUserRemoved();
        logins.session.leftovers.onInvalidation();
        session.invalidate();
      }
      default -> {
        try {
          return method.invoke(session, arguments);
        } catch (InvocationTargetException error) {
          throw error.getCause();
        }
      }
    }
    return null;
  }

  private @Nullable Object getAttribute(String name) {
    // Spring would otherwise lock this proxy, which no other request shares.
    if (WebUtils.SESSION_MUTEX_ATTRIBUTE.equals(name)) return WebUtils.getSessionMutex(session);
    return SPRING_SECURITY_CONTEXT_KEY.equals(name) && logins.hasFailed() ? null : session.getAttribute(name);
  }

  private void setAttribute(String name, @Nullable Object value) {
    var authentication = Users.authenticationOf(value);
    if (!SPRING_SECURITY_CONTEXT_KEY.equals(name)) {
      if (authentication != null) filter.reportUnseenLogin();
      logins.session.leftovers.onWrite(name, value);
      session.setAttribute(name, value);
    } else if (authentication == null) {
      session.setAttribute(name, value);
      logins.session.onUserRemoved();
    } else {
      logins.save(session, value, authentication);
    }
  }

  private void removeAttribute(String name) {
    session.removeAttribute(name);
    if (SPRING_SECURITY_CONTEXT_KEY.equals(name)) logins.session.onUserRemoved();
  }

  private void setMaxInactiveInterval(int seconds) {
    session.setMaxInactiveInterval(seconds);
    // An application can keep a session beyond its request, whose objects the container then reuses.
    if (LoginsFilter.current() == logins) logins.onTimeoutChange(session);
  }

  private static @Nullable WatchedSession watcherOf(@Nullable Object session) {
    boolean isProxy = session != null && Proxy.isProxyClass(session.getClass());
    return isProxy && Proxy.getInvocationHandler(session) instanceof WatchedSession watcher ? watcher : null;
  }
}
