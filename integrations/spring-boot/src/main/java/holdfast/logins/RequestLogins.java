package holdfast.logins;

import jakarta.servlet.http.Cookie;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpSession;
import java.util.List;
import java.util.function.Supplier;
import org.springframework.security.authentication.InsufficientAuthenticationException;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.context.SecurityContextHolderStrategy;
import org.springframework.security.web.authentication.rememberme.RememberMeAuthenticationException;
import org.springframework.security.web.context.RequestAttributeSecurityContextRepository;

/**
 * Follows one request. Its steps are in the order in which a request meets them:
 *
 * <ol>
 *   <li>{@link #admit} checks the records, before Spring Security reads the session or the cookies.
 *   <li>{@link #save} records a login. Every kind of login stores a security context in the session.
 *   <li>{@link #onFilterLogin} or {@link #start} learns afterwards that this login had credentials.
 *   <li>{@link #logOut} ends the records.
 *   <li>{@link #settle} handles the changes that Spring does not announce, before the response is committed.
 * </ol>
 *
 * <p>{@link LoginChain} decides which records begin and end. {@link LoginSession} and {@link RememberMeCookies} store
 * their secrets.
 */
final class RequestLogins {
  final LoginSession session;
  final RememberMeCookies cookies;
  final LoginChain chain;

  private final HttpServletRequest request;
  private final Users users;
  private final SecurityContextHolderStrategy holder;

  private FilterLogin filterLogin = FilterLogin.NONE;
  private boolean hasFailed;

  RequestLogins(
      HttpServletRequest request,
      HttpServletResponse response,
      Records records,
      Users users,
      SecurityContextHolderStrategy holder,
      List<RememberMe> rememberMes) {
    this.request = request;
    this.users = users;
    this.holder = holder;
    session = new LoginSession(request, response);
    cookies = new RememberMeCookies(request, response, rememberMes);
    chain = new LoginChain(records, users, session, request.getHeader("User-Agent"), request.getRemoteAddr());
  }

  /** Checks the records of the session, or else of the "remember me" cookies. */
  void admit() {
    failingClosed(() -> {
      if (!chain.admit(session.load(users), cookies::present)) session.invalidate();
      if (session.state().current() == null) cookies.admit(chain::admits);
    });
  }

  /** Records the login in a security context, and stores both in the session. */
  void save(HttpSession target, Object context, Authentication authentication) {
    failingClosed(() -> {
      long ttlS = LoginSession.ttlOf(target);
      session.store(target, asCaller(() -> stateFor(authentication, ttlS)), context);
      filterLogin = filterLogin.saved();
      chain.outlast(ttlS);
      issueCompanion();
    });
  }

  /** One of Spring Security's filters has authenticated the user, and normally saved the context. */
  void onFilterLogin(Authentication authentication, Class<?> filter) {
    failingClosed(() -> {
      var user = users.idOrEmpty(authentication);
      boolean isRemembered = Users.isRemembered(authentication) || cookies.areReadBy(filter);
      if (!session.state().isOf(user)) {
        filterLogin = FilterLogin.unsaved(user);
        if (isRemembered) rememberedLogin(users.idOf(authentication));
      } else if (isRemembered) {
        if (chain.isNew(session.state().current())) undoFreshLogin(user);
      } else {
        start();
        if (chain.isNew(current())) filterLogin = FilterLogin.by(filter);
      }
    });
  }

  /** The user whose context has just been saved presented credentials. */
  void start() {
    current();
    failingClosed(() -> {
      var authentication = Users.authenticationOf(session.context());
      if (authentication == null) throw noLogin();
      session.store(chain.authenticate(authentication, LoginSession.ttlOf(request.getSession())));
      issueCompanion();
    });
  }

  /** A forward or an error hands the request to filters and controllers that are no part of its login. */
  void onFurtherDispatch() {
    if (!filterLogin.isInSuccessHandler()) return;
    saveChangedContext();
    filterLogin = FilterLogin.CONTINUED;
  }

  void onTimeoutChange(HttpSession target) {
    if (!session.hasLostUser()) failingClosed(() -> chain.outlast(LoginSession.ttlOf(target)));
  }

  void onCookie(Cookie cookie) {
    if (cookies.notice(cookie)) failingClosed(this::issueCompanion);
  }

  void logOut(String reason) {
    var logins = session.state().chain();
    var remembered = cookies.takeRemembered();
    session.forgetLoss();
    failingClosed(() -> chain.logOut(logins.isEmpty() && remembered != null ? List.of(remembered) : logins, reason));
  }

  /** A session that has lost its user is logged out, unless the request has stored the user again, as in a new one. */
  void settle() {
    if (!hasFailed) failingClosed(this::settleCookies);
    if (session.state().current() == null) return;
    if (session.hasLostUser()) logOut(Reasons.APPLICATION);
    else if (filterLogin.isSaved()) saveChangedContext();
  }

