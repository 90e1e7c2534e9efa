package holdfast.logins;

import jakarta.servlet.http.Cookie;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springframework.security.web.authentication.rememberme.RememberMeAuthenticationFilter;

/** The "remember me" cookies of one request and of its response, with their companions. */
final class RememberMeCookies {
  private final HttpServletRequest request;
  private final HttpServletResponse response;
  private final List<RememberMe> rememberMes;

  /** The login in the request's cookies, if the session has none, and its record exists. */
  private @Nullable Login remembered;
  /** The "remember me" cookie that the response sets. */
  private @Nullable Cookie issued;
  /** When the response set that cookie, or 0 if only its companion is new. */
  private long issuedMs;
  /** The response deletes a signed cookie. Spring also deletes a stored token for a mere race of two requests. */
  private boolean isCancelled;
  private boolean isHidden;

  RememberMeCookies(HttpServletRequest request, HttpServletResponse response, List<RememberMe> rememberMes) {
    this.request = request;
    this.response = response;
    this.rememberMes = rememberMes;
  }

  /** Deletes the cookies if they have a login that fails the check. */
  void admit(Predicate<Login> check) {
    for (var rememberMe : rememberMes) {
      var login = rememberMe.isIn(request) ? rememberMe.loginIn(request) : null;
      if (login == null) continue;
      if (check.test(login)) remembered = login;
      else delete();
      return;
    }
  }

  /** Whether the request's cookies have this login. */
  boolean present(Login login) {
    return rememberMes.stream().anyMatch(one -> one.isIn(request) && login.equals(one.loginIn(request)));
  }

  /** Whether this filter logs in from one of the request's cookies. */
  boolean areReadBy(Class<?> filter) {
    return RememberMeAuthenticationFilter.class.isAssignableFrom(filter) && presented() != null;
  }

  @Nullable Login rememberedAs(String user) {
    return remembered != null && remembered.user().equals(user) ? remembered : null;
  }

  @Nullable Login takeRemembered() {
    var login = remembered;
    remembered = null;
    return login;
  }

  /** The login of the request's cookies, if the response deletes or replaces them, and the session does not have it. */
  @Nullable Login takeDropped(SessionState state) {
    boolean isReplaced = issuedMs > 0 && state.current() != null;
    return remembered != null && (isCancelled || isReplaced) && !state.chain().contains(remembered)
        ? takeRemembered()
        : null;
  }

  long presentedDurationS() {
    var cookie = presented();
    return cookie == null ? 0 : RememberMe.durationS(cookie);
  }

  /** Sees each cookie of the response, and returns whether it needs a companion. */
  boolean notice(Cookie cookie) {
    if (!isRememberMe(cookie)) return false;
    issued = cookie.getMaxAge() == 0 ? null : cookie;
    issuedMs = issued == null ? 0 : System.currentTimeMillis();
    isCancelled = issued == null && rememberMes.stream().anyMatch(one -> one.is(cookie) && one.isSigned());
    if (issued == null) response.addCookie(RememberMe.companionOf(cookie, ""));
    return isIssued();
  }

  /** The request's cookie needs a new companion, because the secret has changed. */
  void reissue() {
    if (issued == null) issued = presented();
  }

  boolean isIssued() {
    return issued != null;
  }

  boolean isCancelled() {
    return isCancelled;
  }

  long issuedMs() {
    return issuedMs;
  }

  long issuedDurationS() {
    return RememberMe.durationS(issued);
  }

  void addCompanion(Login login) {
    response.addCookie(RememberMe.companionOf(issued, login.encode()));
  }

  /** Spring must not log in from the request's cookie, nor replace its token. */
  void hide() {
    isHidden = true;
  }

  boolean hides(Cookie cookie) {
    return isHidden && isRememberMe(cookie);
  }

  void delete() {
    hide();
    var cookie = presented();
    if (cookie == null) return;
    cookie.setMaxAge(0);
    response.addCookie(cookie);
    response.addCookie(RememberMe.companionOf(cookie, ""));
  }

  /** The attributes of the request's "remember me" cookie, or null if it has none. */
  private @Nullable Cookie presented() {
    var presented = rememberMes.stream().filter(rememberMe -> rememberMe.isIn(request)).findFirst();
    return presented.map(rememberMe -> rememberMe.blank(request, response)).orElse(null);
  }

  private boolean isRememberMe(Cookie cookie) {
    return rememberMes.stream().anyMatch(rememberMe -> rememberMe.is(cookie));
  }
}
