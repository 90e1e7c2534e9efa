package holdfast.logins;

import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.annotation.web.configurers.AbstractHttpConfigurer;
import org.springframework.security.config.annotation.web.configurers.LogoutConfigurer;

/**
 * Adds a logout handler to every filter chain, through spring.factories. The handler runs before the session is
 * deleted, and also for a remembered device whose session has expired.
 */
final class LogoutHook extends AbstractHttpConfigurer<LogoutHook, HttpSecurity> {
  @Override
  @SuppressWarnings("unchecked")
  public void init(HttpSecurity http) {
    LogoutConfigurer<HttpSecurity> logout = http.getConfigurer(LogoutConfigurer.class);
    if (logout == null) return;
    logout.addLogoutHandler((request, response, authentication) -> {
      var logins = LoginsFilter.loginsOf(request);
      if (logins != null) logins.logOut(Reasons.LOGOUT);
    });
  }
}
