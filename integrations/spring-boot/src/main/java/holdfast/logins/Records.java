package holdfast.logins;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.json.JsonWriter;

/** The keys and commands of docs/reference/login-records.md. Nothing here knows servlets or Spring Security. */
final class Records {
  private static final Pattern ID = Pattern.compile("[dit][0-9a-f]{31}");
  private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\uFFFD]");
  private static final int HEADER_LENGTH_MAX = 256;
  /** Includes a margin of 2%, because a check skips its write until the expiry would move by 1%. */
  private static final long TTL_MS_PER_S = 1_020;
  private static final int TRANSITION_THREADS = 32;
  private static final int TRANSITION_BATCH = 1_000;

  private final Server server;
  private final HoldfastLoginsProperties properties;
  private final String prefix;

  Records(Server server, HoldfastLoginsProperties properties) {
    this.server = server;
    this.properties = properties;
    this.prefix = properties.prefix() + "login:";
  }

  /** Returns the login with its new secret. */
  Login create(Login wanted, boolean isMachine, long ttlS, @Nullable String agent, @Nullable String address) {
    var login = wanted.withNewSecret();
    var user = login.user();
    var value = JsonWriter.standard().writeToString(Map.of("agent", cleaned(agent), "address", cleaned(address)));
    var words = new ArrayList<>(List.of(keyOf(login), user, value, "PX", ttlOf(ttlS), "AGENT", cleaned(agent)));
    if (properties.lifetime() != null) words.addAll(List.of("LIFETIME", "" + properties.lifetime().toMillis()));
    if (properties.limit() != null && !login.isImpersonation() && !isMachine) {
      words.addAll(List.of("LIMIT", "" + properties.limit(), "PREFIX", prefix + "d"));
    }
    sendWithOption("SESSION.CREATE", words, login.isImpersonation() ? null : isMachine ? "MACHINE" : "PENDING");
    return login;
  }

  /** Counts as the browser's return, which makes a pending login a device. */
  boolean exists(Login login) {
    return number("SESSION.CHECK", keyOf(login), login.user()) != 0;
  }

  /** Returns whether the record exists. A pending login stays pending. */
  boolean setTtl(Login login, long ttlS) {
    return number("SESSION.CHECK", keyOf(login), login.user(), "PX", ttlOf(ttlS)) != 0;
  }

  /** Moves the record to a new secret. Returns null if it is gone. */
  @Nullable Login renew(Login login) {
    var renewed = login.withNewSecret();
    return number("SESSION.RENAME", keyOf(login), keyOf(renewed), login.user()) == 0 ? null : renewed;
  }

  /** Marks the device with the ID {@code currentId}, which may be empty. */
  DeviceList list(String user, String currentId) {
    var rows = sendWithOption("SESSION.LIST", List.of(user, "PREFIX", prefix, "WITHVALUES"), "WITHSTATE");
    return new DeviceList((List<?>) rows, prefix, currentId);
  }

  /** Returns false if somebody else had already ended the login. */
  boolean logOut(Login login) {
    // The end of an impersonation ends none of the target's devices, so it leaves their old logins alone.
    boolean existed = login.isImpersonation() || endTransition(login.user());
    return login.hasSecret() ? number("DEL", keyOf(login)) > 0 : existed;
  }

  /** Ends every record that the device stands for in the list, and returns whether the user had this device. */
  boolean endDevice(Login current, String id) {
    if (!ID.matcher(id).matches()) return false;
    boolean hadTransition = endTransition(current.user());
    if (id.equals(Login.withoutSecret(current.user()).id())) return hadTransition;
    // A cluster client cannot delete keys of several slots with one command.
    var ids = list(current.user(), current.id()).idsWith(id);
    return ids.stream().mapToLong(one -> number("DEL", prefix + one)).sum() > 0;
  }

  long endOthers(Login kept) {
    return number("SESSION.DELUSER", kept.user(), "PREFIX", prefix, "EXCEPT", keyOf(kept));
  }

  long endAll(String user) {
    return number("SESSION.DELUSER", user, "PREFIX", prefix);
  }

  long beginTransition(Iterable<String> users, Duration lifetime) {
    var marker = properties.prefix() + "transition";
    if (server.send("GET", marker) != null) {
      throw new LoginsException("the transition has run already. Another run would revive logins that have ended.");
    }
    var lifetimeMs = "" + lifetime.toMillis();
    var threads = Executors.newFixedThreadPool(TRANSITION_THREADS);
    var batch = new ArrayList<CompletableFuture<?>>();
    long count = 0;
    try {
      for (var user : users) {
        String[] words = {
          keyOf(Login.withoutSecret(user)), user, "{\"agent\":\"\",\"address\":\"\"}",
          "PX", lifetimeMs, "LIFETIME", lifetimeMs,
        };
        batch.add(CompletableFuture.runAsync(() -> server.send("SESSION.CREATE", words), threads));
        if (++count % TRANSITION_BATCH != 0) continue;
        batch.forEach(CompletableFuture::join);
        batch.clear();
      }
      batch.forEach(CompletableFuture::join);
    } catch (CompletionException error) {
      throw error.getCause() instanceof LoginsException cause ? cause : error;
    } finally {
      threads.shutdownNow();
    }
    // An empty list is probably a mistake, which must not use up the only run.
    if (count > 0) server.send("SET", marker, Instant.now().toString());
    return count;
  }

  private boolean endTransition(String user) {
    return number("DEL", keyOf(Login.withoutSecret(user))) > 0;
  }

  /** A proxy of 0.10.0 refuses the option, and has then done nothing, so this repeats the command without it. */
  private @Nullable Object sendWithOption(String command, List<String> words, @Nullable String option) {
    try {
      return server.send(command, Stream.concat(words.stream(), Stream.ofNullable(option)).toArray(String[]::new));
    } catch (LoginsException error) {
      if (option == null || !error.getMessage().contains("ERR syntax error")) throw error;
      return server.send(command, words.toArray(String[]::new));
    }
  }

  private long number(String command, String... words) {
    if (server.send(command, words) instanceof Long reply) return reply;
    throw new LoginsException("the reply to " + command + " is not an integer.");
  }

  private String keyOf(Login login) {
    return prefix + login.id();
  }

  private static String ttlOf(long ttlS) {
    return "" + ttlS * TTL_MS_PER_S;
  }

  private static String cleaned(@Nullable String header) {
    if (header == null) return "";
    // Servlet containers decode a header's bytes as Latin-1. Invalid UTF-8 becomes U+FFFD.
    var bytes = header.substring(0, Math.min(header.length(), 4 * HEADER_LENGTH_MAX)).getBytes(ISO_8859_1);
    var characters = UNPRINTABLE.matcher(new String(bytes, UTF_8)).replaceAll("").codePoints();
    return characters.limit(HEADER_LENGTH_MAX).mapToObj(Character::toString).collect(Collectors.joining());
  }
}
