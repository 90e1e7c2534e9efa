package holdfast.logins;

import java.util.Map;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.Environment;
import org.springframework.security.authentication.event.InteractiveAuthenticationSuccessEvent;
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
@Import(Reconnection.class)
public class HoldfastLoginsAutoConfiguration {
  private static final String TEST_PROPERTY = "org.springframework.boot.test.context.SpringBootTestContextBootstrapper";

  @Bean
  @Lazy(false)
  Server holdfastServer(HoldfastLoginsProperties properties, ApplicationContext context) {
    if (properties.url().equals("memory://")) return standIn(context.getEnvironment());
    return properties.url().isEmpty() ? RedisServer.of(context) : RedisServer.at(properties.url());
  }

  @Bean
  Records holdfastRecords(Server server, HoldfastLoginsProperties properties) {
    return new Records(server, properties);
  }

  @Bean
  Users holdfastUsers(HoldfastLoginsProperties properties, ApplicationContext context) {
    // Looked up at each call, because such a bean may depend on a service that uses HoldfastLogins.
    var ids = SingletonSupplier.of(() -> context.getBean(LoginUserId.class));
    var limits = SingletonSupplier.of(() -> context.getBean(LoginLimit.class));
    boolean hasIds = has(context, LoginUserId.class);
    return new Users(
        hasIds ? user -> ids.obtain().of(user) : null,
        has(context, LoginLimit.class) ? user -> limits.obtain().of(user) : user -> properties.limit());
  }

  @Bean
  SmartInitializingSingleton holdfastTenantCheck(Users users, ApplicationContext context) {
    return () -> {
      if (users.ids() == null) Tenants.refuseIn(context);
    };
  }

  @Bean
  HoldfastLogins holdfastLogins(Records records, Users users) {
    return new HoldfastLogins(records, users);
  }

  @Bean
  TransitionCommand holdfastTransitionCommand(HoldfastLogins logins, Users users, ApplicationContext context) {
    return new TransitionCommand(logins, users, context);
  }

  private static boolean has(ApplicationContext context, Class<?> type) {
    return BeanFactoryUtils.beanNamesForTypeIncludingAncestors(context, type, true, false).length > 0;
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
    static SessionLimits holdfastSessionLimits(BeanFactory beans) {
      return new SessionLimits(beans);
    }

    @Bean
    FilterRegistrationBean<LoginsFilter> holdfastLoginsFilter(
        Records records,
        Users users,
        SessionLimits limits,
        ObjectProvider<SecurityContextHolderStrategy> holder,
        ObjectProvider<SecurityFilterChain> chains) {
      return new LoginsFilter(
          records,
          users,
          limits,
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

    @Bean
    SmartInitializingSingleton holdfastStartupCheck(FilterRegistrationBean<LoginsFilter> holdfastLoginsFilter) {
      return holdfastLoginsFilter.getFilter()::checkAtStartup;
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
