package holdfast.logins;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.get;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.post;

import jakarta.servlet.http.HttpServletRequest;
import java.util.List;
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

  @SuppressWarnings("serial")
  private static class Customer extends User {
    Customer(String name) {
      super(name, "", List.of());
    }

    public long getId() {
      return Long.parseLong(getUsername().replaceAll("\\D", ""));
    }
  }

  @SuppressWarnings("serial")
  private static final class Clerk extends Customer {
    Clerk(String name) {
      super(name);
    }
  }

  /** A name with digits has them as its ID, and any other is from LDAP. */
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
    void signOn(HttpServletRequest request, String user) throws Exception {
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
  void listsAndEndsLoginsUnderAnotherName() throws Exception {
    for (var names : List.of(List.of("ann1", "anna1", "annie1"), List.of("LENA", "lena", "Lena"))) {
      var first = new Browser(names.get(0));
      var second = new Browser(names.get(1));
      var own = new Browser(names.get(2));
      assertThat(own.page()).isEqualTo(names.get(2) + " on 3");
      var ids = logins.devicesOf(accountOf(names.get(2))).stream().map(Device::id).toList();
      assertThat(own.send(get("/end").param("id", ids.get(0)))).isEqualTo("1");
      assertThat(own.send(get("/end"))).isEqualTo("1");
      assertThat(List.of(first.page(), second.page())).containsOnly("nobody");
      assertThat(own.page()).isEqualTo(names.get(2) + " on 1");
      assertThat(logins.endAll(accountOf(names.get(1)), "password-change")).isEqualTo(1);
      assertThat(own.page()).isEqualTo("nobody");
    }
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
  void countsAllSpellingsForTheLimit() throws Exception {
    var oldest = new Browser("PAT");
    for (var name : List.of("Pat", "pAt", "pat")) new Browser(name);
    assertThat(oldest.page()).isEqualTo("nobody");
  }

  @Test
  void countsNoHalfOfALoginForTheLimit() throws Exception {
    var oldest = new Browser("jo8");
    for (var name : List.of("joe8", "joe8")) new Browser(name);
    logins.endAll("joe8");
    new Browser("jo8");
    assertThat(oldest.page()).isEqualTo("jo8 on 2");
  }

  @Test
  void keepsApartOtherClassesAndUnsetIds() throws Exception {
    for (var name : List.of("cy3", "clerk3", "dee0", "eve0")) {
      assertThat(new Browser(name).page()).isEqualTo(name + " on 1");
    }
    assertThat(logins.endAll("3")).isZero();
  }

  @Test
  void takesANewNameOfTheSameAccountForNoImpersonation() throws Exception {
    var thief = new Browser("fay4");
    var laptop = new Browser("fay4");
    laptop.send(get("/become?user=faye4"));
    assertThat(logins.devicesOf("faye4")).map(Device::kind).containsExactly(Device.Kind.DEVICE);
    laptop.send(get("/end"));
    assertThat(List.of(laptop.page(), thief.page())).containsExactly("faye4 on 1", "nobody");
    laptop.send(get("/become?user=fae4&deleted=1"));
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
