package holdfast.logins;

import java.util.List;
import org.springframework.security.authentication.InsufficientAuthenticationException;

/** Lists and ends the devices of one request's user. */
record OwnDevices(RequestLogins logins, Records records) {
  private static final long CONFIRMATION_MS = 600_000;

  List<Device> list() {
    return records.list(logins.identity(), logins.session.state().chain());
  }

  void confirm() {
    logins.current();
    logins.session.store(logins.session.state().confirmed());
  }

  boolean isConfirmed() {
    return System.currentTimeMillis() - logins.session.state().authenticatedMs() < CONFIRMATION_MS;
  }

  boolean end(String id) {
    var login = confirmed();
    boolean hasEnded = logins.asCaller(() -> records.endDevice(logins.identity(), logins.session.state().chain(), id));
    if (hasEnded && login.hasId(id)) logins.clear();
    return hasEnded;
  }

  /** Also replaces this device's secret, because a thief may have a copy of its cookies. */
  long endOthers(String reason) {
    var login = confirmed();
    logins.session.requireUncommitted();
    var state = logins.session.state();
    var renewed = logins.chain.renewalOf(login);
    long count = logins.asCaller(() -> records.endAll(logins.identity(), state.chain(), renewed, reason));
    var chain = state.chain().stream().map(one -> one.equals(login) ? renewed : one).toList();
    logins.session.store(state.with(chain, state.authenticatedMs()));
    logins.cookies.reissue();
    logins.issueCompanion();
    // A thief under the current name must be logged out in any case.
    requireOnePerson(renewed);
    return count;
  }

  /** An earlier login with this ID is under a former name, which must end, or is another person's, which must stay. */
  private void requireOnePerson(Login login) {
    var alias = login.alias();
    if (alias == null || alias.isOnePerson() || logins.isSwitched()) return;
    for (var one : logins.session.state().chain()) {
      if (one.equals(login) || !alias.equals(one.alias()) || !records.peek(one)) continue;
      throw new LoginsException("only the current name's devices were ended, because this session has had two names"
          + " with the same getId(), which can be one person or two. Call endAll(formerName) when you change a"
          + " user's name, or declare a bean LoginUserId that returns a unique, lasting ID.");
    }
  }

  private Login confirmed() {
    var login = logins.current();
    if (!isConfirmed()) throw new InsufficientAuthenticationException("Log in again to end a device");
    return login;
  }
}
