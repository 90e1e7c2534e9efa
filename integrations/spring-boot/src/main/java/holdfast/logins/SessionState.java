package holdfast.logins;

import jakarta.servlet.http.HttpSession;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What the starter keeps in a session. It is stored as strings, which every serializer of sessions accepts, and which
 * an instance without the starter can read during a deployment.
 *
 * @param chain the device's own login, followed by any impersonations. All of their records must exist
 * @param authenticatedMs when the user last presented credentials, or 0
 * @param ttlS the idle time that the device's record is known to outlast
 * @param rememberedUntilMs when the device's record expires with its "remember me" cookie, or 0. Use does not prolong
 *     that cookie, so until then it must not prolong the record
 */
record SessionState(List<Login> chain, long authenticatedMs, long ttlS, long rememberedUntilMs) {
  static final String ATTRIBUTE = "holdfast.logins";
  static final String REMEMBERED_ATTRIBUTE = "holdfast.logins.remembered";
  static final SessionState ANONYMOUS = new SessionState(List.of(), 0, 0, 0);

  static SessionState in(Function<String, @Nullable Object> attributes) {
    if (!(attributes.apply(ATTRIBUTE) instanceof String text)) return ANONYMOUS;
    var words = text.split(" ");
    var chain = new ArrayList<Login>();
    for (int at = 2; at < words.length; at++) chain.add(Login.decode(words[at]));
    if (chain.isEmpty() || chain.contains(null)) return ANONYMOUS;
    var remembered = Objects.toString(attributes.apply(REMEMBERED_ATTRIBUTE), "").split(" ");
    long untilMs = remembered[0].equals(chain.get(0).id()) ? Long.parseLong(remembered[1]) : 0;
    return new SessionState(chain, Long.parseLong(words[0]), Long.parseLong(words[1]), untilMs);
  }

  void writeTo(HttpSession session) {
    var logins = chain.stream().map(Login::encode).collect(Collectors.joining(" "));
    session.setAttribute(ATTRIBUTE, authenticatedMs + " " + ttlS + " " + logins);
    if (rememberedUntilMs > 0) session.setAttribute(REMEMBERED_ATTRIBUTE, chain.get(0).id() + " " + rememberedUntilMs);
  }

  /** The same device, with other impersonations or secrets. */
  SessionState with(List<Login> logins, long nextAuthenticatedMs) {
    return new SessionState(logins, nextAuthenticatedMs, ttlS, rememberedUntilMs);
  }

  /** The user has just presented credentials. */
  SessionState confirmed() {
    return with(chain, System.currentTimeMillis());
  }

  /** Whether the device's record has the expiry of its cookie, and would reach it within this time. */
  boolean isForgottenWithin(long ms) {
    return isRemembered() && rememberedUntilMs - System.currentTimeMillis() < ms;
  }

  boolean isRemembered() {
    return rememberedUntilMs > System.currentTimeMillis();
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
