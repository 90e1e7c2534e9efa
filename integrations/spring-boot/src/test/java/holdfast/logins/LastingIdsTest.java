package holdfast.logins;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.get;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.post;

import jakarta.servlet.http.HttpServletRequest;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.webmvc.test.autoconfigure.AutoConfigureMockMvc;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.annotation.Order;
import org.springframework.mock.web.MockHttpSession;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.http.SessionCreationPolicy;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** An application whose principal is an entity without a name, and which has requireExplicitSave(false). */
@SpringBootTest(properties = {"holdfast.logins.prefix=shop:", "holdfast.logins.url=memory://"})
@AutoConfigureMockMvc
class LastingIdsTest {
  @Autowired
  private MockMvc mvc;
  @Autowired
  private HoldfastLogins logins;

  private record Entity(String id) {}

  @Configuration
  @EnableAutoConfiguration
  @RestController
  static class Application {
    /** Its parameter shows that the function may depend on a service that uses the starter. */
    @Bean
    LoginUserId ids(HoldfastLogins logins) {
      return user -> {
        var id = ((Entity) user.getPrincipal()).id();
        return id.equals("none") ? null : Long.valueOf(id);
      };
    }

    @Bean
    LoginLimit limits() {
      return user -> switch (((Entity) user.getPrincipal()).id()) {
        case "0" -> 0;
        case "1" -> 1;
        default -> null;
      };
    }

    @Bean
    @Order(1)
    SecurityFilterChain stateless(HttpSecurity http) {
      return form(http.securityMatcher("/token"), "/token")
          .sessionManagement(sessions -> sessions.sessionCreationPolicy(SessionCreationPolicy.STATELESS))
          .build();
    }

    @Bean
    SecurityFilterChain pages(HttpSecurity http) {
      return form(http, "/login").securityContext(context -> context.requireExplicitSave(false)).build();
    }

    private static HttpSecurity form(HttpSecurity http, String path) {
      return http.csrf(csrf -> csrf.disable())
          .formLogin(form -> form.loginProcessingUrl(path))
          .authenticationManager(given ->
              UsernamePasswordAuthenticationToken.authenticated(new Entity(given.getName()), null, List.of()));
    }

    @GetMapping("/")
    boolean isLoggedIn(HttpServletRequest request) {
      return request.getUserPrincipal() != null;
    }
  }

  private MockHttpSession logIn(String id, MockHttpSession session) throws Exception {
    mvc.perform(post("/login").param("username", id).session(session));
    assertThat(isLoggedIn(session)).isTrue();
    return session;
  }

  private boolean isLoggedIn(MockHttpSession session) throws Exception {
    return mvc.perform(get("/").session(session)).andReturn().getResponse().getContentAsString().equals("true");
  }

  @Test
  void namesAndLimitsUsersWithTheFunctions() throws Exception {
    var first = logIn("1", new MockHttpSession());
    var others = List.of(logIn("1", new MockHttpSession()), logIn("2", new MockHttpSession()));
    logIn("2", new MockHttpSession());
    assertThat(isLoggedIn(first)).isFalse();
    assertThat(logins.endAll("2")).isEqualTo(2);
    assertThat(List.of(isLoggedIn(others.get(0)), isLoggedIn(others.get(1)))).containsExactly(true, false);
  }

  @Test
  void failsALoginIfAFunctionDoes() {
    assertThatThrownBy(() -> logIn("text", new MockHttpSession())).hasMessageContaining("LoginUserId failed");
    assertThatThrownBy(() -> logIn("none", new MockHttpSession())).hasMessageContaining("LoginUserId must return");
    assertThatThrownBy(() -> logIn("0", new MockHttpSession())).hasMessageContaining("LoginLimit must return");
  }

  @Test
  void needsNoIdForAStatelessLogin() throws Exception {
    var response = mvc.perform(post("/token").param("username", "none")).andReturn().getResponse();
    assertThat(response.getRedirectedUrl()).isEqualTo("/");
  }

  @Test
  void replacesAnotherUsersLoginAfterAForm() throws Exception {
    logIn("4", logIn("3", new MockHttpSession()));
    assertThat(logins.devicesOf("3")).isEmpty();
    assertThat(logins.devicesOf("4")).map(Device::kind).containsExactly(Device.Kind.DEVICE);
  }

  @Test
  void listsALaterAddress() throws Exception {
    mvc.perform(get("/").session(logIn("5", new MockHttpSession())).remoteAddress("192.0.2.7"));
    assertThat(logins.devicesOf("5").get(0).addresses()).containsExactly("192.0.2.7", "127.0.0.1");
  }
}
