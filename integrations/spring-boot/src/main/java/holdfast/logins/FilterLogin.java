package holdfast.logins;

import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.security.web.authentication.AbstractAuthenticationProcessingFilter;
import org.springframework.util.ReflectionUtils;

/**
 * How far a request has come since one of Spring Security's filters logged it in. A success handler may replace the
 * principal, as many do after oauth2Login. Any later change of the user is an impersonation.
 *
 * @param unsavedUser the user whom the filter authenticated, while the session does not have that user yet
 */
record FilterLogin(Stage stage, @Nullable String unsavedUser) {
  static final FilterLogin NONE = new FilterLogin(Stage.NONE, null);
  static final FilterLogin CONTINUED = new FilterLogin(Stage.CONTINUED, null);

  enum Stage { NONE, IN_SUCCESS_HANDLER, CONTINUED }

  static FilterLogin unsaved(String user) {
    return new FilterLogin(Stage.NONE, user);
  }

  /** Other filters than those of login pages, such as those for pre-authentication, have no success handler. */
  static FilterLogin by(Class<?> filter) {
    if (!AbstractAuthenticationProcessingFilter.class.isAssignableFrom(filter)) return NONE;
    return endsWithSuccessHandler(filter) ? new FilterLogin(Stage.IN_SUCCESS_HANDLER, null) : CONTINUED;
  }

  FilterLogin saved() {
    return new FilterLogin(stage, null);
  }

  boolean isSaved() {
    return stage != Stage.NONE;
  }

  boolean isInSuccessHandler() {
    return stage == Stage.IN_SUCCESS_HANDLER;
  }

  /** A filter that overrides one of these methods can pass the request on, to a filter that changes the user. */
  private static boolean endsWithSuccessHandler(Class<?> filter) {
    return Stream.of("successfulAuthentication", "doFilter")
        .map(name -> ReflectionUtils.findMethod(filter, name, (Class<?>[]) null))
        .allMatch(found -> found != null && found.getDeclaringClass() == AbstractAuthenticationProcessingFilter.class);
  }
}
