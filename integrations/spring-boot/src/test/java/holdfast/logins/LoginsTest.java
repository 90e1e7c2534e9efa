package holdfast.logins;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.springframework.security.test.web.servlet.request.SecurityMockMvcRequestPostProcessors.csrf;
import static org.springframework.security.test.web.servlet.request.SecurityMockMvcRequestPostProcessors.httpBasic;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.get;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.post;
import static org.springframework.test.web.servlet.result.MockMvcResultMatchers.status;

import jakarta.servlet.DispatcherType;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.Cookie;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.boot.webmvc.test.autoconfigure.AutoConfigureMockMvc;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.core.annotation.Order;
import org.springframework.http.HttpStatus;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.mock.web.MockHttpSession;
import org.springframework.security.authentication.InsufficientAuthenticationException;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.http.SessionCreationPolicy;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.core.context.SecurityContextImpl;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.test.context.support.WithMockUser;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.authentication.AbstractAuthenticationProcessingFilter;
import org.springframework.security.web.authentication.AnonymousAuthenticationFilter;
import org.springframework.security.web.authentication.Http403ForbiddenEntryPoint;
import org.springframework.security.web.authentication.HttpStatusEntryPoint;
import org.springframework.security.web.authentication.LoginUrlAuthenticationEntryPoint;
import org.springframework.security.web.authentication.preauth.RequestHeaderAuthenticationFilter;
import org.springframework.security.web.authentication.rememberme.InMemoryTokenRepositoryImpl;
import org.springframework.security.web.context.HttpSessionSecurityContextRepository;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.test.web.servlet.request.MockHttpServletRequestBuilder;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** The configurations that the conformance test's application does not have. It runs on the stand-in. */
@SpringBootTest(
    properties = {"holdfast.logins.prefix=shop:", "holdfast.logins.url=memory://", "holdfast.logins.limit=1"})
@AutoConfigureMockMvc
@ExtendWith(OutputCaptureExtension.class)
class LoginsTest {
  @Autowired
  private MockMvc mvc;
  @Autowired
  private HoldfastLogins logins;

  @SpringBootConfiguration
  @EnableAutoConfiguration
  @RestController
  static class Application {
    @Autowired
    private HoldfastLogins logins;

    @Bean
    UserDetailsService users() {
      return name -> User.withUsername(name).password("{noop}secret").build();
    }

    @Bean
    @Order(1)
    SecurityFilterChain stateless(HttpSecurity http) {
      return http.securityMatcher("/stateless/**")
          .formLogin(form -> form.loginProcessingUrl("/stateless/login"))
          .sessionManagement(sessions -> sessions.sessionCreationPolicy(SessionCreationPolicy.STATELESS))
          .build();
    }

    @Bean
    @Order(2)
    SecurityFilterChain basic(HttpSecurity http) {
      return http.securityMatcher("/api/**")
          .httpBasic(basic -> {})
          .sessionManagement(sessions -> sessions.sessionCreationPolicy(SessionCreationPolicy.IF_REQUIRED))
          .build();
    }

    /** Like oauth2Login, it has a handler that puts a local account in place of the principal. */
    @Bean
    @Order(3)
    SecurityFilterChain replacing(HttpSecurity http) {
      return http.securityMatcher("/replacing")
          .formLogin(form -> form.loginProcessingUrl("/replacing").successHandler((request, response, external) -> {
            var context = SecurityContextHolder.getContext();
            context.setAuthentication(new TestingAuthenticationToken("local-" + external.getName(), "", "ROLE_USER"));
            if (external.getName().equals("saved")) {
              new HttpSessionSecurityContextRepository().saveContext(context, request, response);
            }
            response.sendRedirect("/");
          }))
          .build();
    }

    /** These filters log in and let the request continue, to a filter or a controller that changes the user. */
    @Bean
    @Order(4)
    SecurityFilterChain continuing(HttpSecurity http, ApplicationEventPublisher events) {
      var gateway = new RequestHeaderAuthenticationFilter();
      gateway.setExceptionIfHeaderMissing(false);
      gateway.setAuthenticationManager(given -> new TestingAuthenticationToken(given.getName(), "", "ROLE_USER"));
      gateway.setApplicationEventPublisher(events);
      var token = new TokenFilter();
      token.setApplicationEventPublisher(events);
      Filter switching = (request, response, chain) -> {
        if (request.getParameter("early") != null) become((HttpServletRequest) request);
        chain.doFilter(request, response);
      };
      return http.securityMatcher("/continuing/**")
          .addFilter(gateway)
          .addFilterBefore(token, AnonymousAuthenticationFilter.class)
          .addFilterAfter(switching, AnonymousAuthenticationFilter.class)
          .build();
    }

    @Bean
    SecurityFilterChain pages(HttpSecurity http) {
      return http.formLogin(form -> {})
          .rememberMe(remember -> remember.tokenRepository(new InMemoryTokenRepositoryImpl())
              .rememberMeCookieName("stay").useSecureCookie(true).alwaysRemember(true))
          .sessionManagement(sessions -> sessions.sessionFixation(fixation -> fixation.migrateSession()))
          .build();
    }

