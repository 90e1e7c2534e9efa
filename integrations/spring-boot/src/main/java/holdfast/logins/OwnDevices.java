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
    // An earlier login with this ID is probably under a former name. If not, it is still this person's own account.
    var former = state.chain().stream()
        .filter(one -> !one.equals(login) && one.alias() != null && one.alias().equals(login.alias()));
    long count = logins.asCaller(() ->
        former.mapToLong(one -> records.endAll(one.identity(), state.chain(), null, reason)).sum()
            + records.endAll(logins.identity(), state.chain(), renewed, reason));
    var chain = state.chain().stream().map(one -> one.equals(login) ? renewed : one).toList();
    logins.session.store(state.with(chain, state.authenticatedMs()));
    logins.cookies.reissue();
    logins.issueCompanion();
    return count;
  }

  private Login confirmed() {
    var login = logins.current();
    if (!isConfirmed()) throw new InsufficientAuthenticationException("Log in again to end a device");
    return login;
  }
}