  /** The login that the request acts as. */
  Login current() {
    var login = session.state().current();
    if (login == null || session.hasLostUser() || hasFailed) throw noLogin();
    return login;
  }

  /** The names of the request's user. Her principal may have an alias that an older login lacks. */
  Identity identity() {
    var login = current();
    var authentication = Users.authenticationOf(session.context());
    boolean isDerived = login.alias() == null && authentication != null;
    var derived = isDerived ? users.identityOf(authentication) : null;
    return derived != null && derived.name().equals(login.user()) ? derived : login.identity();
  }

  /** Whether SwitchUserFilter has changed the request's user, who is then certainly not the administrator. */
  boolean isSwitched() {
    var authentication = Users.authenticationOf(session.context());
    return authentication != null && users.administratorOf(authentication) != null;
  }

  /** Logs the request out without Spring's own logout, which would revoke the "remember me" tokens of all devices. */
  void clear() {
    chain.abandon();
    session.invalidate();
    cookies.delete();
    forgetUser();
  }

  /** Refuses the request if a command finds that its login has ended. */
  <T> T asCaller(Supplier<T> work) {
    try {
      return work.get();
    } catch (Server.NoLogin reply) {
      chain.markAsEnded();
      clear();
      throw new InsufficientAuthenticationException("This login has ended");
    }
  }

  /** Gives the response's "remember me" cookie, if it has one, a companion with the device's secret. */
  void issueCompanion() {
    var logins = session.state().chain();
    if (!cookies.isIssued() || logins.isEmpty() || !logins.get(0).hasSecret()) return;
    long durationS = cookies.issuedDurationS();
    if (cookies.issuedMs() > 0) chain.rememberFor(durationS, cookies.issuedMs());
    else if (session.state().rememberedUntilMs() == 0) chain.rememberFor(durationS, System.currentTimeMillis());
    cookies.addCompanion(logins.get(0));
  }

  boolean hasFailed() {
    return hasFailed;
  }

  boolean hasUnsavedLogin() {
    return filterLogin.unsavedUser() != null;
  }

  /** Spring deletes a cookie that it rejects, and any cookie after a wrong password. */
  private void settleCookies() {
    var dropped = cookies.takeDropped(session.state());
    if (dropped != null) chain.discard(dropped, Reasons.APPLICATION);
    boolean isForgotten = cookies.isCancelled() && session.state().isRemembered() && !session.hasLostUser();
    if (isForgotten && session.ttlS() > 0) chain.followSession(session.ttlS());
  }

  private SessionState stateFor(Authentication authentication, long ttlS) {
    var user = users.idOf(authentication);
    boolean isRemembered = Users.isRemembered(authentication);
    // With requireExplicitSave(false), Spring saves the context only after the filter's event.
    if (!isRemembered && user.equals(filterLogin.unsavedUser())) return chain.authenticate(authentication, ttlS);
    if (chain.has(user)) return chain.returnTo(user);
    if (isRemembered) return rememberedState(user);
    boolean replaces = filterLogin.isInSuccessHandler() && users.administratorOf(authentication) == null;
    return replaces ? chain.authenticate(authentication, ttlS) : chain.logIn(authentication, ttlS);
  }

  /** "Remember me" services can return a class of their own, which {@link #save} has taken for a fresh login. */
  private void undoFreshLogin(String user) {
    try {
      chain.discard(current(), Reasons.REPLACED);
      session.store(rememberedState(user));
    } catch (RuntimeException refusal) {
      session.invalidate();
      throw refusal;
    }
    issueCompanion();
  }

  private SessionState rememberedState(String user) {
    return chain.remembered(rememberedLogin(user), cookies.presentedDurationS());
  }

  /** Spring's filter catches the exception, deletes its cookie, and continues without a user. */
  private Login rememberedLogin(String user) {
    var login = cookies.rememberedAs(user);
    if (login != null) return login;
    if (chain.admits(Login.withoutSecret(user))) return Login.withoutSecret(user);
    cookies.hide();
    forgetUser();
    throw new RememberMeAuthenticationException("This login has no record");
  }

  /** A success handler can change the context that the session holds, without saving it again. */
  private void saveChangedContext() {
    if (hasFailed) return;
    failingClosed(() -> {
      var context = session.context();
      var authentication = Users.authenticationOf(context);
      if (authentication == null || session.state().isOf(users.idOf(authentication))) return;
      save(request.getSession(), context, authentication);
    });
  }

  /** After a failure, the request has no user, not even on its error page. */
  private void failingClosed(Runnable work) {
    try {
      work.run();
    } catch (LoginsException error) {
      hasFailed = true;
      cookies.hide();
      forgetUser();
      throw error;
    }
  }

  private void forgetUser() {
    holder.clearContext();
    request.removeAttribute(RequestAttributeSecurityContextRepository.DEFAULT_REQUEST_ATTR_NAME);
  }

  private static InsufficientAuthenticationException noLogin() {
    return new InsufficientAuthenticationException("The session has no login. Save the security context first");
  }
}
