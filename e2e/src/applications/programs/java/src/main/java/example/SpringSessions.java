package example;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpSession;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.event.EventListener;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.SessionRepository;
import org.springframework.session.events.SessionDestroyedEvent;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;

/** Spring Session, configured by application.properties in the working directory. */
@SpringBootApplication
@RestController
public class SpringSessions {
  private static final String USER = FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

  record Page(Object user, List<Object> values) {}

  private final SessionRepository<?> repository;
  private final StringRedisTemplate redis;
  private final List<String> events = new CopyOnWriteArrayList<>();

  SpringSessions(SessionRepository<?> repository, StringRedisTemplate redis) {
    this.repository = repository;
    this.redis = redis;
  }

  public static void main(String[] args) {
    SpringApplication.run(SpringSessions.class, args);
  }

  /** Changes the ID of an earlier session, as Spring Security does by default. */
  @GetMapping("/login/{user}")
  void logIn(HttpServletRequest request, @PathVariable String user, Integer seconds) {
    if (request.getSession(false) != null) request.changeSessionId();
    var session = request.getSession();
    session.setAttribute(USER, user);
    if (seconds != null) session.setMaxInactiveInterval(seconds);
  }

  @GetMapping("/keep/{value}")
  void keep(HttpSession session, @PathVariable String value) {
    session.setAttribute("value", value);
  }

  @GetMapping("/logout")
  void logOut(HttpSession session) {
    session.invalidate();
  }

  @GetMapping("/count/{name}")
  Long count(@PathVariable String name) {
    return redis.opsForValue().increment(name);
  }

  /** The indexed repository must also find the session by its user. */
  @GetMapping("/")
  Page page(HttpServletRequest request) {
    var session = request.getSession(false);
    if (session == null) return new Page(null, List.of());
    var user = (String) session.getAttribute(USER);
    var values = new ArrayList<>();
    values.add(session.getAttribute("value"));
    if (user != null && repository instanceof FindByIndexNameSessionRepository<?> index) {
      var found = index.findByPrincipalName(user).get(session.getId());
      values.add(found == null ? "no session in the index" : found.getAttribute("value"));
    }
    return new Page(user, values);
  }

  @EventListener
  void record(SessionDestroyedEvent event) {
    events.add(event.getClass().getSimpleName() + " " + event.getSession().getAttribute(USER));
  }

  @GetMapping("/events")
  List<String> events() {
    return events;
  }
}
