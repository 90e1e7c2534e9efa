package holdfast.logins;

import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.springframework.security.core.Authentication;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Derives the alias of an {@link Identity} from a principal. */
final class Aliases {
  private static final String LDAP_USER = "org.springframework.security.ldap.userdetails.LdapUserDetails";

  private Aliases() {}

  static @Nullable Owner of(Authentication authentication) {
    var principal = authentication.getPrincipal();
    if (principal == null) return null;
    var id = idOf(principal);
    if (id != null) return new Owner(classOf(principal) + ":", id);
    var types = ClassUtils.getAllInterfacesAsSet(principal);
    if (types.stream().noneMatch(type -> type.getName().equals(LDAP_USER))) return null;
    // A directory ignores case and repeated spaces, but Spring keeps the name as it was typed.
    var name = authentication.getName().strip().replaceAll(" +", " ").toLowerCase(Locale.ROOT);
    return name.equals(authentication.getName()) ? null : Owner.named(name);
  }

  private static @Nullable String idOf(Object principal) {
    var getId = ReflectionUtils.findMethod(principal.getClass(), "getId");
    // In Spring Security's own principals, such as Jwt, this is the ID of a token.
    if (getId == null || getId.getDeclaringClass().getName().startsWith("org.springframework.security.")) return null;
    ReflectionUtils.makeAccessible(getId);
    var id = ReflectionUtils.invokeMethod(getId, principal);
    // All principals whose field was never set would share these.
    return Users.isId(id) && !id.toString().matches("0?") ? id.toString() : null;
  }

  private static String classOf(Object principal) {
    return ClassUtils.getUserClass(principal).getName().replaceFirst("\\$HibernateProxy.*", "");
  }
}
