package shop;

import static org.springframework.security.web.context.HttpSessionSecurityContextRepository.SPRING_SECURITY_CONTEXT_KEY;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.context.annotation.Profile;
import org.springframework.context.event.EventListener;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.security.core.context.SecurityContext;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.SessionRepository;
import org.springframework.session.events.SessionDestroyedEvent;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;

/** The routes for the tests of failovers, which need Spring Session. */
@Profile("failovers")
@RestController
record FailoverRoutes(SessionRepository<?> repository, StringRedisTemplate redis) {
  record Page(String user, List<Object> values) {}

  private static final List<String> EVENTS = new CopyOnWriteArrayList<>();

  /** Changes the ID of an earlier session, as the login form does. */
  @GetMapping("/login/{name}")
  void logIn(HttpServletRequest request, HttpServletResponse response, @PathVariable String name, Integer seconds) {
    if (request.getSession(false) != null) request.changeSessionId();
    Shop.save(Shop.authenticated(Shop.USERS.loadUserByUsername(name)), request, response);
    if (seconds != null) request.getSession().setMaxInactiveInterval(seconds);
  }

  /** The indexed repository must also find the session by its user. */
  @GetMapping("/values")
  Page values(HttpServletRequest request) {
    var session = request.getSession(false);
    var page = new Page(request.getRemoteUser(), new ArrayList<>());
    if (session != null) page.values().add(session.getAttribute("cart"));
    if (page.user() != null && repository instanceof FindByIndexNameSessionRepository<?> index) {
      var found = index.findByPrincipalName(page.user()).get(session.getId());
      page.values().add(found == null ? "no session in the index" : found.getAttribute("cart"));
    }
    return page;
  }

  @GetMapping("/count/{name}")
  Long count(@PathVariable String name) {
    return redis.opsForValue().increment(name);
  }

  @EventListener
  void record(SessionDestroyedEvent event) {
    SecurityContext context = event.getSession().getAttribute(SPRING_SECURITY_CONTEXT_KEY);
    if (context != null) EVENTS.add(event.getClass().getSimpleName() + " " + context.getAuthentication().getName());
  }

  @GetMapping("/events")
  List<String> events() {
    return EVENTS;
  }
}
