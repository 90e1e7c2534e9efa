package holdfast.logins;

import java.security.Principal;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.security.authentication.AnonymousAuthenticationToken;
import org.springframework.security.core.AuthenticatedPrincipal;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.context.SecurityContext;
import org.springframework.security.core.userdetails.UserDetails;
import org.springframework.security.web.authentication.switchuser.SwitchUserGrantedAuthority;

/** Finds the users in Spring Security's objects. */
final class Users {
  private Users() {}

  /** Returns null unless the session's attribute has a user. */
  static @Nullable Authentication authenticationOf(@Nullable Object attribute) {
    var authentication = attribute instanceof SecurityContext context ? context.getAuthentication() : null;
    return authentication instanceof AnonymousAuthenticationToken ? null : authentication;
  }

  static String nameOf(Authentication authentication) {
    var name = authentication.getName();
    var principal = authentication.getPrincipal();
    boolean hasName = principal instanceof UserDetails || principal instanceof AuthenticatedPrincipal
        || principal instanceof Principal || principal instanceof CharSequence || principal instanceof Integer
        || principal instanceof Long || principal instanceof UUID;
    // For any other principal, Spring falls back on toString(), which could change or be the same for all users.
    if (name == null || name.isEmpty() || !hasName && name.equals(String.valueOf(principal))) {
      throw new LoginsException("the principal has no name. Let it implement UserDetails or java.security.Principal.");
    }
    return name;
  }

  /** The user who became this one through SwitchUserFilter, or null. */
  static @Nullable String administratorOf(Authentication authentication) {
    for (var authority : authentication.getAuthorities()) {
      if (authority instanceof SwitchUserGrantedAuthority switched) return nameOf(switched.getSource());
    }
    return null;
  }
}
