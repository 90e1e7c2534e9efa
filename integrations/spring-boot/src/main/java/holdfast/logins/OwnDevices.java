package holdfast.logins;

import java.util.ArrayList;
import java.util.List;
import org.springframework.security.authentication.InsufficientAuthenticationException;

/** Lists and ends the devices of one request's user. */
record OwnDevices(RequestLogins logins, Records records) {
  private static final long CONFIRMATION_MS = 600_000;

  List<Device> list() {
    return records.list(logins.identity(), logins.current()).devices();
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
    recheck(logins.session.state().chain().size());
    boolean hasEnded = records.endDevice(logins.identity(), login, id);
    if (id.equals(login.id())) logins.clear();
    return hasEnded;
  }

  /** Also replaces this device's secret, because a thief may have a copy of its cookies. */
  long endOthers(String reason) {
    var login = confirmed();
    logins.session.requireUncommitted();
    var state = logins.session.state();
    var chain = new ArrayList<>(state.chain().subList(0, state.chain().size() - 1));
    recheck(chain.size());
    var renewed = logins.chain.renew(login);
    if (renewed == null) throw refusal();
    chain.add(renewed);
    logins.session.store(state.with(chain, state.authenticatedMs()));
    logins.cookies.reissue();
    logins.issueCompanion();
    // An earlier login with this ID is probably under a former name. If not, it is still this person's own account.
    var former = chain.stream()
        .filter(one -> one != renewed && one.alias() != null && one.alias().equals(login.alias()));
    return records.endAll(logins.identity(), renewed, reason)
        + former.mapToLong(one -> records.endAll(one.identity(), one, reason)).sum();
  }

  private Login confirmed() {
    var login = logins.current();
    if (!isConfirmed()) throw new InsufficientAuthenticationException("Log in again to end a device");
    return login;
  }

  private void recheck(int count) {
    if (!logins.chain.admitsAll(logins.session.state(), count)) throw refusal();
  }

  private InsufficientAuthenticationException refusal() {
    logins.chain.markAsEnded();
    logins.clear();
    return new InsufficientAuthenticationException("This login has ended");
  }
}
