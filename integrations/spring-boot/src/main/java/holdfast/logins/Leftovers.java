package holdfast.logins;

import static org.springframework.security.web.context.HttpSessionSecurityContextRepository.SPRING_SECURITY_CONTEXT_KEY;

import jakarta.servlet.http.HttpSession;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.web.util.WebUtils;

/**
 * The attributes that an impersonation's session had before this request. They must go if it ends without a return,
 * because one may name the administrator, whom the application's own way back would then log in.
 */
final class Leftovers {
  private static final Set<String> KEPT = Set.of(
      SPRING_SECURITY_CONTEXT_KEY,
      SessionState.ATTRIBUTE,
      SessionState.REMEMBERED_ATTRIBUTE,
      WebUtils.SESSION_MUTEX_ATTRIBUTE,
      "SPRING_SECURITY_SAVED_REQUEST",
      "org.springframework.web.servlet.support.SessionFlashMapManager.FLASH_MAPS");

  private final Map<String, Object> attributes = new HashMap<>();
  private boolean isInvalidated;

  void noteAllOf(HttpSession session) {
    for (var name : Collections.list(session.getAttributeNames())) {
      if (!KEPT.contains(name)) attributes.put(name, session.getAttribute(name));
    }
  }

  void onInvalidation() {
    isInvalidated = true;
  }

  /** What this request writes stays, unless it is a copy for a new session, as migrateSession() makes. */
  void onWrite(String name, @Nullable Object value) {
    if (!isInvalidated || attributes.get(name) != value) attributes.remove(name);
  }

  void removeFrom(@Nullable HttpSession session) {
    if (session != null) Set.copyOf(attributes.keySet()).forEach(session::removeAttribute);
    attributes.clear();
  }
}
