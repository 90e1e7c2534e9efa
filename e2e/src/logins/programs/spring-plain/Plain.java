package plain;

import jakarta.servlet.http.HttpServletRequest;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.core.userdetails.UsernameNotFoundException;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** An ordinary application, which knows nothing of the starter. The names "ann-42" and "42" have the ID 42. */
@SpringBootApplication
@RestController
public class Plain {
  static final class Account extends User {
    Account(String name) {
      super(name, "{noop}secret", List.of());
    }

    public Long getId() {
      return Long.valueOf(getUsername().split("-")[getUsername().contains("-") ? 1 : 0]);
    }

    public String getTenant() {
      return getUsername().split("-")[0];
    }
  }

  public static void main(String[] args) {
    SpringApplication.run(Plain.class, args);
  }

  @Bean
  UserDetailsService users() {
    return name -> {
      if (!name.matches("([a-z]+-)?\\d+")) throw new UsernameNotFoundException(name);
      return new Account(name);
    };
  }

  @Bean
  SecurityFilterChain security(HttpSecurity http, @Value("${plain.remember-s:1209600}") int seconds) throws Exception {
    return http.formLogin(form -> {}).rememberMe(remember -> remember.key("key").tokenValiditySeconds(seconds)).build();
  }

  @GetMapping("/")
  Map<String, String> page(HttpServletRequest request) {
    return Collections.singletonMap("user", request.getRemoteUser());
  }
}
