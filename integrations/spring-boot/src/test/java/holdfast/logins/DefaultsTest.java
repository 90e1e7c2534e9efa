package holdfast.logins;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.get;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.post;

import jakarta.servlet.http.HttpServletRequest;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.webmvc.test.autoconfigure.AutoConfigureMockMvc;
import org.springframework.context.annotation.Bean;
import org.springframework.mock.web.MockHttpSession;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.context.SecurityContextImpl;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetails;
import org.springframework.security.ldap.userdetails.LdapUserDetailsImpl;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.test.web.servlet.request.MockHttpServletRequestBuilder;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** An application without LoginUserId, whose principals have IDs or come from LDAP, and whose logout keeps sessions. */
@SpringBootTest(
    classes = DefaultsTest.Application.class,
    properties = {"holdfast.logins.prefix=shop:", "holdfast.logins.url=memory://", "holdfast.logins.limit=3"})
@AutoConfigureMockMvc
class DefaultsTest {
  private static final String FLASH = "org.springframework.web.servlet.support.SessionFlashMapManager.FLASH_MAPS";

  @Autowired
  private MockMvc mvc;
  @Autowired
  private HoldfastLogins logins;
  @Autowired
  private Server server;
  @Autowired
  private HoldfastLoginsProperties properties;

  @SuppressWarnings("serial")
  private static class Customer extends User {
    Customer(String name) {
      super(name, "", List.of());
    }

    public Object getId() {
      long number = Long.parseLong(getUsername().replaceAll("\\D", ""));
      if (getUsername().contains("#")) return new UUID(0x4000, Long.MIN_VALUE + number);
      return getUsername().contains("=") ? new UUID(0, number) : number;
    }
  }

  @SuppressWarnings("serial")
  private static final class Clerk extends Customer {
    Clerk(String name) {
      super(name);
    }
  }

  /**
   * A name with digits has them as its ID. That has the form of a random UUID after "#", and of a counted UUID after
   * "=". Any other name is from LDAP.
   */
  private static UserDetails accountOf(String name) {
    if (name.matches(".*\\d")) return name.startsWith("clerk") ? new Clerk(name) : new Customer(name);
    var account = new LdapUserDetailsImpl.Essence();
    account.setUsername(name);
    account.setDn("cn=" + name);
    return account.createUserDetails();
  }

  private static Authentication authenticated(String name) {
    return UsernamePasswordAuthenticationToken.authenticated(accountOf(name), null, List.of());
  }

  @EnableAutoConfiguration
  @RestController
  static class Application {
    @Autowired
    private HoldfastLogins logins;

    @Bean
    SecurityFilterChain pages(HttpSecurity http) {
      return http.csrf(csrf -> csrf.disable())
          .formLogin(form -> {})
          .authenticationManager(given -> authenticated(given.getName()))
          .sessionManagement(sessions -> sessions.sessionFixation(fixation -> fixation.migrateSession()))
          .logout(logout -> logout.invalidateHttpSession(false))
          .build();
    }

    @GetMapping("/")
    String page(HttpServletRequest request) {
      var user = request.getRemoteUser();
      return user == null ? "nobody" : user + " on " + logins.devices(request).size();
    }

    /** With the parameter "deleted", somebody else first ends the user's logins. */
    @GetMapping("/become")
    void become(HttpServletRequest request, String user, String deleted) throws Exception {
      var before = request.getRemoteUser();
      if (deleted != null) CompletableFuture.runAsync(() -> logins.endAll(before)).get();
      request.getSession().setAttribute("SPRING_SECURITY_CONTEXT", new SecurityContextImpl(authenticated(user)));
    }

    @GetMapping("/sso")
    void signOn(HttpServletRequest request, String user, String merged) throws Exception {
      if (merged != null) logins.endAll(request.getRemoteUser());
      request.getSession().setAttribute("theme", "dark");
      become(request, user, null);
      logins.start(request);
    }