    @GetMapping("/")
    String page(HttpServletRequest request) {
      var user = request.getRemoteUser();
      return user == null ? "nobody" : user + " on " + logins.devices(request).size();
    }

    @GetMapping({"/api/end", "/end"})
    void end(HttpServletRequest request) {
      logins.end(request, Objects.requireNonNullElse(request.getParameter("id"), "d" + "0".repeat(31)));
    }

    @GetMapping("/machine")
    void machine(HttpServletRequest request) {
      logins.markAsMachine(request);
      become(request);
    }

    @GetMapping({"/become", "/api/become", "/continuing/become"})
    void become(HttpServletRequest request) {
      var authentication = new TestingAuthenticationToken(request.getParameter("user"), "", "ROLE_USER");
      request.getSession().setAttribute("SPRING_SECURITY_CONTEXT", new SecurityContextImpl(authentication));
    }

    /** With the parameter "deleted", somebody else first ends the user's logins. */
    @GetMapping("/reset")
    void reset(HttpServletRequest request) throws Exception {
      var user = request.getRemoteUser();
      if (request.getParameter("deleted") != null) CompletableFuture.runAsync(() -> logins.endAll(user)).get();
      logins.endAll(user);
      request.logout();
      become(request);
    }

    @GetMapping("/leave")
    void leave(HttpServletRequest request) {
      request.getSession().invalidate();
    }

    @GetMapping("/others")
    void others(HttpServletRequest request) {
      logins.endOthers(request);
    }
  }

  private static final class TokenFilter extends AbstractAuthenticationProcessingFilter {
    TokenFilter() {
      super(request -> request.getHeader("Token") != null);
      setAuthenticationManager(given -> given);
      setAuthenticationSuccessHandler((request, response, user) -> {});
      setSecurityContextRepository(new HttpSessionSecurityContextRepository());
    }

    @Override
    public Authentication attemptAuthentication(HttpServletRequest request, HttpServletResponse response) {
      return new TestingAuthenticationToken(request.getHeader("Token"), "", "ROLE_USER");
    }

    @Override
    protected void successfulAuthentication(
        HttpServletRequest request, HttpServletResponse response, FilterChain chain, Authentication user)
        throws IOException, ServletException {
      super.successfulAuthentication(request, response, chain, user);
      chain.doFilter(request, response);
    }
  }

  private final class Browser {
    private final Map<String, Cookie> cookies = new HashMap<>();
    private MockHttpSession session;

    String send(MockHttpServletRequestBuilder request) throws Exception {
      if (session != null) request.session(session);
      cookies.values().forEach(request::cookie);
      var result = mvc.perform(request).andReturn();
      session = (MockHttpSession) result.getRequest().getSession(false);
      for (var cookie : result.getResponse().getCookies()) cookies.put(cookie.getName(), cookie);
      cookies.values().removeIf(cookie -> cookie.getMaxAge() == 0);
      return result.getResponse().getContentAsString();
    }

    Browser logIn(String user) throws Exception {
      send(post("/login").param("username", user).param("password", "secret").with(csrf()));
      return this;
    }

    String page() throws Exception {
      return send(get("/"));
    }

    Browser restarted() {
      var copy = new Browser();
      copy.cookies.putAll(cookies);
      return copy;
    }
  }

  @Test
  @WithMockUser("mock")
  void admitsTheUsersOfTests() throws Exception {
    assertThat(new Browser().page()).isEqualTo("mock on 1");
    mvc.perform(get("/others")).andExpect(status().isOk());
  }

  @Test
  void followsPersistentTokensUnderAnyCookieName() throws Exception {
    var phone = new Browser().logIn("ann").restarted();
    assertThat(phone.page()).isEqualTo("ann on 1");
    assertThat(phone.cookies.get("stay-holdfast").getSecure()).isTrue();
    phone = phone.restarted();
    assertThat(phone.page()).isEqualTo("ann on 1");
    logins.endAll("ann");
    assertThat(phone.restarted().page()).isEqualTo("nobody");
    assertThat(phone.page()).isEqualTo("nobody");
    assertThat(phone.cookies).isEmpty();
  }

  @Test
  void refusesACopyBeforeItUsesUpTheOwnersToken() throws Exception {
    var laptop = new Browser().logIn("bob");
    var copy = laptop.restarted();
    laptop.send(get("/others"));
    assertThat(copy.page()).isEqualTo("nobody");
    assertThat(laptop.restarted().page()).isEqualTo("bob on 1");
  }

  @Test
  void endsARememberedLoginAtALogoutWithoutASession() throws Exception {
    var phone = new Browser().logIn("cy");
    phone.restarted().send(post("/logout").with(csrf()));
    assertThat(phone.page()).isEqualTo("nobody");
  }

  @Test
  void takesAnInvalidatedSessionForALogoutUnlessItIsMigrated() throws Exception {
    var laptop = new Browser().logIn("dee");
    var secret = laptop.cookies.get("stay-holdfast").getValue();
    assertThat(laptop.logIn("dee").page()).isEqualTo("dee on 1");
    assertThat(laptop.cookies.get("stay-holdfast").getValue()).isEqualTo(secret);
    laptop.send(get("/leave"));
    assertThat(logins.endAll("dee")).isZero();
  }

