package holdfast.logins;

import jakarta.servlet.DispatcherType;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.Cookie;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpSession;
import java.io.IOException;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.core.Ordered;
import org.springframework.security.core.context.SecurityContextHolderStrategy;
import org.springframework.security.web.util.OnCommittedResponseWrapper;

/** Runs between Spring Session's filter and Spring Security's, admits each request, and watches its session. */
final class LoginsFilter implements Filter {
  private static final String ATTRIBUTE = RequestLogins.class.getName();
  private static final ThreadLocal<RequestLogins> CURRENT = new ThreadLocal<>();
  /** Spring Session's filter has HIGHEST_PRECEDENCE + 50, and Spring Security's has -100. */
  private static final int ORDER = Ordered.HIGHEST_PRECEDENCE + 100;

  private final Records records;
  private final Users users;
  private final SessionLimits limits;
  private final Supplier<SecurityContextHolderStrategy> holder;
  private final Supplier<List<RememberMe>> rememberMes;
  private final AtomicBoolean hasReported = new AtomicBoolean();

  LoginsFilter(
      Records records,
      Users users,
      SessionLimits limits,
      Supplier<SecurityContextHolderStrategy> holder,
      Supplier<List<RememberMe>> rememberMes) {
    this.records = records;
    this.users = users;
    this.limits = limits;
    this.holder = holder;
    this.rememberMes = rememberMes;
  }

  /** Inspects the application's "remember me" services. */
  void checkAtStartup() {
    rememberMes.get();
  }

  FilterRegistrationBean<LoginsFilter> registration() {
    var registration = new FilterRegistrationBean<>(this);
    registration.setOrder(ORDER);
    registration.setDispatcherTypes(EnumSet.allOf(DispatcherType.class));
    return registration;
  }

  static @Nullable RequestLogins loginsOf(ServletRequest request) {
    return (RequestLogins) request.getAttribute(ATTRIBUTE);
  }

  /** The logins of the request that this thread serves, for events and calls that carry no request. */
  static @Nullable RequestLogins current() {
    return CURRENT.get();
  }

  void reportUnseenLogin() {
    if (hasReported.getAndSet(true)) return;
    LogFactory.getLog(HoldfastLogins.class).error("Holdfast logins: a login was not stored in the session's attribute"
        + " SPRING_SECURITY_CONTEXT, so it has no record, and cannot be ended. Use the default"
        + " SecurityContextRepository and filter order, and a filter chain that is not stateless.");
  }

  @Override
  public void doFilter(ServletRequest servletRequest, ServletResponse servletResponse, FilterChain chain)
      throws IOException, ServletException {
    var request = (HttpServletRequest) servletRequest;
    var response = (HttpServletResponse) servletResponse;
    var logins = loginsOf(request);
    if (logins != null) logins.onFurtherDispatch();
    if (logins != null && logins == CURRENT.get()) {
      // A forward or an include runs within the dispatch that is already watched.
      chain.doFilter(request, response);
      return;
    }
    // An error page and an asynchronous result pass through the filters again.
    if (logins == null) {
      logins = new RequestLogins(request, response, records, users, holder.get(), rememberMes.get());
      request.setAttribute(ATTRIBUTE, logins);
      logins.admit();
    }
    if (logins.hasFailed() && request.getDispatcherType() == DispatcherType.ERROR) {
      response = new FailedResponse(response);
    }
    CURRENT.set(logins);
    try {
      chain.doFilter(new WatchedRequest(request, logins), new WatchedResponse(response, logins));
    } finally {
      CURRENT.remove();
      logins.settle();
    }
    limits.track(request, logins.session.state());
    if (logins.hasUnsavedLogin()) reportUnseenLogin();
  }

  private final class WatchedRequest extends HttpServletRequestWrapper {
    private final RequestLogins logins;

    WatchedRequest(HttpServletRequest request, RequestLogins logins) {
      super(request);
      this.logins = logins;
    }

    @Override
    public HttpSession getSession() {
      return getSession(true);
    }

    @Override
    public @Nullable HttpSession getSession(boolean create) {
      var session = super.getSession(create);
      return session == null ? null : WatchedSession.of(session, LoginsFilter.this, logins);
    }

    @Override
    public String changeSessionId() {
      return logins.session.changeId();
    }

    @Override
    public Cookie @Nullable [] getCookies() {
      var cookies = super.getCookies();
      if (cookies == null) return null;
      return Stream.of(cookies).filter(cookie -> !logins.cookies.hides(cookie)).toArray(Cookie[]::new);
    }
  }

  private static final class WatchedResponse extends OnCommittedResponseWrapper {
    private final RequestLogins logins;

    WatchedResponse(HttpServletResponse response, RequestLogins logins) {
      super(response);
      this.logins = logins;
    }

    @Override
    public void addCookie(Cookie cookie) {
      logins.onCookie(cookie);
      super.addCookie(cookie);
    }

    @Override
    protected void onResponseCommitted() {
      logins.settle();
    }
  }
}
