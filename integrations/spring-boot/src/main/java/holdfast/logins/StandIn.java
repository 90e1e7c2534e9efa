package holdfast.logins;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Serves memory://. It admits every login that it has not ended itself, so that Spring's test helpers work. */
final class StandIn implements Server {
  private static final Pattern TRANSITION_KEY = Pattern.compile(".*login:t[0-9a-f]{31}");
  /** A user's pending logins and machines together. */
  private static final int NON_DEVICES_MAX = 100;
  private static final int ADDRESSES_MAX = 3;
  private static final long ADDRESS_INTERVAL_MS = 60_000;

  private static final class Entry {
    /** The arguments of the SESSION.CREATE that made it. */
    final String[] words;
    final long createdMs;
    long usedMs;
    /** "pending", "machine" or empty. */
    String state;
    /** The newest first. */
    List<String> addresses = List.of();
    long addressedMs;

    Entry(long nowMs, String... words) {
      this.words = words;
      createdMs = nowMs;
      usedMs = nowMs;
      // The options come in pairs, except for a last word such as PENDING.
      state = words.length % 2 == 0 ? words[words.length - 1].toLowerCase(Locale.ROOT) : "";
      addresses = Stream.ofNullable(option(words, "ADDRESS")).toList();
    }

    void noteAddress(String address, long nowMs) {
      if (addresses.contains(address) || nowMs - addressedMs < ADDRESS_INTERVAL_MS) return;
      addresses = Stream.concat(Stream.of(address), addresses.stream()).limit(ADDRESSES_MAX).toList();
      addressedMs = nowMs;
    }

    boolean isOf(String user) {
      return words[1].equals(user);
    }

    boolean isPending() {
      return state.equals("pending");
    }

    boolean isOver(long nowMs) {
      var lifetimeMs = option(words, "LIFETIME");
      return lifetimeMs != null && createdMs + Long.parseLong(lifetimeMs) <= nowMs;
    }
  }

  private final Map<String, Entry> entries = new LinkedHashMap<>();
  private final Set<String> ended = new HashSet<>();

  @Override
  public synchronized @Nullable Object send(String command, String... words) {
    long nowMs = System.currentTimeMillis();
    end(entries.keySet().stream().filter(key -> entries.get(key).isOver(nowMs)).toList());
    var byAge = Comparator.comparingLong((String key) -> entries.get(key).createdMs);
    return switch (command) {
      case "SESSION.CREATE" -> create(words, nowMs);
      case "SESSION.CHECK" -> {
        var options = List.of(words).subList(2, words.length);
        long reply = check(words[0], words[1], !options.contains("PX"), nowMs);
        int at = options.indexOf("ADDRESS");
        if (reply == 1 && at >= 0) entries.get(words[0]).noteAddress(options.get(at + 1), nowMs);
        yield reply;
      }
      case "EXISTS" -> ended.contains(words[0]) ? 0L : 1L;
      case "PTTL" -> -1L;
      case "SESSION.RENAME" -> rename(words[0], words[1], words[2], nowMs);
      case "SESSION.LIST" -> keysOf(words[0], words[2]).stream().sorted(byAge).map(this::row).toList();
      case "SESSION.DELUSER" -> {
        var kept = option(words, "EXCEPT");
        yield end(keysOf(words[0], words[2]).stream().filter(key -> !key.equals(kept)).toList());
      }
      case "SESSION.END" -> end(List.of(words[0]));
      default -> throw new LoginsException("the transition needs a server, but the URL is memory://.");
    };
  }

  private byte[] create(String[] words, long nowMs) {
    var entry = new Entry(nowMs, words);
    if (!entry.state.isEmpty()) {
      var keys = keysOf(words[1], words[0].substring(0, words[0].length() - Login.HASH_DIGITS));
      var others = keys.stream().filter(key -> !entries.get(key).state.isEmpty()).toList();
      evict(others, NON_DEVICES_MAX - 1, other -> Objects.equals(option(other.words, "AGENT"), option(words, "AGENT")));
    }
    entries.put(words[0], entry);
    return "OK".getBytes(UTF_8);
  }

  private long check(String key, String user, boolean isReturn, long nowMs) {
    if (ended.contains(key)) return 0;
    var entry = entries.computeIfAbsent(key, unknown -> new Entry(nowMs, key, user, "{}"));
    if (!entry.isOf(user)) return 0;
    entry.usedMs = nowMs;
    if (isReturn && entry.isPending()) promote(key, entry);
    return 1;
  }

  /** Makes a pending login a device. Its limit counts the devices and the older pending logins. */
  private void promote(String key, Entry entry) {
    var limit = option(entry.words, "LIMIT");
    if (limit != null) {
      var keys = keysOf(entry.words[1], option(entry.words, "PREFIX"));
      var older = keys.subList(0, keys.indexOf(key)).stream().filter(other -> entries.get(other).isPending());
      var devices = keys.stream().filter(other -> entries.get(other).state.isEmpty());
      evict(Stream.concat(older, devices).toList(), Integer.parseInt(limit) - 1, Entry::isPending);
    }
    entry.state = "";
  }

  /** Among the entries that go first, and among the others, the least recently used one is the first to go. */
  private void evict(List<String> keys, int kept, Predicate<Entry> goesFirst) {
    var order = Comparator.comparing((Entry entry) -> !goesFirst.test(entry)).thenComparingLong(entry -> entry.usedMs);
    var ranked = keys.stream().sorted(Comparator.comparing(entries::get, order));
    end(ranked.limit(Math.max(0, keys.size() - kept)).toList());
  }

  private long rename(String key, String newKey, String user, long nowMs) {
    if (check(key, user, false, nowMs) == 0) return 0;
    entries.put(newKey, entries.get(key));
    return end(List.of(key));
  }

  private long end(List<String> keys) {
    long count = 0;
    for (var key : keys) {
      if (entries.remove(key) != null) count++;
      if (!TRANSITION_KEY.matcher(key).matches()) ended.add(key);
    }
    return count;
  }

  private List<String> keysOf(String user, String prefix) {
    return entries.keySet().stream()
        .filter(key -> key.startsWith(prefix) && entries.get(key).isOf(user))
        .toList();
  }

  private List<Object> row(String key) {
    var entry = entries.get(key);
    var value = entry.words[2].getBytes(UTF_8);
    var addresses = entry.addresses.stream().map(address -> address.getBytes(UTF_8)).toList();
    var state = entry.state.getBytes(UTF_8);
    return Arrays.asList(key.getBytes(UTF_8), entry.createdMs, entry.usedMs, value, null, state, addresses);
  }

  /** Both commands that take options have them in pairs after their first three words. */
  private static @Nullable String option(String[] words, String name) {
    for (int at = 3; at + 1 < words.length; at += 2) {
      if (words[at].equals(name)) return words[at + 1];
    }
    return null;
  }
}
