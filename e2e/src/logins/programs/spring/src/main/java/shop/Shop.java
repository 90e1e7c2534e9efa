package shop;

import jakarta.servlet.RequestDispatcher;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.webmvc.error.ErrorController;
import org.springframework.context.annotation.Bean;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.http.HttpStatus;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.context.SecurityContext;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.core.context.SecurityContextImpl;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetails;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.access.intercept.AuthorizationFilter;
import org.springframework.security.web.authentication.HttpStatusEntryPoint;
import org.springframework.security.web.authentication.rememberme.TokenBasedRememberMeServices;
import org.springframework.security.web.authentication.switchuser.SwitchUserFilter;
import org.springframework.security.web.context.HttpSessionSecurityContextRepository;
import org.springframework.security.web.servlet.util.matcher.PathPatternRequestMatcher;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.SessionRepository;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Spring Security's form login, with the routes of ../README.md that need no starter. Every name has an account. */
@SpringBootApplication
@RestController
public class Shop implements ErrorController {
  record Page(Object user, Object cart, Object message) {}

  record Failure(String user, String error) {}

  static final UserDetailsService USERS = Shop::account;
  static final TokenBasedRememberMeServices REMEMBER_ME = new TokenBasedRememberMeServices("key", USERS);

  private final ObjectProvider<SessionRepository<?>> repository;

  Shop(ObjectProvider<SessionRepository<?>> repository) {
    this.repository = repository;
  }

  public static void main(String[] args) {
    SpringApplication.run(Shop.class, args);
  }

  /** Exists once the user has changed the password. */
  static Path passwordFile(String name) {
    return Path.of(System.getenv().getOrDefault("SHARED", "."), "password-" + name);
  }

  private static UserDetails account(String name) {
    try {
      var password = Files.exists(passwordFile(name)) ? Files.readString(passwordFile(name)) : "secret";
      return User.withUsername(name).password("{noop}" + password).build();
    } catch (IOException error) {
      throw new IllegalStateException(error);
    }
  }

  static Authentication authenticated(Object principal) {
    return UsernamePasswordAuthenticationToken.authenticated(principal, null, List.of());
  }

  /** Logs in as Spring Security's manual shows for a controller, which publishes no event. */
  static void save(Authentication authentication, HttpServletRequest request, HttpServletResponse response) {
    var context = new SecurityContextImpl(authentication);
    SecurityContextHolder.setContext(context);
    new HttpSessionSecurityContextRepository().saveContext(context, request, response);
  }

  @Bean
  UserDetailsService users() {
    return USERS;
  }

  @Bean
  SecurityFilterChain security(HttpSecurity http) throws Exception {
    var paths = PathPatternRequestMatcher.withDefaults();
    var switching = new SwitchUserFilter();
    switching.setUserDetailsService(USERS);
    switching.setSwitchUserMatcher(paths.matcher("/impersonate"));
    switching.setExitUserMatcher(paths.matcher("/return"));
    switching.setSuccessHandler((request, response, user) -> {});
    switching.afterPropertiesSet();
    return http
        .securityMatcher(request -> !request.getRequestURI().equals("/outside"))
        .csrf(csrf -> csrf.requireCsrfProtectionMatcher(
            request -> request.getMethod().equals("POST") && request.getRequestURI().startsWith("/devices")))
        .authorizeHttpRequests(requests -> requests
            .requestMatchers("/again", "/relogin", "/impersonate", "/return", "/password/*").authenticated()
            .anyRequest().permitAll())
        .exceptionHandling(errors -> errors.authenticationEntryPoint(new HttpStatusEntryPoint(HttpStatus.UNAUTHORIZED)))
        .formLogin(form -> form
            .successHandler((request, response, user) -> {})
            .failureHandler((request, response, error) -> response.setStatus(401)))
        .rememberMe(remember -> remember.rememberMeServices(REMEMBER_ME))
        .logout(logout -> logout
            .logoutRequestMatcher(paths.matcher("/logout/**"))
            .logoutSuccessHandler((request, response, user) -> {
              var words = request.getRequestURI().split("/");
              if (words.length > 2) request.getSession().setAttribute("message", words[2]);
            }))
        .addFilterBefore((request, response, chain) -> {
          prepare((HttpServletRequest) request);
          chain.doFilter(request, response);
        }, AuthorizationFilter.class)
        .addFilterAfter(switching, AuthorizationFilter.class)
        .build();
  }

