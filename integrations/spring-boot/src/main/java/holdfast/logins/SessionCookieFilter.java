package holdfast.logins;

import static java.nio.charset.StandardCharsets.UTF_8;

import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpServletResponseWrapper;
import java.io.IOException;
import java.util.Base64;
import java.util.List;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.core.Ordered;

/**
 * Keeps Spring Session from deleting the cookie of a refused impersonation. If that request has overlapped the return
 * to the administrator, the browser's cookie already names her new session.
 */
final class SessionCookieFilter implements Filter {
  /** Holds the beginning of the header that would delete the cookie. */
  private static final String ATTRIBUTE = SessionCookieFilter.class.getName();
  /** Just before Spring Session's filter, which writes to the response that it was given. */
  private static final int ORDER = Ordered.HIGHEST_PRECEDENCE + 49;

  /** Call it before the session is invalidated. The application may have renamed the cookie, so its value tells. */
  static void keepCookie(HttpServletRequest request) {
    var session = request.getSession(false);
    var cookies = request.getCookies();
    if (session == null || cookies == null) return;
    var values = List.of(session.getId(), Base64.getEncoder().encodeToString(session.getId().getBytes(UTF_8)));
    for (var cookie : cookies) {
      if (values.contains(cookie.getValue())) request.setAttribute(ATTRIBUTE, cookie.getName() + "=;");
    }
  }

  FilterRegistrationBean<SessionCookieFilter> registration() {
    var registration = new FilterRegistrationBean<>(this);
    registration.setOrder(ORDER);
    return registration;
  }

  @Override
  public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
      throws IOException, ServletException {
    chain.doFilter(request, new HttpServletResponseWrapper((HttpServletResponse) response) {
      @Override
      public void addHeader(String name, String value) {
        boolean isDeletion = "Set-Cookie".equals(name) && value != null
            && request.getAttribute(ATTRIBUTE) instanceof String deletion && value.startsWith(deletion);
        if (!isDeletion) super.addHeader(name, value);
      }
    });
  }
}
