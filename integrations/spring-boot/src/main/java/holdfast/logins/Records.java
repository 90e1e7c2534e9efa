package holdfast.logins;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.runAsync;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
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

/**
 * The keys and commands of docs/reference/login-records.md. Nothing here knows servlets or Spring Security. The callers
 * are the request's own logins. If one of them has ended, a method that writes throws {@link Server.NoLogin}.
 */
final class Records {
  private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\uFFFD]");
  /** After these replies, a record may have its new key, whose secret an error would lose. */
  private static final Pattern MAY_BE_RENAMED = Pattern.compile("outcome unknown|repeat the command");
  private static final int HEADER_LENGTH_MAX = 256;
  /** Unlike SET, SETRANGE keeps a record's user, tags and times. Alone, it would create a key that never expires. */
  private static final String OVERWRITE_IF_EXISTS =
      "return redis.call('EXISTS', KEYS[1]) == 1 and redis.call('SETRANGE', KEYS[1], ARGV[1], ARGV[2]) or 0";
  /** Includes a margin of 2%, because a check skips its write until the expiry would move by 1%. */
  private static final long TTL_MS_PER_S = 1_020;
  private static final int TRANSITION_THREADS = 32;

  private final Server server;
  private final HoldfastLoginsProperties properties;

  /** One of the one or two records of a login. */
  private record Entry(String key, Owner owner) {
    String id() {
      return key.substring(key.lastIndexOf(':') + 1);
    }
  }

  Records(Server server, HoldfastLoginsProperties properties) {
    this.server = server;
    this.properties = properties;
  }

  boolean isStandIn() {
    return server instanceof StandIn;
  }

  /** The time for which a record lasts if its login lasts this long. */
  static long msOf(long ttlS) {
    return ttlS * TTL_MS_PER_S;
  }

  void create(Login login, Client client, @Nullable Integer limit, long ttlS, List<Login> callers) {
    var agent = cleaned(client.agent());
    var address = properties.addresses() ? cleaned(client.address()) : "";
    var entries = entriesOf(login);
    for (var entry : entries) {
      var details = new HashMap<String, Object>(Map.of("agent", agent, "address", address));
      for (var other : entries) if (other != entry) details.put(DeviceList.TWIN, prefixOf(other.owner()));
      // If her name is also her ID, `holdfast delete --user` finds both records, and must take them for one person's.
      var guards = entries.stream().map(Entry::owner).filter(owner -> owner.user().equals(entry.owner().user()))
          .map(owner -> properties.prefix() + owner.scope()).toList();
      if (guards.size() > 1) details.put("guards", guards);
      var value = JsonWriter.standard().writeToString(details);
      if (entries.size() > 1) value = DeviceList.ID_FIELD + entry.id() + "\"," + value.substring(1);
      var words = wordsOf(entry, value, "PX", "" + msOf(ttlS), "AGENT", agent);
      if (properties.lifetime() != null) words.addAll(List.of("LIFETIME", "" + properties.lifetime().toMillis()));
      if (limit != null && !client.isMachine() && entry.owner().isName()) {
        words.addAll(List.of("LIMIT", "" + limit, "PREFIX", prefixOf(entry.owner()) + "d"));
      }
      words.addAll(addressOption(address));
      if (!login.isImpersonation()) words.add(client.isMachine() ? "MACHINE" : "PENDING");
      words.addAll(callerOptions(callers));
      server.send("SESSION.CREATE", words.toArray(String[]::new));
    }
  }

  /** Returns whether the login exists. It counts as the browser's return, which makes a pending login a device. */
  boolean check(Login login, @Nullable String address, boolean keepsExpiry) {
    var entries = entriesOf(login);
    for (var entry : entries) {
      var words = wordsOf(entry);
      if (keepsExpiry) words.add("KEEPTTL");
      words.addAll(addressOption(login.hasSecret() ? cleaned(address) : ""));
      if (number("SESSION.CHECK", words) != 0) continue;
      // Otherwise the first record would count as just used, and a limit would prefer it to a live one.
      if (entry != entries.get(0)) endKey(entries.get(0).key(), Reasons.APPLICATION);
      return false;
    }
    return true;
  }

  /** Returns whether the login exists, without counting that as its use. */
  boolean peek(Login login) {
    return entriesOf(login).stream().allMatch(entry -> exists(entry.key()));
  }

  /** When the login expires unless it is used, or 0 if that is unknown. */
  long expiryOf(Login login) {
    long nowMs = System.currentTimeMillis();
    long leftMs = number("PTTL", List.of(keyOf(login)));
    return leftMs > 0 ? nowMs + leftMs : 0;
  }

  /** A pending login stays pending. */
  void setTtl(Login login, long ttlS) {
    for (var entry : entriesOf(login)) number("SESSION.CHECK", wordsOf(entry, "PX", "" + msOf(ttlS)));
  }

  List<Device> list(Identity identity, List<Login> callers) {
    var list = new DeviceList(server);
    // The rows of an LDAP name in lower case come first, because they fold the logins of all spellings.
    for (int at = identity.owners().size() - 1; at >= 0; at--) {
      var owner = identity.owners().get(at);
      if (owner.isName()) list.add(owner.user(), prefixOf(owner), callerOptions(callers));
    }
    return list.oldestFirst();
  }

  /** Returns false if somebody else had already ended the login. */
  boolean logOut(Login login, String reason) {
    // The end of an impersonation ends none of the target's devices, so it leaves their old logins alone.
    boolean existed = login.isImpersonation() || end(Login.withoutSecret(login.user()), reason);
    return login.hasSecret() ? end(login, reason) : existed;
  }

  /** Ends this login alone, and returns whether it existed. */
  boolean end(Login login, String reason) {
    var entries = entriesOf(login);
    return entries.stream().mapToLong(entry -> endKey(entry.key(), reason)).sum() == entries.size();
  }

  /** Ends what remains of a refused impersonation. The administrator's login comes first. */
  void abandon(List<Login> chain) {
    var entries = chain.stream().flatMap(login -> entriesOf(login).stream());
    if (!chain.isEmpty()) number("SESSION.ABANDON", entries.flatMap(entry -> wordsOf(entry).stream()).toList());
  }

  /** Ends the logins of a row in the list, and returns whether the user had it. The last caller is the user's. */
  boolean endDevice(Identity identity, List<Login> callers, String id) {
    var own = callers.get(callers.size() - 1);
    for (var owner : identity.owners()) {
      if (!owner.isName() || endRow(owner, callers, id) == 0) continue;
      for (var other : identity.owners()) {
        if (other.equals(owner)) continue;
        // The logins have ended, and this removes their other records. Only a caller's is never folded with them.
        if (own.hasId(id)) end(own, Reasons.OTHER_DEVICE);
        else endRow(other, own.alias() == null ? List.of() : List.of(own), Login.twinOf(id));
      }
      return true;
    }
    return false;
  }

  /** Ends the user's logins except for the callers, and returns their number. The last caller may be renewed. */
  long endAll(Identity identity, List<Login> callers, @Nullable Login renewed, String reason) {
    // With an alias, the number of records is not that of logins.
    var listed = identity.alias() == null ? null : list(identity, callers);
    long count = 0;
    for (int at = identity.owners().size() - 1; at >= 0; at--) {
      var words = wordsOf(identity.owners().get(at), callers, "REASON", reason);
      // The last command renames, so that an earlier failure leaves the request logged in.
      if (at == 0 && renewed != null) {
        var targets = entriesOf(renewed).iterator();
        for (var entry : entriesOf(callers.get(callers.size() - 1))) {
          words.addAll(List.of("RENAME", entry.key(), targets.next().key()));
        }
      }
      count += callers.isEmpty() ? number("SESSION.DELUSER", words) : endOthers(words);
    }
    if (renewed != null && renewed.alias() != null) entriesOf(renewed).forEach(this::writeId);
    return listed == null ? count : listed.stream().filter(one -> !one.isCurrent()).mapToLong(Device::count).sum();
  }

  long beginTransition(Iterable<String> given, Duration lifetime, @Nullable String tenant) {
    var users = new LinkedHashSet<String>();
    given.forEach(users::add);
    if (users.isEmpty() || users.contains(null) || users.contains("")) {
      throw new LoginsException("the transition got no user, or an empty one. Pass the users of all accounts.");
    }
    var plainMarker = properties.prefix() + "transition";
    var marker = tenant == null ? plainMarker : plainMarker + ":" + tenant;
    if (server.send("GET", plainMarker) != null || server.send("GET", marker) != null) {
      throw new LoginsException(
          "the transition has already run, or the starter is already in use. Running it now would revive ended logins,"
              + " so let the remaining users log in again.");
    }
    var threads = Executors.newFixedThreadPool(TRANSITION_THREADS);
    try {
      var replies = users.stream().map(user -> runAsync(() -> createTransition(user, lifetime), threads)).toList();
      replies.forEach(CompletableFuture::join);
    } catch (CompletionException error) {
      throw error.getCause() instanceof LoginsException cause ? cause : error;
    } finally {
      threads.shutdownNow();
    }
    server.send("SET", marker, Instant.now().toString());
    return users.size();
  }

  private void createTransition(String user, Duration lifetime) {
    var key = keyOf(Login.withoutSecret(user));
    var ms = "" + lifetime.toMillis();
    server.send("SESSION.CREATE", key, user, "{\"agent\":\"\",\"address\":\"\"}", "PX", ms, "LIFETIME", ms);
  }

  private List<String> addressOption(String address) {
    return properties.addresses() && !address.isEmpty() ? List.of("ADDRESS", address) : List.of();
  }

  private List<String> callerOptions(List<Login> callers) {
    var entries = callers.stream().flatMap(login -> entriesOf(login).stream());
    return entries.flatMap(entry -> Stream.of("CALLER", entry.key(), entry.owner().user())).toList();
  }

  private long endOthers(List<String> words) {
    try {
      return number("SESSION.ENDOTHERS", words);
    } catch (LoginsException error) {
      if (!MAY_BE_RENAMED.matcher(error.getMessage()).find()) throw error;
      return number("SESSION.ENDOTHERS", words);
    }
  }

  /** Updates the ID in a renamed record's value. */
  private void writeId(Entry entry) {
    try {
      server.send("EVAL", OVERWRITE_IF_EXISTS, "1", entry.key(), "" + DeviceList.ID_FIELD.length(), entry.id());
    } catch (LoginsException error) {
      // An error would lose the new secret, and only lists read the ID.
    }
  }

  private long endRow(Owner owner, List<Login> callers, String id) {
    var words = wordsOf(owner, callers, "REASON", Reasons.OTHER_DEVICE);
    words.add(1, id);
    return number("SESSION.ENDDEVICE", words);
  }

  private long endKey(String key, String reason) {
    return number("SESSION.END", List.of(key, "REASON", reason));
  }

  private boolean exists(String key) {
    return number("EXISTS", List.of(key)) != 0;
  }

  private long number(String command, List<String> words) {
    if (server.send(command, words.toArray(String[]::new)) instanceof Long number) return number;
    throw new LoginsException("the reply to " + command + " is not an integer.");
  }

  private List<Entry> entriesOf(Login login) {
    var owners = login.identity().owners();
    var first = new Entry(keyOf(login), owners.get(0));
    if (owners.size() == 1) return List.of(first);
    return List.of(first, new Entry(prefixOf(owners.get(1)) + Login.twinOf(login.id()), owners.get(1)));
  }

  private String keyOf(Login login) {
    return prefixOf(Owner.named(login.user())) + login.id();
  }

  private String prefixOf(Owner owner) {
    return properties.prefix() + owner.scope() + "login:";
  }

  private List<String> wordsOf(Owner owner, List<Login> callers, String... more) {
    var words = new ArrayList<>(List.of(owner.user(), "PREFIX", prefixOf(owner)));
    words.addAll(callerOptions(callers));
    words.addAll(List.of(more));
    return words;
  }

  private static List<String> wordsOf(Entry entry, String... more) {
    var words = new ArrayList<>(List.of(entry.key(), entry.owner().user()));
    words.addAll(List.of(more));
    return words;
  }

  private static String cleaned(@Nullable String header) {
    if (header == null) return "";
    // Servlet containers decode a header's bytes as Latin-1. Invalid UTF-8 becomes U+FFFD.
    var bytes = header.substring(0, Math.min(header.length(), 4 * HEADER_LENGTH_MAX)).getBytes(ISO_8859_1);
    var characters = UNPRINTABLE.matcher(new String(bytes, UTF_8)).replaceAll("").codePoints();
    return characters.limit(HEADER_LENGTH_MAX).mapToObj(Character::toString).collect(Collectors.joining());
  }
}
