package addons;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.security.core.userdetails.User;

/** Every name has an account, whose ID survives a renaming. */
final class Account extends User {
  private static final Map<String, String> RENAMED = new ConcurrentHashMap<>();

  private final String id;

  Account(String name) {
    super(name, "{noop}secret", List.of());
    id = RENAMED.getOrDefault(name, "id-" + name);
  }

  String getId() {
    return id;
  }

  void renameTo(String name) {
    RENAMED.put(name, id);
  }
}