  /** Authenticates a bearer token, and waits at the request's gate once it has loaded the user. */
  private static void prepare(HttpServletRequest request) throws IOException {
    var header = request.getHeader("Authorization");
    if (header != null) SecurityContextHolder.setContext(new SecurityContextImpl(authenticated(header.split(" ")[1])));
    var gate = request.getParameter("gate");
    if (gate == null || request.getAttribute(RequestDispatcher.ERROR_STATUS_CODE) != null) return;
    request.getRemoteUser();
    URI.create(gate).toURL().openStream().close();
  }

  @GetMapping({"/", "/token"})
  Page page(HttpServletRequest request) {
    var session = request.getSession(false);
    if (session == null) return new Page(request.getRemoteUser(), null, null);
    var page = new Page(request.getRemoteUser(), session.getAttribute("cart"), session.getAttribute("message"));
    if (page.message() != null) session.removeAttribute("message");
    return page;
  }

  @GetMapping("/register/{name}")
  Map<String, String> register(@PathVariable String name) {
    return Map.of("id", name);
  }

  @GetMapping("/keep/{cart}")
  void keep(HttpServletRequest request, @PathVariable String cart) {
    request.getSession().setAttribute("cart", cart);
  }

  @GetMapping("/renew")
  void renew(HttpServletRequest request) {
    if (request.getSession(false) != null) request.changeSessionId();
  }

  @GetMapping("/again")
  void again(HttpServletRequest request, HttpServletResponse response) {
    save(authenticated(account(request.getRemoteUser())), request, response);
  }

  @GetMapping("/relogin")
  void relogin(HttpServletRequest request, HttpServletResponse response) throws ServletException {
    var user = account(request.getRemoteUser());
    request.logout();
    save(authenticated(user), request, response);
  }

  @GetMapping("/first-factor/{name}")
  void firstFactor(HttpServletRequest request, @PathVariable String name) {
    request.getSession().setAttribute("pending", name);
  }

  @GetMapping("/second-factor")
  void secondFactor(HttpServletRequest request, HttpServletResponse response) {
    save(authenticated(account((String) request.getSession().getAttribute("pending"))), request, response);
  }

  @GetMapping("/streamed/{name}")
  void streamed(HttpServletRequest request, HttpServletResponse response, @PathVariable String name)
      throws IOException {
    save(authenticated(account(name)), request, response);
    response.getWriter().write("first");
    response.getWriter().flush();
    response.getWriter().append("last");
  }

  /** Reads the session itself, on a path that Spring Security ignores. */
  @GetMapping("/outside")
  Page outside(HttpServletRequest request) {
    var session = request.getSession(false);
    var context = session == null ? null : (SecurityContext) session.getAttribute("SPRING_SECURITY_CONTEXT");
    return new Page(context == null ? null : context.getAuthentication().getName(), null, null);
  }

  @GetMapping("/odd-user")
  void oddUser(HttpServletRequest request, HttpServletResponse response) {
    save(authenticated(new int[0]), request, response);
  }

  /** The number of the user's sessions in Spring's own index. */
  @GetMapping("/index/{user}")
  int indexed(@PathVariable String user) {
    return ((FindByIndexNameSessionRepository<?>) repository.getObject()).findByPrincipalName(user).size();
  }

  @RequestMapping("/error")
  Failure error(HttpServletRequest request) {
    var error = (Throwable) request.getAttribute(RequestDispatcher.ERROR_EXCEPTION);
    var message = error == null ? "" : NestedExceptionUtils.getMostSpecificCause(error).getMessage();
    return new Failure(request.getRemoteUser(), message);
  }
}
