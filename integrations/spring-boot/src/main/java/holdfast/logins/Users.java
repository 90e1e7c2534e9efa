package holdfast.logins;

import java.security.Principal;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.security.authentication.AnonymousAuthenticationToken;
import org.springframework.security.authentication.RememberMeAuthenticationToken;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.AuthenticatedPrincipal;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.context.SecurityContext;
import org.springframework.security.core.userdetails.UserDetails;
import org.springframework.security.web.authentication.switchuser.SwitchUserGrantedAuthority;

/**
 * Finds the users in Spring Security's objects.
 *
 * @param ids the application's function, without which a user is the principal's name
 */
record Users(@Nullable LoginUserId ids, LoginLimit limits) {
  /** Returns null unless the session's attribute has a user. */
  static @Nullable Authentication authenticationOf(@Nullable Object attribute) {
    var authentication = attribute instanceof SecurityContext context ? context.getAuthentication() : null;
    return authentication instanceof AnonymousAuthenticationToken ? null : authentication;
  }

  static boolean isRemembered(Authentication authentication) {
    return authentication instanceof RememberMeAuthenticationToken;
  }

  String idOf(Authentication authentication) {
    if (ids == null) return nameOf(authentication);
    var id = call("the bean LoginUserId", () -> ids.of(authentication));
    if (isId(id) && !id.toString().isEmpty()) return id.toString();
    throw new LoginsException("the bean LoginUserId must return text that is not empty, an integer or a UUID.");
  }

  Identity identityOf(Authentication authentication) {
    var name = idOf(authentication);
    return new Identity(name, ids == null ? call("the principal's getId()", () -> Aliases.of(authentication)) : null);
  }

  Identity identityOf(UserDetails account) {
    return identityOf(UsernamePasswordAuthenticationToken.authenticated(account, null, List.of()));
  }

  /** For a login that may never reach a session, as in a stateless chain, and then needs no ID. */
  String idOrEmpty(Authentication authentication) {
    try {
      return idOf(authentication);
    } catch (LoginsException error) {
      return "";
    }
  }

  @Nullable Integer limitOf(Authentication authentication) {
    var limit = call("the bean LoginLimit", () -> limits.of(authentication));
    if (limit != null && limit < 1) throw new LoginsException("the bean LoginLimit must return at least 1, or null.");
    return limit;
  }

  /** The user who became this one through SwitchUserFilter, or null. */
  @Nullable String administratorOf(Authentication authentication) {
    for (var authority : authentication.getAuthorities()) {
      if (authority instanceof SwitchUserGrantedAuthority switched) return idOf(switched.getSource());
    }
    return null;
  }

  private static String nameOf(Authentication authentication) {
    var name = authentication.getName();
    var principal = authentication.getPrincipal();
    boolean hasName = principal instanceof UserDetails || principal instanceof AuthenticatedPrincipal
        || principal instanceof Principal || isId(principal);
    // For any other principal, Spring falls back on toString(), which could change or be the same for all users.
    if (name == null || name.isEmpty() || !hasName && name.equals(String.valueOf(principal))) {
      throw new LoginsException("the principal has no name. Declare a bean LoginUserId that returns its lasting ID.");
    }
    return name;
  }

  static boolean isId(@Nullable Object id) {
    return id instanceof CharSequence || id instanceof Integer || id instanceof Long || id instanceof UUID;
  }

  private static <T> @Nullable T call(String name, Supplier<T> function) {
    try {
      return function.get();
    } catch (RuntimeException error) {
      throw new LoginsException(name + " failed.", error);
    }
  }
}
