/** Keeps a login record in Holdfast for each login of Spring Security. Applications use {@link HoldfastLogins}. */
@NullMarked
package holdfast.logins;

import org.jspecify.annotations.NullMarked;