    @GetMapping("/end")
    long end(HttpServletRequest request, String id) {
      return id == null ? logins.endOthers(request) : logins.end(request, id) ? 1 : 0;
    }
  }

  private final class Browser {
    private MockHttpSession session = new MockHttpSession();

    Browser(String user) throws Exception {
      send(post("/login").param("username", user));
      page();
    }

    String send(MockHttpServletRequestBuilder request) throws Exception {
      var result = mvc.perform(request.session(session)).andReturn();
      session = (MockHttpSession) result.getRequest().getSession();
      return result.getResponse().getContentAsString();
    }

    String page() throws Exception {
      return send(get("/"));
    }
  }

  @Test
  void listsAndEndsLoginsUnderAnotherSpelling() throws Exception {
    var first = new Browser("LENA");
    first.send(get("/end"));
    var second = new Browser("lena");
    var own = new Browser("Lena");
    assertThat(own.page()).isEqualTo("Lena on 3");
    assertThat(own.send(get("/end").param("id", logins.devicesOf("lena").get(0).id()))).isEqualTo("1");
    assertThat(own.send(get("/end"))).isEqualTo("1");
    assertThat(List.of(first.page(), second.page())).containsOnly("nobody");
    assertThat(own.page()).isEqualTo("Lena on 1");
    assertThat(logins.endAll(accountOf("lena"), "password-change")).isEqualTo(1);
    assertThat(own.page()).isEqualTo("nobody");
  }

  @Test
  void keepsApartTenantsWithEqualIds() throws Exception {
    for (var id : List.of("1", "=1")) {
      var other = new Browser("bob@globex" + id);
      var name = "ann@acme" + id;
      var own = new Browser(name);
      assertThat(own.page()).isEqualTo(name + " on 1");
      assertThat(own.send(get("/end").param("id", logins.devicesOf("bob@globex" + id).get(0).id()))).isEqualTo("0");
      assertThat(own.send(get("/end"))).isEqualTo("0");
      for (int count = 0; count < 3; count++) new Browser(name);
      assertThat(logins.endAll(accountOf(name), "password-change")).isEqualTo(3);
      assertThat(other.page()).isEqualTo("bob@globex" + id + " on 1");
    }
  }

  @Test
  void endsNoPendingLoginOfAnotherTenant() throws Exception {
    var other = mvc.perform(post("/login").param("username", "bob@globex9")).andReturn().getRequest().getSession();
    var own = new Browser("ann@acme9");
    for (int count = 0; count < 2; count++) mvc.perform(post("/login").param("username", "ann@acme9"));
    var pending = logins.devicesOf("ann@acme9").get(1);
    assertThat(pending.count()).isEqualTo(2);
    assertThat(own.send(get("/end").param("id", pending.id()))).isEqualTo("1");
    var page = mvc.perform(get("/").session((MockHttpSession) other)).andReturn().getResponse();
    assertThat(page.getContentAsString()).isEqualTo("bob@globex9 on 1");
    assertThat((Long) server.send("SESSION.DELUSER", "9", "PREFIX", "shop:")).as("second records").isEqualTo(2);
  }

  @Test
  void endsItsOwnDeviceUnderAnotherSpelling() throws Exception {
    var other = new Browser("MIA");
    var own = new Browser("Mia");
    assertThat(own.send(get("/end").param("id", logins.devicesOf(accountOf("Mia")).get(1).id()))).isEqualTo("1");
    assertThat(own.session.getAttribute("SPRING_SECURITY_CONTEXT")).isNull();
    assertThat(other.page()).isEqualTo("MIA on 1");
  }

  @Test
  void beginsNoImpersonationForAnEndedLogin() throws Exception {
    var desk = new Browser("clerk13");
    desk.send(get("/become?deleted=1&user=uma14"));
    assertThat(logins.devicesOf("uma14")).isEmpty();
    assertThat(desk.page()).isEqualTo("nobody");
  }

