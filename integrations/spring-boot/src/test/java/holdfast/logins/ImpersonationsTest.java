package holdfast.logins;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.mock.web.MockHttpSession;
import org.springframework.security.authentication.InsufficientAuthenticationException;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.GrantedAuthority;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.core.context.SecurityContextImpl;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.web.authentication.switchuser.SwitchUserGrantedAuthority;

/** Sessions with several logins, whose principals have one class. Requests share a session object, as in Tomcat. */
class ImpersonationsTest {
  private static final UUID RANDOM_ID = UUID.randomUUID();

  private final StandIn standIn = new StandIn();
  private final Users users = new Users(null, user -> null);
  private final Records records =
      new Records(this::send, new HoldfastLoginsProperties("shop:", "memory://", null, null, true));
  private final HoldfastLogins bean = new HoldfastLogins(records, users);

  private String awaitedCommand = "";
  private Runnable afterCommand;

  @SuppressWarnings("serial")
  private static final class Account extends User {
    private final transient Object id;

    Account(String name, Object id) {
      super(name, "", List.of());
      this.id = id;
    }

    public Object getId() {
      return id;
    }
  }

  private final class Browser {
    final MockHttpSession session = new MockHttpSession();

    Browser(Authentication user) {
      become(request(), user);
    }

    RequestLogins request() {
      var request = new MockHttpServletRequest();
      if (!session.isInvalid()) request.setSession(session);
      var holder = SecurityContextHolder.getContextHolderStrategy();
      var logins = new RequestLogins(request, new MockHttpServletResponse(), records, users, holder, List.of());
      logins.admit();
      return logins;
    }

    Browser become(Authentication user) {
      return become(request(), user);
    }

    Browser become(RequestLogins request, Authentication user) {
      request.save(session, new SecurityContextImpl(user), user);
      return this;
    }

    String user() {
      var login = request().session.state().current();
      return login == null ? "nobody" : login.user();
    }
  }

  private static Authentication user(String name, Object id, GrantedAuthority... authorities) {
    return UsernamePasswordAuthenticationToken.authenticated(new Account(name, id), null, List.of(authorities));
  }

  private Object send(String command, String... words) {
    var reply = standIn.send(command, words);
    if (command.equals(awaitedCommand)) {
      awaitedCommand = "";
      afterCommand.run();
    }
    return reply;
  }

  private void afterNext(String command, Runnable work) {
    awaitedCommand = command;
    afterCommand = work;
  }

  private long changePassword(RequestLogins request) {
    var devices = new OwnDevices(request, records);
    devices.confirm();
    return devices.endOthers("password-change");
  }

  @Test
  void sparesAnAdministratorWhoHasHerTargetsId() {
    var staff = user("ann", 42);
    var laptop = new Browser(staff);
    var phone = new Browser(user("bob", 42));
    var desk = new Browser(staff).become(user("bob", 42, new SwitchUserGrantedAuthority("ROLE_PREVIOUS", staff)));
    long count = changePassword(desk.request());
    assertThat(List.of(laptop.user(), desk.user(), phone.user())).containsExactly("ann", "bob", "nobody");
    assertThat(count).isEqualTo(1);
  }

  @Test
  void endsOnlyTheCurrentNameIfAnotherPersonCannotBeToldFromANewName() {
    var laptop = new Browser(user("ann", 42));
    var phone = new Browser(user("bob", 42));
    var desk = new Browser(user("ann", 42)).become(user("bob", 42));
    assertThatThrownBy(() -> changePassword(desk.request())).hasMessageContaining("endAll(formerName)");
    assertThat(List.of(laptop.user(), desk.user(), phone.user())).containsExactly("ann", "bob", "nobody");
  }

  @Test
  void asksForALoginOnceTheFormerNameHasEnded() {
    var desk = new Browser(user("ann", 42)).become(user("anna", 42));
    var request = desk.request();
    bean.endAll("ann");
    assertThatThrownBy(() -> changePassword(request)).isInstanceOf(InsufficientAuthenticationException.class);
  }

  @Test
  void endsAFormerNameOfTheChainByARandomUuid() {
    var thief = new Browser(user("ann", RANDOM_ID));
    var desk = new Browser(user("ann", RANDOM_ID)).become(user("bob", 2)).become(user("anna", RANDOM_ID));
    changePassword(desk.request());
    assertThat(List.of(desk.user(), thief.user())).containsExactly("anna", "nobody");
  }

  @Test
  void listsNoAdministratorWhoseTargetWasDeletedByItsId() {
    var desk = new Browser(user("ann", 1)).become(user("bob", 2));
    standIn.send("SESSION.DELUSER", "2", "PREFIX", "shop:");
    assertThat(desk.user()).isEqualTo("nobody");
    assertThat(bean.devicesOf("ann")).isEmpty();
  }

  @Test
  void listsNoAdministratorWhoseTargetWasLoggedOutWhileItGotANewName() {
    var desk = new Browser(user("ann", 1)).become(user("bob", RANDOM_ID));
    var request = desk.request();
    bean.endAll("bob");
    desk.become(request, user("robert", RANDOM_ID));
    assertThat(desk.user()).isEqualTo("nobody");
    assertThat(bean.devicesOf("ann")).isEmpty();
  }

  @Test
  void standInSparesAnAdministratorWhoseTargetWasLoggedOutDuringHerReturn() {
    var device = "shop:login:d" + "0".repeat(31);
    var impersonation = "shop:login:i" + "0".repeat(31);
    standIn.send("SESSION.CHECK", device, "ann");
    standIn.send("SESSION.CHECK", impersonation, "bob");
    standIn.send("SESSION.DELUSER", "bob", "PREFIX", "shop:login:");
    standIn.send("SESSION.END", impersonation, "REASON", "impersonation-end");
    standIn.send("SESSION.ABANDON", device, "ann", impersonation, "bob");
    assertThat(standIn.send("SESSION.CHECK", device, "ann")).isEqualTo(1L);
  }
}
