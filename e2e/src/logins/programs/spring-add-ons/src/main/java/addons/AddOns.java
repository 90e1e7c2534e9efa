package addons;

import com.unboundid.ldap.listener.InMemoryDirectoryServer;
import com.unboundid.ldap.listener.InMemoryDirectoryServerConfig;
import com.unboundid.ldap.listener.InMemoryListenerConfig;
import holdfast.logins.Device;
import holdfast.logins.HoldfastLogins;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpSession;
import java.net.InetAddress;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.Bean;
import org.springframework.core.annotation.Order;
import org.springframework.security.authentication.ProviderManager;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.http.SessionCreationPolicy;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.core.session.SessionRegistry;
import org.springframework.security.core.session.SessionRegistryImpl;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.ldap.DefaultSpringSecurityContextSource;
import org.springframework.security.ldap.authentication.BindAuthenticator;
import org.springframework.security.ldap.authentication.LdapAuthenticationProvider;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.authentication.AuthenticationSuccessHandler;
import org.springframework.security.web.context.HttpSessionSecurityContextRepository;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.security.SpringSessionBackedSessionRegistry;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.socket.config.annotation.EnableWebSocket;
import org.springframework.web.socket.config.annotation.WebSocketConfigurer;
import org.springframework.web.socket.config.annotation.WebSocketHandlerRegistry;
import org.springframework.web.socket.handler.TextWebSocketHandler;

/** An application without Redis, and with Spring's most used add-ons for logins. */
@SpringBootApplication
@EnableCaching
@EnableWebSocket
@RestController
public class AddOns implements WebSocketConfigurer {
  private static final AuthenticationSuccessHandler SILENT = (request, response, user) -> {};

  private final ObjectProvider<CacheManager> caches;
  private final ObjectProvider<HoldfastLogins> logins;

  AddOns(ObjectProvider<CacheManager> caches, ObjectProvider<HoldfastLogins> logins) {
    this.caches = caches;
    this.logins = logins;
  }

  public static void main(String[] args) {
    SpringApplication.run(AddOns.class, args);
  }

  @Bean
  UserDetailsService users() {
    return Account::new;
  }

  @Bean
  @Order(1)
  SecurityFilterChain basic(HttpSecurity http) throws Exception {
    return http.securityMatcher("/api")
        .authorizeHttpRequests(requests -> requests.anyRequest().authenticated())
        .httpBasic(basic -> {})
        .sessionManagement(sessions -> sessions.sessionCreationPolicy(SessionCreationPolicy.IF_REQUIRED))
        .build();
  }

  @Bean
  @Order(2)
  SecurityFilterChain ldap(HttpSecurity http) throws Exception {
    var settings = new InMemoryDirectoryServerConfig("dc=shop");
    settings.setListenerConfigs(
        InMemoryListenerConfig.createLDAPConfig("ldap", InetAddress.getByName("127.0.0.1"), 0, null));
    var server = new InMemoryDirectoryServer(settings);
    server.add("dn: dc=shop", "objectClass: domain", "dc: shop");
    server.add("dn: cn=lena,dc=shop", "objectClass: person", "cn: lena", "sn: lena", "userPassword: secret");
    server.startListening();
    var source = new DefaultSpringSecurityContextSource("ldap://127.0.0.1:" + server.getListenPort() + "/dc=shop");
    source.afterPropertiesSet();
    var bind = new BindAuthenticator(source);
    bind.setUserDnPatterns(new String[] {"cn={0}"});
    return form(http, "/ldap").authenticationManager(new ProviderManager(new LdapAuthenticationProvider(bind))).build();
  }

  @Bean
  @Order(3)
  SecurityFilterChain single(HttpSecurity http, ObjectProvider<FindByIndexNameSessionRepository<?>> repositories)
      throws Exception {
    var repository = repositories.getIfAvailable();
    SessionRegistry registry =
        repository == null ? new SessionRegistryImpl() : new SpringSessionBackedSessionRegistry<>(repository);
    return form(http, "/single")
        .sessionManagement(all -> all.maximumSessions(2).maxSessionsPreventsLogin(true).sessionRegistry(registry))
        .build();
  }

  @Bean
  SecurityFilterChain pages(HttpSecurity http) throws Exception {
    return http.csrf(csrf -> csrf.disable())
        .authorizeHttpRequests(requests -> requests.requestMatchers("/").permitAll().anyRequest().authenticated())
        .formLogin(form -> form.successHandler(SILENT))
        .rememberMe(remember -> {})
        .oauth2Login(login -> login.successHandler((request, response, external) -> {
          if (external.getName().startsWith("kept")) return;
          var account = new Account("local-" + external.getName());
          var context = SecurityContextHolder.getContext();
          context.setAuthentication(UsernamePasswordAuthenticationToken.authenticated(account, null, List.of()));
          if (external.getName().startsWith("saved")) {
            new HttpSessionSecurityContextRepository().saveContext(context, request, response);
          }
          response.sendRedirect("/");
        }))
        .build();
  }

  private static HttpSecurity form(HttpSecurity http, String path) throws Exception {
    return http.securityMatcher(path).csrf(csrf -> csrf.disable())
        .formLogin(form -> form.loginProcessingUrl(path).successHandler(SILENT)
            .failureHandler((request, response, error) -> response.setStatus(401)));
  }

  @Override
  public void registerWebSocketHandlers(WebSocketHandlerRegistry registry) {
    registry.addHandler(new TextWebSocketHandler(), "/socket");
  }

  @GetMapping({"/", "/api"})
  Map<String, String> page(HttpServletRequest request) {
    return Collections.singletonMap("user", request.getRemoteUser());
  }

  @GetMapping("/rename/{name}")
  void rename(HttpServletRequest request, @PathVariable String name) {
    new Account(request.getRemoteUser()).renameTo(name);
  }

  /** The number of logins in each row of a user's list. */
  @GetMapping("/counts/{name}")
  List<Integer> counts(@PathVariable String name) {
    return logins.getObject().devicesOf(name).stream().map(Device::count).toList();
  }

  /** The starter's attribute begins with the time of the last authentication. */
  @GetMapping("/age")
  void age(HttpSession session) {
    session.setAttribute("holdfast.logins", ((String) session.getAttribute("holdfast.logins")).replaceFirst("\\d+", "0"));
  }

  @GetMapping("/cache")
  String cache() {
    return caches.getObject().getClass().getSimpleName();
  }
}
