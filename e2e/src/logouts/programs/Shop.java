package shop;

import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.net.URI;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.annotation.web.configuration.EnableWebSecurity;
import org.springframework.security.authentication.AuthenticationManager;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.servlet.util.matcher.PathPatternRequestMatcher;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.SessionRepository;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;

/** Spring Session with Spring Security's form login, configured by application.properties in the working directory. */
@SpringBootApplication
@EnableWebSecurity
@RestController
public class Shop {
  record Page(Object user, Object cart, Object message) {}

  private final SessionRepository<?> repository;

  Shop(SessionRepository<?> repository) {
    this.repository = repository;
  }

  public static void main(String[] args) {
    SpringApplication.run(Shop.class, args);
  }

  @Bean
  SecurityFilterChain security(HttpSecurity http) {
    AuthenticationManager anyone = login -> UsernamePasswordAuthenticationToken.authenticated(login.getName(), null, null);
    return http.csrf(csrf -> csrf.disable())
        .authenticationManager(anyone)
        .formLogin(form -> form.successHandler((request, response, user) -> {}))
        .logout(logout -> logout
            .logoutRequestMatcher(PathPatternRequestMatcher.withDefaults().matcher("/logout/**"))
            .logoutSuccessHandler((request, response, user) -> {
              var words = request.getRequestURI().split("/");
              if (words.length > 2) request.getSession().setAttribute("message", words[2]);
            }))
        .build();
  }

  @GetMapping("/")
  Page page(HttpServletRequest request) throws IOException {
    var user = load(request);
    var session = request.getSession(false);
    if (session == null) return new Page(null, null, null);
    var page = new Page(user, session.getAttribute("cart"), session.getAttribute("message"));
    if (page.message() != null) session.removeAttribute("message");
    return page;
  }

  @GetMapping("/keep/{cart}")
  void keep(HttpServletRequest request, @PathVariable String cart) throws IOException {
    load(request);
    request.getSession().setAttribute("cart", cart);
  }

  @GetMapping("/renew")
  void renew(HttpServletRequest request) throws IOException {
    load(request);
    request.changeSessionId();
  }

  /** The number of the user's sessions in Spring's own index. */
  @GetMapping("/index/{user}")
  int indexed(@PathVariable String user) {
    return ((FindByIndexNameSessionRepository<?>) repository).findByPrincipalName(user).size();
  }

  /** Reads the session, and then waits at the request's gate. */
  private static String load(HttpServletRequest request) throws IOException {
    var user = request.getRemoteUser();
    request.getSession(false);
    if (request.getParameter("gate") != null) URI.create(request.getParameter("gate")).toURL().openStream().close();
    return user;
  }
}