  @Test
  void signsOnAfterEndingItsOwnLogins() throws Exception {
    var desk = new Browser("vera15");
    desk.send(get("/sso?user=wim16&merged=1"));
    assertThat(desk.page()).isEqualTo("wim16 on 1");
  }

  @Test
  void takesAnotherTenantsEqualIdForAnImpersonation() throws Exception {
    var desk = new Browser("root@support10");
    desk.send(get("/become?user=ann@acme10"));
    logins.endAll("root@support10");
    assertThat(desk.page()).isEqualTo("nobody");
  }

  @Test
  void endsLoginsUnderAFormerNameByARandomUuidButListsNone() throws Exception {
    var thief = new Browser("ann#1");
    var own = new Browser("anna#1");
    assertThat(own.page()).isEqualTo("anna#1 on 1");
    own.send(get("/end"));
    assertThat(List.of(own.page(), thief.page())).containsExactly("anna#1 on 1", "nobody");
    logins.endAll(accountOf("annie#1"), "password-change");
    assertThat(own.page()).isEqualTo("nobody");
  }

  @Test
  void listsADeviceWhoseSecretThePreviousReleaseHasReplaced() throws Exception {
    new Browser("lee12");
    var key = "shop:login:" + logins.devicesOf("lee12").get(0).id();
    var newKey = "shop:login:d" + "0".repeat(31);
    server.send("SESSION.ENDOTHERS", "lee12", "PREFIX", "shop:login:", "CALLER", key, "lee12", "RENAME", key, newKey);
    // The stand-in takes every key that it has not ended for an existing one.
    var withoutUnknownKeys = new Records(
        (command, words) -> command.equals("EXISTS") ? 0L : server.send(command, words), properties);
    assertThat(withoutUnknownKeys.list(new Identity("lee12", null), List.of())).hasSize(1);
  }

  @Test
  void stillEndsByNameAndListsNoHalfOfALogin() throws Exception {
    var browsers = List.of(new Browser("bob2"), new Browser("OLGA"));
    List.of("bob2", "olga").forEach(logins::endAll);
    assertThat(logins.devicesOf(accountOf("bob2"))).isEmpty();
    assertThat(logins.devicesOf("OLGA")).isEmpty();
    for (var browser : browsers) assertThat(browser.page()).isEqualTo("nobody");
  }

  @Test
  void listsNoHalfOfALoginWhoseSecretWasReplaced() throws Exception {
    for (var name : List.of("rex17", "RITA")) {
      var browser = new Browser(name);
      for (int count = 0; count < 2; count++) browser.send(get("/end"));
      assertThat(logins.devicesOf(name)).hasSize(1);
      server.send("SESSION.DELUSER", name.equals("RITA") ? "rita" : "17", "PREFIX", "shop:");
      assertThat(logins.devicesOf(name)).isEmpty();
    }
  }

  @Test
  void countsOnlyWholeLoginsInAFoldedRow() throws Exception {
    for (int count = 0; count < 3; count++) mvc.perform(post("/login").param("username", "sid18"));
    server.send("SESSION.DELUSER", "18", "PREFIX", "shop:");
    assertThat(logins.devicesOf("sid18")).isEmpty();
    for (int count = 0; count < 2; count++) mvc.perform(post("/login").param("username", "sid18"));
    assertThat(logins.devicesOf("sid18")).map(Device::count).containsExactly(2);
  }

  @Test
  void countsEachSpellingOnceInAFoldedRow() throws Exception {
    for (var name : List.of("Tom", "Tom", "TOM", "TOM", "tom")) mvc.perform(post("/login").param("username", name));
    assertThat(logins.devicesOf(accountOf("Tom"))).map(Device::count).containsExactly(5);
    logins.endAll("TOM");
    assertThat(logins.devicesOf("tom")).map(Device::count).containsExactly(3);
    logins.endAll("tom");
    assertThat(logins.devicesOf("Tom")).isEmpty();
  }

