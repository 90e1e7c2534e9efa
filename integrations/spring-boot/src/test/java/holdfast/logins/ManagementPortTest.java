package holdfast.logins;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.web.SecurityFilterChain;

/** The actuator's own port has a web server of its own, with Spring Security's filters and none of the others. */
@SpringBootTest(
    webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
    properties = {
      "holdfast.logins.prefix=shop:", "holdfast.logins.url=memory://", "server.address=127.0.0.1",
      "management.server.address=127.0.0.1", "management.server.port=0",
    })
class ManagementPortTest {
  @Configuration
  @EnableAutoConfiguration
  static class Application {
    @Bean
    UserDetailsService users() {
      return name -> User.withUsername(name).password("{noop}secret").build();
    }

    @Bean
    SecurityFilterChain pages(HttpSecurity http) {
      return http.authorizeHttpRequests(requests -> requests.anyRequest().authenticated())
          .csrf(csrf -> csrf.disable())
          .formLogin(form -> {})
          .rememberMe(remember -> remember.alwaysRemember(true))
          .build();
    }
  }

  private static HttpResponse<Void> send(HttpRequest.Builder request) throws Exception {
    return HttpClient.newHttpClient().send(request.build(), HttpResponse.BodyHandlers.discarding());
  }

  private static HttpRequest.Builder to(int port, String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path));
  }

  @Test
  void refusesAnEndedLogin(
      @Autowired HoldfastLogins logins,
      @Value("${local.server.port}") int port,
      @Value("${local.management.port}") int managementPort) throws Exception {
    var login = send(to(port, "/login?username=ann&password=secret").POST(HttpRequest.BodyPublishers.noBody()));
    var cookies = login.headers().allValues("Set-Cookie").stream()
        .map(cookie -> cookie.split(";")[0])
        .filter(cookie -> cookie.startsWith("remember-me"))
        .collect(Collectors.joining("; "));
    var request = to(managementPort, "/actuator").header("Cookie", cookies);
    assertThat(send(request).statusCode()).isEqualTo(200);
    logins.endAll("ann");
    assertThat(send(request).statusCode()).isEqualTo(302);
  }
}
