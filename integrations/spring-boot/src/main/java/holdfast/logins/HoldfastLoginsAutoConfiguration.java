package holdfast.logins;

import java.util.Map;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.data.redis.autoconfigure.ClientResourcesBuilderCustomizer;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.Environment;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.security.authentication.event.InteractiveAuthenticationSuccessEvent;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.annotation.web.configurers.LogoutConfigurer;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.core.context.SecurityContextHolderStrategy;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.session.MapSession;
import org.springframework.session.config.SessionRepositoryCustomizer;
import org.springframework.session.data.redis.RedisIndexedSessionRepository;
import org.springframework.session.data.redis.RedisSessionMapper;
import org.springframework.session.data.redis.RedisSessionRepository;
import org.springframework.util.function.SingletonSupplier;

/** Applies the starter to all security filter chains of an application. */
@AutoConfiguration
@EnableConfigurationProperties(HoldfastLoginsProperties.class)
public class HoldfastLoginsAutoConfiguration {
  private static final String TEST_PROPERTY = "org.springframework.boot.test.context.SpringBootTestContextBootstrapper";

  @Bean
  @Lazy(false)
  Server holdfastServer(
      HoldfastLoginsProperties properties,
      Environment environment,
      ObjectProvider<RedisConnectionFactory> redis,
      ObjectProvider<SslBundles> bundles) {
    if (properties.url().equals("memory://")) return standIn(environment);
    if (!properties.url().isEmpty()) return RedisServer.at(properties.url());
    if (redis.stream().findAny().isEmpty()) return RedisServer.configuredIn(environment, bundles);
    return RedisServer.through(redis.getIfUnique(() -> {
      throw new LoginsException("set holdfast.logins.url, because there is no single RedisConnectionFactory.");
    }));
  }

  @Bean
  Records holdfastRecords(Server server, HoldfastLoginsProperties properties) {
    return new Records(server, properties);
  }

  @Bean
  HoldfastLogins holdfastLogins(Records records) {
    return new HoldfastLogins(records);
  }

  @Bean
  TransitionCommand holdfastTransitionCommand(HoldfastLogins logins, ApplicationContext context) {
    return new TransitionCommand(logins, context);
  }

  private static Server standIn(Environment environment) {
    if (environment.matchesProfiles("prod | production")) {
      throw new LoginsException("memory:// protects nothing, so it is refused in production. Remove that URL.");
    }
    if (!environment.containsProperty(TEST_PROPERTY)) {
      LogFactory.getLog(HoldfastLogins.class).warn("Holdfast logins: the URL is memory://, so no login is protected.");
    }
    return new StandIn();
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = "io.lettuce.core.RedisClient", value = ClientResourcesBuilderCustomizer.class)
  static class Reconnection {
    /** It runs first, so that the application's own customizer prevails. */
    @Bean
    @Order(Ordered.HIGHEST_PRECEDENCE)
    ClientResourcesBuilderCustomizer holdfastReconnectDelay() {
      return resources -> resources.reconnectDelay(RedisServer.Lettuce.RECONNECT_DELAY);
    }
  }

  /**
   * If two logins change one session's ID, the indexed repository and the cluster clients ignore the second one's
   * failure, so it saves only its changes. That part of a session would fail every request until it expires.
   */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(RedisSessionRepository.class)
  static class PartialSessions {
    @Bean
    @Order(Ordered.HIGHEST_PRECEDENCE)
    SessionRepositoryCustomizer<RedisSessionRepository> holdfastSessionMapper() {
      return repository -> repository.setRedisSessionMapper(PartialSessions::wholeOrNull);
    }

    @Bean
    @Order(Ordered.HIGHEST_PRECEDENCE)
    SessionRepositoryCustomizer<RedisIndexedSessionRepository> holdfastIndexedSessionMapper() {
      return repository -> repository.setRedisSessionMapper(PartialSessions::wholeOrNull);
    }

    private static @Nullable MapSession wholeOrNull(String id, Map<String, Object> fields) {
      return fields.containsKey("creationTime") ? new RedisSessionMapper().apply(id, fields) : null;
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
  static class Servlets {
    @Bean
    FilterRegistrationBean<LoginsFilter> holdfastLoginsFilter(
        Records records,
        ObjectProvider<SecurityContextHolderStrategy> holder,
        ObjectProvider<SecurityFilterChain> chains) {
      return new LoginsFilter(
          records,
          SingletonSupplier.of(() -> holder.getIfUnique(SecurityContextHolder::getContextHolderStrategy)),
          SingletonSupplier.of(() -> RememberMe.allOf(chains.orderedStream()))).registration();
    }

    @Bean
    ApplicationListener<InteractiveAuthenticationSuccessEvent> holdfastLoginListener() {
      return new ApplicationListener<>() {
        @Override
        public void onApplicationEvent(InteractiveAuthenticationSuccessEvent event) {
          var logins = LoginsFilter.current();
          if (logins != null) logins.onFilterLogin(event.getAuthentication(), event.getGeneratedBy());
        }

        @Override
        public boolean supportsAsyncExecution() {
          return false;
        }
      };
    }

    /** The handler runs before the session is deleted, and also for a remembered device whose session has expired. */
    @Bean
    Customizer<LogoutConfigurer<HttpSecurity>> holdfastLogout() {
      return logout -> logout.addLogoutHandler((request, response, authentication) -> {
        var logins = LoginsFilter.loginsOf(request);
        if (logins != null) logins.logOut();
      });
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
  static class WebFlux {
    @Bean
    @Lazy(false)
    InitializingBean holdfastWebFluxRefusal() {
      throw new LoginsException("WebFlux is not supported, because the starter sees logins through a servlet filter,"
          + " and would protect nothing. Remove the starter, and make logouts final with a policy.");
    }
  }
}