  @Test
  void endsTheFirstUsersLoginWhenAnotherFillsInTheForm() throws Exception {
    var desk = new Browser().logIn("eve").logIn("fay");
    assertThat(logins.endAll("eve")).isZero();
    assertThat(desk.page()).isEqualTo("fay on 1");
    assertThat(desk.restarted().page()).isEqualTo("fay on 1");
  }

  @Test
  void countsOnlyBrowsersThatComeBack() throws Exception {
    var laptop = new Browser().logIn("hal");
    laptop.page();
    var phone = new Browser().logIn("hal");
    var renderer = new Browser();
    renderer.send(get("/machine").param("user", "hal"));
    renderer.page();
    for (int count = 0; count < 5; count++) {
      new Browser().send(get("/api/end").with(httpBasic("hal", "secret")).header("User-Agent", "Script"));
    }
    var rows = logins.devicesOf("hal");
    assertThat(rows).map(one -> one.isPending() + " " + one.isMachine() + " " + one.count())
        .containsExactly("false false 1", "true false 1", "false true 1", "true false 5");
    laptop.send(get("/end").param("id", rows.get(3).id()));
    assertThat(List.of(phone.page(), laptop.page(), renderer.page())).containsExactly("hal on 2", "nobody", "hal on 2");
  }

  @Test
  void followsASuccessHandlerThatReplacesThePrincipal() throws Exception {
    for (var name : List.of("changed", "saved")) {
      var browser = new Browser();
      browser.send(post("/replacing").param("username", name).param("password", "secret").with(csrf()));
      assertThat(logins.devicesOf("local-" + name)).map(Device::kind).containsExactly(Device.Kind.DEVICE);
      assertThat(logins.devicesOf(name)).isEmpty();
      assertThat(browser.page()).isEqualTo("local-" + name + " on 1");
      logins.endAll("local-" + name);
      assertThat(browser.page()).isEqualTo("nobody");
    }
  }

  @Test
  void takesAnotherUserLaterInTheRequestOfALoginForAnImpersonation() throws Exception {
    assertImpersonates("ida", new Browser(), get("/api/become").with(httpBasic("root", "secret")));
    assertImpersonates("jo", new Browser().logIn("root").restarted(), get("/become"));
    assertImpersonates("kim", new Browser(), get("/continuing/become").header("SM_USER", "root"));
    assertImpersonates("lee", new Browser(), get("/continuing/become?early=1").header("SM_USER", "root"));
    assertImpersonates("max", new Browser(), get("/continuing/become").header("Token", "root"));
    assertImpersonates("mo", new Browser(), get("/continuing/page?early=1").header("Token", "root"));
  }

  private void assertImpersonates(String user, Browser desk, MockHttpServletRequestBuilder request) throws Exception {
    desk.send(request.param("user", user));
    assertThat(logins.devicesOf(user)).as(user).map(Device::kind).containsExactly(Device.Kind.IMPERSONATION);
    logins.endAll("root");
    assertThat(desk.page()).isEqualTo("nobody");
  }

  @Test
  void logsInAgainAfterEndingItsOwnLoginUnlessThatHadEnded() throws Exception {
    var laptop = new Browser().logIn("ned");
    laptop.send(get("/reset?user=ned"));
    assertThat(laptop.page()).isEqualTo("ned on 1");
    laptop.send(get("/reset?user=ned&deleted=1"));
    assertThat(laptop.page()).isEqualTo("nobody");
  }

  @Test
  void keepsAFailureWhenTheErrorPageRequiresALogin(@Autowired FilterRegistrationBean<LoginsFilter> registration)
      throws Exception {
    var filter = registration.getFilter();
    var nameless = new SecurityContextImpl(new TestingAuthenticationToken(new Object(), ""));
    for (var entryPoint : List.of(
        new LoginUrlAuthenticationEntryPoint("/login"),
        new HttpStatusEntryPoint(HttpStatus.UNAUTHORIZED),
        new Http403ForbiddenEntryPoint())) {
      var request = new MockHttpServletRequest();
      var response = new MockHttpServletResponse();
      request.getSession().setAttribute("SPRING_SECURITY_CONTEXT", nameless);
      assertThatThrownBy(() -> filter.doFilter(request, response, null)).isInstanceOf(LoginsException.class);
      request.setDispatcherType(DispatcherType.ERROR);
      response.setStatus(500);
      filter.doFilter(request, response, (ignored, wrapped) ->
          entryPoint.commence(request, (HttpServletResponse) wrapped, new InsufficientAuthenticationException("")));
      assertThat(response.getStatus()).isEqualTo(500);
    }
  }

  @Test
  void reportsALoginThatItCannotSee(CapturedOutput output) throws Exception {
    assertThat(output).doesNotContain("cannot be ended");
    new Browser().send(post("/stateless/login").param("username", "gil").param("password", "secret").with(csrf()));
    assertThat(output).contains("cannot be ended");
  }
}
