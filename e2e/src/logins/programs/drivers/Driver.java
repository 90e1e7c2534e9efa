package holdfast.logins;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.springframework.security.web.context.HttpSessionSecurityContextRepository.SPRING_SECURITY_CONTEXT_KEY;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpSession;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import org.slf4j.LoggerFactory;
import org.springframework.security.authentication.InsufficientAuthenticationException;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.core.context.SecurityContextImpl;
import tools.jackson.databind.json.JsonMapper;

/** The transcripts' driver of the Java core. transcripts/driver.ts describes its calls. */
final class Driver {
  private static final JsonMapper JSON = new JsonMapper();

  private final Map<String, Object> attributes = new HashMap<>();
  private Server server;
  private Records records;
  private Users users;
  private HoldfastLogins bean;
  private String tenant;
  private RequestLogins logins;
  private HttpSession session;
  private int ttlS;

  public static void main(String[] arguments) throws IOException {
    var replies = new PrintStream(System.out, true, UTF_8);
    var log = new ByteArrayOutputStream();
    System.setOut(new PrintStream(log));
    ((Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME)).setLevel(Level.INFO);
    var driver = new Driver();
    var calls = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line; (line = calls.readLine()) != null; log.reset()) {
      var reply = new HashMap<String, Object>();
      try {
        reply.put("result", driver.call(JSON.readValue(line, Object[].class)));
      } catch (RuntimeException error) {
        boolean isRefusal = error instanceof InsufficientAuthenticationException;
        reply.put("error", Map.of("isRefusal", isRefusal, "message", error.toString()));
      }
      var stored = new HashMap<>(Collections.singletonMap("user", driver.user()));
      stored.put("state", driver.attributes.get(SessionState.ATTRIBUTE));
      reply.putAll(Map.of("session", stored, "log", log.toString()));
      replies.println(JSON.writeValueAsString(reply));
    }
  }

  private Object call(Object[] words) {
    var own = new OwnDevices(logins, records);
    switch ((String) words[0]) {
      case "configure" -> configure((Map<?, ?>) words[1]);
      case "request" -> request((Map<?, ?>) words[1], (String) words[2], (String) words[3], (int) words[4]);
      case "logIn" -> logIn(words[1], (boolean) words[2]);
      case "markAsMachine" -> logins.chain.markAsMachine();
      case "logOut" -> logOut();
      case "logOutAndIn" -> {
        var user = user();
        logOut();
        logIn(user, false);
      }
      case "confirm" -> own.confirm();
      case "lengthen" -> {
        ttlS = (int) words[1];
        logins.onTimeoutChange(session);
      }
      default -> {
        return resultOf(own, words);
      }
    }
    return null;
  }

  private Object resultOf(OwnDevices own, Object[] words) {
    return switch ((String) words[0]) {
      case "devices" -> listed(own.list());
      case "devicesOf" -> listed(bean.devicesOf(idOf(words[1])));
      case "endDevice" -> own.end((String) words[1]);
      case "endOthers" -> own.endOthers(Reasons.OTHER_DEVICE);
      case "endAll" -> bean.endAll(idOf(words[1]));
      case "transition" -> {
        var ids = ((List<?>) words[1]).stream().map(this::idOf).toList();
        yield records.beginTransition(ids, Duration.ofDays((int) words[2]), tenant);
      }
      case "aged" -> {
        var parts = ((String) words[1]).split(" ", 2);
        yield Long.parseLong(parts[0]) - 1_000L * (int) words[2] + " " + parts[1];
      }
      default -> throw new IllegalArgumentException("there is no call " + words[0]);
    };
  }

  private void configure(Map<?, ?> settings) {
    var url = (String) settings.get("url");
    var limit = (Integer) settings.get("limit");
    var lifetime = settings.get("lifetime") instanceof Integer seconds ? Duration.ofSeconds(seconds) : null;
    var properties = new HoldfastLoginsProperties(
        (String) settings.get("prefix"), url, limit, lifetime, (Boolean) settings.get("addresses"));
    if (server == null) server = RedisServer.at(url);
    tenant = (String) settings.get("tenant");
    records = new Records(server, properties);
    users = new Users(tenant == null ? null : one -> tenant + ":" + one.getName(), one -> limit);
    bean = new HoldfastLogins(records, users);
  }

  private void request(Map<?, ?> stored, String agent, String address, int ttl) {
    attributes.clear();
    ttlS = ttl;
    if (stored.get("user") != null) {
      attributes.put(SPRING_SECURITY_CONTEXT_KEY, new SecurityContextImpl(authenticationOf(stored.get("user"))));
      attributes.put(SessionState.ATTRIBUTE, stored.get("state"));
    }
    session = stub(HttpSession.class, (method, words) -> switch (method) {
      case "getId" -> "id";
      case "getMaxInactiveInterval" -> ttlS;
      case "getAttribute" -> attributes.get(words[0]);
      case "getAttributeNames" -> Collections.enumeration(attributes.keySet());
      case "setAttribute" -> attributes.put((String) words[0], words[1]);
      case "removeAttribute" -> attributes.remove(words[0]);
      case "invalidate" -> attributes.keySet().retainAll(List.of());
      default -> null;
    });
    var answers = Map.of("getSession", session, "getHeader", agent, "getRemoteAddr", address);
    var request = stub(HttpServletRequest.class, (method, words) -> answers.get(method));
    var response = stub(HttpServletResponse.class, (method, words) -> false);
    var holder = SecurityContextHolder.getContextHolderStrategy();
    logins = new RequestLogins(request, response, records, users, holder, List.of());
    logins.admit();
  }

  private void logIn(Object user, boolean isAuthenticated) {
    var authentication = authenticationOf(user);
    if (isAuthenticated) logins.onFilterLogin(authentication, Filter.class);
    logins.save(session, new SecurityContextImpl(authentication), authentication);
  }

  private void logOut() {
    logins.logOut(Reasons.LOGOUT);
    attributes.clear();
  }

  private Object user() {
    var authentication = Users.authenticationOf(attributes.get(SPRING_SECURITY_CONTEXT_KEY));
    return authentication == null || logins.hasFailed() ? null : authentication.getPrincipal();
  }

  private String idOf(Object user) {
    return users.idOf(authenticationOf(user));
  }

  private static Authentication authenticationOf(Object user) {
    return UsernamePasswordAuthenticationToken.authenticated(user, null, List.of());
  }

  private static List<?> listed(List<Device> devices) {
    return devices.stream().map(one -> {
      var row = new HashMap<String, Object>(Map.of("id", one.id(), "kind", one.kind().name().toLowerCase()));
      row.putAll(Map.of("label", one.label(), "agent", one.agent(), "address", one.address(), "count", one.count()));
      row.putAll(Map.of("isCurrent", one.isCurrent(), "isPending", one.isPending(), "isMachine", one.isMachine()));
      row.putAll(Map.of("createdMs", one.createdAt().toEpochMilli(), "lastUsedMs", one.lastUsedAt().toEpochMilli()));
      row.put("addresses", one.addresses());
      return row;
    }).toList();
  }

  private static <T> T stub(Class<T> type, BiFunction<String, Object[], Object> answer) {
    Class<?>[] types = {type};
    return type.cast(
        Proxy.newProxyInstance(type.getClassLoader(), types, (proxy, method, words) -> answer.apply(method.getName(), words)));
  }
}
