package holdfast.logins;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.session.SessionInformation;
import org.springframework.security.core.session.SessionRegistry;
import org.springframework.security.core.session.SessionRegistryImpl;
import org.springframework.security.web.authentication.session.ConcurrentSessionControlAuthenticationStrategy;
import org.springframework.session.SessionRepository;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Frees the places of ended logins under Spring's maximumSessions. Its registry still counts their sessions, so with
 * maxSessionsPreventsLogin, a thief's dead session would lock the owner out.
 */
final class SessionLimits implements BeanPostProcessor {
  private static final Class<?> STRATEGY = ConcurrentSessionControlAuthenticationStrategy.class;
  private static final boolean HAS_SPRING_SESSION =
      ClassUtils.isPresent("org.springframework.session.SessionRepository", SessionLimits.class.getClassLoader());

  private final BeanFactory beans;
  /** A container cannot find a session by its ID, so the logins of these registries' sessions are kept here. */
  private final Set<SessionRegistry> inMemory = new CopyOnWriteArraySet<>();
  private final Map<SessionInformation, List<Login>> chains = Collections.synchronizedMap(new WeakHashMap<>());

  SessionLimits(BeanFactory beans) {
    this.beans = beans;
  }

  /** Spring Security passes its strategy here. It has no public way to the strategy's registry. */
  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    if (bean.getClass() != STRATEGY) return bean;
    var field = ReflectionUtils.findField(STRATEGY, "sessionRegistry", SessionRegistry.class);
    SpringVersion.required(field, STRATEGY.getSimpleName() + ".sessionRegistry");
    var registry = (SessionRegistry) ReflectionUtils.getField(field, bean);
    if (registry instanceof SessionRegistryImpl) inMemory.add(registry);
    return new ConcurrentSessionControlAuthenticationStrategy(registry) {
      @Override
      public void onAuthentication(Authentication user, HttpServletRequest request, HttpServletResponse response) {
        registry.getAllSessions(user.getPrincipal(), false).forEach(session -> expireIfEnded(registry, session));
        ((ConcurrentSessionControlAuthenticationStrategy) bean).onAuthentication(user, request, response);
      }
    };
  }

  /** Notes which logins the request's session has now. */
  void track(HttpServletRequest request, SessionState state) {
    var session = inMemory.isEmpty() || state.current() == null ? null : request.getSession(false);
    if (session == null) return;
    for (var registry : inMemory) {
      var information = registry.getSessionInformation(session.getId());
      if (information != null) chains.put(information, state.chain());
    }
  }

  private void expireIfEnded(SessionRegistry registry, SessionInformation session) {
    var chain = inMemory.contains(registry)
        ? chains.getOrDefault(session, List.of())
        : HAS_SPRING_SESSION ? Repository.stateOf(session, beans).chain() : List.<Login>of();
    if (!chain.stream().allMatch(beans.getBean(Records.class)::peek)) session.expireNow();
  }

  /** A class of its own, because an application may lack Spring Session. */
  private static final class Repository {
    static SessionState stateOf(SessionInformation information, BeanFactory beans) {
      SessionRepository<?> repository = beans.getBeanProvider(SessionRepository.class).getIfUnique();
      var session = repository == null ? null : repository.findById(information.getSessionId());
      return session == null ? SessionState.ANONYMOUS : SessionState.in(session::getAttribute);
    }
  }
}
