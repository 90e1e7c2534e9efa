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
  private static final long OLDER_PROXY_NS = Duration.ofMinutes(1).toNanos();
  private static final int TRANSITION_THREADS = 32;
  private static final int TRANSITION_BATCH = 1_000;

  private final Server server;
  private final HoldfastLoginsProperties properties;
  private final String prefix;
  /** Until then, checks and endings have the form that an older proxy knows. */
  private volatile long plainUntilNs = System.nanoTime();

  Records(Server server, HoldfastLoginsProperties properties) {
    this.server = server;
    this.properties = properties;
    this.prefix = properties.prefix() + "login:";
  }

  boolean isStandIn() {
    return server instanceof StandIn;
  }

  /** Returns the login with its new secret. */
  Login create(Login wanted, Client client, @Nullable Integer limit, long ttlS) {
    var login = wanted.withNewSecret();
    var agent = cleaned(client.agent());
    var address = properties.addresses() ? cleaned(client.address()) : "";
    var value = JsonWriter.standard().writeToString(Map.of("agent", agent, "address", address));
    var words = new ArrayList<>(List.of(keyOf(login), login.user(), value, "PX", ttlOf(ttlS), "AGENT", agent));
    if (properties.lifetime() != null) words.addAll(List.of("LIFETIME", "" + properties.lifetime().toMillis()));
    if (limit != null && !client.isMachine()) words.addAll(List.of("LIMIT", "" + limit, "PREFIX", prefix + "d"));
    var options = new ArrayList<>(addressOption(address));
    if (!login.isImpersonation()) options.add(client.isMachine() ? "MACHINE" : "PENDING");
    sendNewer("SESSION.CREATE", words, options);
    return login;
  }

  /** Returns whether the record exists. It counts as the browser's return, which makes a pending login a device. */
  boolean check(Login login, @Nullable String address) {
    var options = addressOption(login.hasSecret() ? cleaned(address) : "");
    return number("SESSION.CHECK", List.of(keyOf(login), login.user()), options) != 0;
  }

  /** Returns whether the record exists, without counting that as its use. */
  boolean peek(Login login) {
    return number("EXISTS", keyOf(login)) != 0;
  }

  /** A pending login stays pending. */
  void setTtl(Login login, long ttlS) {
    number("SESSION.CHECK", keyOf(login), login.user(), "PX", ttlOf(ttlS));
  }

  /** Moves the record to a new secret. Returns null if it is gone. */
  @Nullable Login renew(Login login) {
    var renewed = login.withNewSecret();
    return number("SESSION.RENAME", keyOf(login), keyOf(renewed), login.user()) == 0 ? null : renewed;
  }

  /** Marks the device with the ID {@code currentId}, which may be empty. */
  DeviceList list(String user, String currentId) {
    var words = List.of(user, "PREFIX", prefix, "WITHVALUES");
    var rows = sendNewer("SESSION.LIST", words, List.of("WITHSTATE", "WITHADDRESSES"));
    return new DeviceList((List<?>) rows, prefix, currentId);
  }

  /** Returns false if somebody else had already ended the login. */
  boolean logOut(Login login, String reason) {
    // The end of an impersonation ends none of the target's devices, so it leaves their old logins alone.
    boolean existed = login.isImpersonation() || end(Login.withoutSecret(login.user()), reason);
    return login.hasSecret() ? end(login, reason) : existed;
  }

  /** Ends this record alone, and returns whether it existed. */
  boolean end(Login login, String reason) {
    return endKey(keyOf(login), reason) > 0;
  }

  /** Ends every record that the device stands for in the list, and returns whether the user had this device. */
  boolean endDevice(Login current, String id) {
    if (!ID.matcher(id).matches()) return false;
    boolean hadTransition = end(Login.withoutSecret(current.user()), Reasons.OTHER_DEVICE);
    if (id.equals(Login.withoutSecret(current.user()).id())) return hadTransition;
    // A cluster client cannot delete keys of several slots with one command.
    var ids = list(current.user(), current.id()).idsWith(id);
    return ids.stream().mapToLong(one -> endKey(prefix + one, Reasons.OTHER_DEVICE)).sum() > 0;
  }

  long endOthers(Login kept, String reason) {
    var words = List.of(kept.user(), "PREFIX", prefix, "EXCEPT", keyOf(kept));
    return number("SESSION.DELUSER", words, List.of("REASON", reason));
  }

  long endAll(String user, String reason) {
    return number("SESSION.DELUSER", List.of(user, "PREFIX", prefix), List.of("REASON", reason));
  }

  long beginTransition(Iterable<String> users, Duration lifetime, @Nullable String tenant) {
    var plainMarker = properties.prefix() + "transition";
    var marker = tenant == null ? plainMarker : plainMarker + ":" + tenant;
    if (server.send("GET", plainMarker) != null || server.send("GET", marker) != null) {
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

  private List<String> addressOption(String address) {
    return properties.addresses() && !address.isEmpty() ? List.of("ADDRESS", address) : List.of();
  }

  private long endKey(String key, String reason) {
    return number("SESSION.END", List.of(key), List.of("REASON", reason));
  }

  /** A proxy of 0.10.0 refuses the newer options, and has then done nothing, so this repeats the command without. */
  private @Nullable Object sendNewer(String command, List<String> words, List<String> options) {
    try {
      return server.send(command, Stream.concat(words.stream(), options.stream()).toArray(String[]::new));
    } catch (UnknownCommandException error) {
      if (options.isEmpty()) throw error;
      var reply = sendPlain(command, words);
      plainUntilNs = System.nanoTime() + OLDER_PROXY_NS;
      return reply;
    }
  }

  private @Nullable Object sendPlain(String command, List<String> words) {
    return server.send(command.equals("SESSION.END") ? "DEL" : command, words.toArray(String[]::new));
  }

  /** For checks and endings, which should cost one command on an older proxy too. */
  private long number(String command, List<String> words, List<String> options) {
    boolean isOlder = System.nanoTime() - plainUntilNs < 0;
    return integer(command, isOlder ? sendPlain(command, words) : sendNewer(command, words, options));
  }

  private long number(String command, String... words) {
    return integer(command, server.send(command, words));
  }

  private static long integer(String command, @Nullable Object reply) {
    if (reply instanceof Long number) return number;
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
