package holdfast.logins;

import jakarta.servlet.http.Cookie;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpServletResponseWrapper;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.authentication.rememberme.AbstractRememberMeServices;
import org.springframework.security.web.authentication.rememberme.RememberMeAuthenticationFilter;
import org.springframework.security.web.authentication.rememberme.TokenBasedRememberMeServices;
import org.springframework.util.ReflectionUtils;
import org.springframework.web.util.WebUtils;

/**
 * A "remember me" cookie of the application, and the starter's companion to it, which holds the login's secret.
 * Spring shows that cookie's settings only to subclasses, so this class calls three protected methods by reflection.
 */
final class RememberMe {
  private static final String SUFFIX = "-holdfast";

  private final AbstractRememberMeServices services;
  private final Method getValidity = protectedMethod("getTokenValiditySeconds");
  private final Method setCookie =
      protectedMethod("setCookie", String[].class, int.class, HttpServletRequest.class, HttpServletResponse.class);
  private final String name;

  private RememberMe(AbstractRememberMeServices services) {
    this.services = services;
    this.name = (String) call(protectedMethod("getCookieName"));
  }

  /** Runs at startup, so a missing method stops the application. */
  static List<RememberMe> allOf(Stream<SecurityFilterChain> chains) {
    return chains.flatMap(chain -> chain.getFilters().stream())
        .map(filter -> filter instanceof RememberMeAuthenticationFilter found ? found.getRememberMeServices() : null)
        .filter(AbstractRememberMeServices.class::isInstance)
        .map(services -> new RememberMe((AbstractRememberMeServices) services))
        .toList();
  }

  /** Has the attributes of the "remember me" cookie. */
  static Cookie companionOf(Cookie cookie, String value) {
    var companion = new Cookie(cookie.getName() + SUFFIX, value);
    cookie.getAttributes().forEach(companion::setAttribute);
    companion.setHttpOnly(true);
    return companion;
  }

  /** Spring accepts a cookie that lasts until the browser closes for two weeks. */
  static long durationS(Cookie cookie) {
    return cookie.getMaxAge() < 0 ? AbstractRememberMeServices.TWO_WEEKS_S : cookie.getMaxAge();
  }

  boolean is(Cookie cookie) {
    return name.equals(cookie.getName());
  }

  boolean isSigned() {
    return services instanceof TokenBasedRememberMeServices;
  }

  boolean isIn(HttpServletRequest request) {
    return WebUtils.getCookie(request, name) != null;
  }

  /** The login in the request's companion cookie, or null. */
  @Nullable Login loginIn(HttpServletRequest request) {
    var companion = WebUtils.getCookie(request, name + SUFFIX);
    var login = companion == null ? null : Login.decode(companion.getValue());
    return login != null && login.hasSecret() && !login.isImpersonation() ? login : null;
  }

  /** The cookie that Spring would set in this request, without its value. The response stays as it is. */
  Cookie blank(HttpServletRequest request, HttpServletResponse response) {
    var cookies = new ArrayList<Cookie>();
    var recorder = new HttpServletResponseWrapper(response) {
      @Override
      public void addCookie(Cookie cookie) {
        cookies.add(cookie);
      }

      /** Some subclasses write the header themselves. */
      @Override
      public void addHeader(String header, String value) {}
    };
    call(setCookie, new String[] {"token"}, call(getValidity), request, recorder);
    if (cookies.isEmpty()) throw new LoginsException("RememberMeServices must set their cookie with addCookie().");
    cookies.get(0).setValue("");
    return cookies.get(0);
  }

  private static Method protectedMethod(String name, Class<?>... types) {
    var method = ReflectionUtils.findMethod(AbstractRememberMeServices.class, name, types);
    return SpringVersion.required(method, "AbstractRememberMeServices." + name);
  }

  private Object call(Method method, Object... arguments) {
    return ReflectionUtils.invokeMethod(method, services, arguments);
  }
}
