package holdfast.logins;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What the starter keeps in a session. It is stored as a string, which every serializer of sessions accepts, and which
 * an instance without the starter can read during a deployment.
 *
 * @param chain the device's own login, followed by any impersonations. All of their records must exist
 * @param authenticatedMs when the user last presented credentials, or 0
 * @param ttlS the idle time that the device's record is known to outlast
 */
record SessionState(List<Login> chain, long authenticatedMs, long ttlS) {
  static final String ATTRIBUTE = "holdfast.logins";
  static final SessionState ANONYMOUS = new SessionState(List.of(), 0, 0);

  static SessionState decode(@Nullable Object attribute) {
    if (!(attribute instanceof String text)) return ANONYMOUS;
    var words = text.split(" ");
    var chain = new ArrayList<Login>();
    for (int at = 2; at < words.length; at++) chain.add(Login.decode(words[at]));
    if (chain.isEmpty() || chain.contains(null)) return ANONYMOUS;
    return new SessionState(chain, Long.parseLong(words[0]), Long.parseLong(words[1]));
  }

  String encode() {
    return authenticatedMs + " " + ttlS + " " + chain.stream().map(Login::encode).collect(Collectors.joining(" "));
  }

  /** The user has just presented credentials. */
  SessionState confirmed() {
    return new SessionState(chain, System.currentTimeMillis(), ttlS);
  }

  @Nullable Login current() {
    return chain.isEmpty() ? null : chain.get(chain.size() - 1);
  }

  boolean isOf(String user) {
    return !chain.isEmpty() && indexOf(user) == chain.size() - 1;
  }

  /** Returns -1 if the chain has no login of this user. */
  int indexOf(@Nullable String user) {
    return chain.stream().map(Login::user).toList().lastIndexOf(user);
  }
}
