package holdfast.logins;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Serves memory://. It admits every login that it has not ended itself, so that Spring's test helpers work. */
final class StandIn implements Server {
  private static final Pattern TRANSITION_KEY = Pattern.compile(".*login:t[0-9a-f]{31}");

  private record Entry(String user, String value, long createdMs, long usedMs, long endMs) {}

  private final Map<String, Entry> entries = new LinkedHashMap<>();
  private final Set<String> ended = new HashSet<>();

  @Override
  public synchronized @Nullable Object send(String command, String... words) {
    long nowMs = System.currentTimeMillis();
    end(entries.keySet().stream().filter(key -> entries.get(key).endMs() <= nowMs).toList());
    return switch (command) {
      case "SESSION.CREATE" -> create(words, nowMs);
      case "SESSION.CHECK" -> check(words[0], words[1], nowMs);
      case "SESSION.RENAME" -> rename(words[0], words[1], words[2], nowMs);
      case "SESSION.LIST" -> keysOf(words[0], words[2]).stream().map(this::row).toList();
      case "SESSION.DELUSER" -> {
        var kept = option(words, "EXCEPT");
        yield end(keysOf(words[0], words[2]).stream().filter(key -> !key.equals(kept)).toList());
      }
      case "DEL" -> end(List.of(words[0]));
      default -> throw new LoginsException("the transition needs a server, but the URL is memory://.");
    };
  }

  private byte[] create(String[] words, long nowMs) {
    var limit = option(words, "LIMIT");
    if (limit != null) {
      var byUse = Comparator.comparingLong((String key) -> entries.get(key).usedMs());
      var keys = keysOf(words[1], option(words, "PREFIX")).stream().sorted(byUse).toList();
      end(keys.subList(0, Math.max(0, keys.size() + 1 - Integer.parseInt(limit))));
    }
    var lifetimeMs = option(words, "LIFETIME");
    long endMs = lifetimeMs == null ? Long.MAX_VALUE : nowMs + Long.parseLong(lifetimeMs);
    entries.put(words[0], new Entry(words[1], words[2], nowMs, nowMs, endMs));
    return "OK".getBytes(UTF_8);
  }

  private long check(String key, String user, long nowMs) {
    var entry = entries.getOrDefault(key, new Entry(user, "{}", nowMs, nowMs, Long.MAX_VALUE));
    if (ended.contains(key) || !entry.user().equals(user)) return 0;
    entries.put(key, new Entry(user, entry.value(), entry.createdMs(), nowMs, entry.endMs()));
    return 1;
  }

  private long rename(String key, String newKey, String user, long nowMs) {
    if (check(key, user, nowMs) == 0) return 0;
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
        .filter(key -> key.startsWith(prefix) && entries.get(key).user().equals(user))
        .toList();
  }

  private List<Object> row(String key) {
    var entry = entries.get(key);
    return Arrays.asList(key.getBytes(UTF_8), entry.createdMs(), entry.usedMs(), entry.value().getBytes(UTF_8), null);
  }

  /** Both commands that take options have them in pairs after their first three words. */
  private static @Nullable String option(String[] words, String name) {
    for (int at = 3; at + 1 < words.length; at += 2) {
      if (words[at].equals(name)) return words[at + 1];
    }
    return null;
  }
}
