package holdfast.logins;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.security.test.web.servlet.request.SecurityMockMvcRequestPostProcessors.csrf;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.get;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.post;

import jakarta.servlet.http.Cookie;
import jakarta.servlet.http.HttpServletRequest;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.webmvc.test.autoconfigure.AutoConfigureMockMvc;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetails;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.authentication.rememberme.TokenBasedRememberMeServices;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** "Remember me" services can return another class than RememberMeAuthenticationToken. */
@SpringBootTest(
    classes = OwnRememberMeTokenTest.Application.class,
    properties = {"holdfast.logins.prefix=shop:", "holdfast.logins.url=memory://"})
@AutoConfigureMockMvc
class OwnRememberMeTokenTest {
  @Autowired
  private MockMvc mvc;
  @Autowired
  private HoldfastLogins logins;

  @EnableAutoConfiguration
  @RestController
  static class Application {
    @Autowired
    private HoldfastLogins logins;

    /** Unlike the stand-in, it refuses a login without a secret. */
    @Bean
    @Primary
    static Server strictServer() {
      var standIn = new StandIn();
      return (command, words) -> command.equals("SESSION.CHECK") && words[0].startsWith("shop:login:t")
          ? (Object) 0L
          : standIn.send(command, words);
    }

    @Bean
    SecurityFilterChain pages(HttpSecurity http) {
      UserDetailsService users = name -> User.withUsername(name).password("secret").build();
      var services = new TokenBasedRememberMeServices("key", users) {
        @Override
        protected Authentication createSuccessfulAuthentication(HttpServletRequest request, UserDetails user) {
          return UsernamePasswordAuthenticationToken.authenticated(user, "", List.of());
        }
      };
      services.setAlwaysRemember(true);
      return http.formLogin(form -> {})
          .authenticationManager(given -> UsernamePasswordAuthenticationToken.authenticated(given.getName(), "", null))
          .rememberMe(remember -> remember.rememberMeServices(services))
          .build();
    }

    @GetMapping("/")
    String page(HttpServletRequest request) {
      var user = request.getRemoteUser();
      return user == null ? "nobody" : user + (logins.isConfirmed(request) ? ", confirmed" : "");
    }
  }

  private Cookie[] logIn(String user) throws Exception {
    var form = post("/login").param("username", user).param("password", "secret").with(csrf());
    return mvc.perform(form).andReturn().getResponse().getCookies();
  }

  @Test
  void keepsTheRecordAndConfirmsNothing() throws Exception {
    var cookies = logIn("ann");
    var id = logins.devicesOf("ann").get(0).id();
    assertThat(mvc.perform(get("/").cookie(cookies)).andReturn().getResponse().getContentAsString()).isEqualTo("ann");
    assertThat(logins.devicesOf("ann")).map(Device::id).containsExactly(id);
  }

  @Test
  void refusesAnEndedLoginThatDropsTheCompanion() throws Exception {
    var cookie = Stream.of(logIn("bob")).filter(one -> one.getName().equals("remember-me")).findAny();
    logins.endAll("bob");
    var result = mvc.perform(get("/").cookie(cookie.orElseThrow())).andReturn();
    assertThat(result.getResponse().getContentAsString()).isEqualTo("nobody");
    assertThat(result.getRequest().getSession(false)).isNull();
    assertThat(logins.devicesOf("bob")).isEmpty();
  }
}