  @Test
  void keepsTheNewSecretIfTheIdCannotBeWritten() throws Exception {
    var failing = new Records((command, words) -> {
      if (command.equals("EVAL")) throw new LoginsException("the disks are full.");
      return server.send(command, words);
    }, properties);
    var login = Login.withoutSecret("UTE").withNewSecret(Owner.named("ute"));
    var renewed = login.withNewSecret(login.alias());
    failing.create(login, new Client("", "", false), null, 60, List.of());
    assertThat(failing.endAll(login.identity(), List.of(login), renewed, "password-change")).isZero();
    assertThat(logins.devicesOf("UTE")).map(Device::id).containsExactly(renewed.id());
  }

  @Test
  void countsAllSpellingsForTheLimit() throws Exception {
    var oldest = new Browser("PAT");
    for (var name : List.of("Pat", "pAt", "pat")) new Browser(name);
    assertThat(oldest.page()).isEqualTo("nobody");
  }

  @Test
  void listsNoDeviceThatWasDeletedByItsIdAndEvictsThoseFirst() throws Exception {
    var deleted = List.of(new Browser("jo8"), new Browser("jo8"), new Browser("jo8"));
    server.send("SESSION.DELUSER", "8", "PREFIX", "shop:");
    var oldest = new Browser("jo8");
    assertThat(oldest.page()).isEqualTo("jo8 on 1");
    assertThat(deleted.get(2).page()).isEqualTo("nobody");
    for (int count = 0; count < 2; count++) new Browser("jo8");
    assertThat(oldest.page()).isEqualTo("jo8 on 3");
  }

  @Test
  void keepsApartOtherClassesAndUnsetIds() throws Exception {
    var browsers = List.of(new Browser("clerk#3"), new Browser("dee0"), new Browser("di3"));
    logins.endAll(accountOf("cy#3"), "password-change");
    server.send("SESSION.DELUSER", "0", "PREFIX", "shop:");
    assertThat(logins.endAll("3")).isZero();
    for (var browser : browsers) assertThat(browser.page()).endsWith(" on 1");
  }

  @Test
  void takesANewNameOfTheSameAccountForNoImpersonation() throws Exception {
    var thief = new Browser("fay#4");
    var laptop = new Browser("fay#4");
    laptop.send(get("/become").param("user", "faye#4"));
    assertThat(logins.devicesOf("faye#4")).map(Device::kind).containsExactly(Device.Kind.DEVICE);
    laptop.send(get("/end"));
    assertThat(List.of(laptop.page(), thief.page())).containsExactly("faye#4 on 1", "nobody");
    laptop.send(get("/become?deleted=1").param("user", "fae#4"));
    assertThat(laptop.page()).isEqualTo("nobody");
  }

  @Test
  void emptiesAnAbandonedImpersonationExceptForItsFlash() throws Exception {
    for (var ending : List.of(post("/logout"), post("/login").param("username", "hal6"), get("/sso?user=hal6"))) {
      var desk = impersonation();
      desk.session.setAttribute(FLASH, List.of());
      desk.send(ending);
      assertThat(desk.session.getAttribute("wayBack")).isNull();
      assertThat(desk.session.getAttribute(FLASH)).isNotNull();
    }
  }

  @Test
  void keepsWhatAReturnFindsAndWhatALoginWrites() throws Exception {
    var desk = impersonation();
    desk.send(get("/become?user=clerk5"));
    desk.send(post("/login").param("username", "ida7"));
    assertThat(desk.session.getAttribute("wayBack")).isNotNull();
    desk = impersonation();
    desk.send(get("/sso?user=ida7"));
    assertThat(desk.session.getAttribute("theme")).isEqualTo("dark");
  }

  private Browser impersonation() throws Exception {
    var desk = new Browser("clerk5");
    desk.send(get("/become?user=gil5"));
    desk.session.setAttribute("wayBack", "clerk5");
    desk.session.setAttribute("theme", "dark");
    return desk;
  }
}
