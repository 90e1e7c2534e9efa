package holdfast.logins;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Serves memory://. It admits every login that it has not ended itself, so that Spring's test helpers work. */
final class StandIn implements Server {
  /** How many words follow these commands and options. Any other takes one. */
  private static final Map<String, Integer> WORDS = Map.of(
      "SESSION.CREATE", 3, "SESSION.CHECK", 2, "SESSION.ENDDEVICE", 2, "EVAL", 5,
      "CALLER", 2, "RENAME", 2, "PENDING", 0, "MACHINE", 0, "KEEPTTL", 0);
  private static final Map<Character, String> KINDS = Map.of('t', "transition", 'i', "impersonation");
  private static final Set<String> REASONS_OF_BROWSER =
      Set.of(Reasons.IMPERSONATION_END, Reasons.REPLACED, Reasons.LOGOUT);
  private static final int ID_LENGTH = 32;
  private static final int ADDRESSES_MAX = 3;

  private record Command(String name, String... words) {
    /** The words that follow each occurrence of this option. */
    List<List<String>> all(String option) {
      var found = new ArrayList<List<String>>();
      for (int at = WORDS.getOrDefault(name, 1), next; at < words.length; at = next) {
        next = at + 1 + WORDS.getOrDefault(words[at], 1);
        if (words[at].equals(option)) found.add(List.of(words).subList(at + 1, next));
      }
      return found;
    }

    String get(String option) {
      return all(option).isEmpty() ? "" : all(option).get(0).get(0);
    }

    boolean isCaller(String key) {
      return all("CALLER").stream().anyMatch(caller -> caller.get(0).equals(key));
    }
  }

  private static final class Entry {
    final Command creation;
    final long createdMs = System.currentTimeMillis();
    long usedMs = createdMs;
    String state;
    List<String> addresses = List.of();

    Entry(Command creation) {
      this.creation = creation;
      state = !creation.all("PENDING").isEmpty() ? "pending" : !creation.all("MACHINE").isEmpty() ? "machine" : "";
    }

    boolean isOver() {
      var lifetimeMs = creation.get("LIFETIME");
      return !lifetimeMs.isEmpty() && createdMs + Long.parseLong(lifetimeMs) <= System.currentTimeMillis();
    }
  }

  private final Map<String, Entry> entries = new LinkedHashMap<>();
  private final Set<String> ended = new HashSet<>();
  /** The keys that their own browsers have ended or renamed. */
  private final Set<String> left = new HashSet<>();

  @Override
  public synchronized @Nullable Object send(String name, String... words) {
    var command = new Command(name, words);
    end(entries.keySet().stream().filter(key -> entries.get(key).isOver()));
    if (name.equals("SESSION.ABANDON")) {
      var keys = IntStream.iterate(words.length - 2, at -> at >= 0, at -> at - 2).mapToObj(at -> words[at]);
      return end(keys.takeWhile(key -> !left.contains(key)));
    }
    if (name.equals("SESSION.DEVICES")) return rows(command).stream().map(keys -> row(keys, command)).toList();
    for (var caller : command.all("CALLER")) if (!admit(caller.get(0), caller.get(1))) throw new NoLogin();
    return switch (name) {
      case "SESSION.CREATE" -> {
        entries.put(words[0], new Entry(command));
        use(entries.get(words[0]), command);
        yield "OK".getBytes(UTF_8);
      }
      case "SESSION.CHECK" -> {
        if (!admit(words[0], words[1])) yield 0L;
        use(entries.get(words[0]), command);
        if (command.get("PX").isEmpty() && entries.get(words[0]).state.equals("pending")) promote(words[0]);
        yield 1L;
      }
      case "EXISTS" -> ended.contains(words[0]) ? 0L : 1L;
      case "PTTL" -> -1L;
      case "SESSION.LIST" -> keysOf(words[0], command).map(this::listed).toList();
      case "EVAL" -> {
        // The only script updates the ID in a record's value.
        if (!entries.containsKey(words[2])) yield 0L;
        var creation = entries.get(words[2]).creation.words();
        creation[2] = creation[2].replaceFirst("\\w{32}", words[4]);
        yield (long) creation[2].length();
      }
      case "SESSION.ENDDEVICE" -> end(rows(command).stream()
          .filter(keys -> keys.contains(command.get("PREFIX") + words[1]))
          .flatMap(List::stream));
      case "SESSION.DELUSER", "SESSION.ENDOTHERS" -> {
        long count = end(keysOf(words[0], command).filter(key -> !command.isCaller(key)));
        for (var keys : command.all("RENAME")) entries.put(keys.get(1), entries.get(keys.get(0)));
        for (var keys : command.all("RENAME")) leave(keys.get(0));
        yield count;
      }
      case "SESSION.END" ->
          REASONS_OF_BROWSER.contains(command.get("REASON")) ? leave(words[0]) : end(Stream.of(words[0]));
      default -> throw new LoginsException("the transition needs a server, but the URL is memory://.");
    };
  }

  private boolean admit(String key, String user) {
    if (ended.contains(key)) return false;
    var entry = entries.computeIfAbsent(key, unknown -> new Entry(new Command("SESSION.CREATE", key, user, "{}")));
    return entry.creation.words()[1].equals(user);
  }

  private static void use(Entry entry, Command command) {
    entry.usedMs = System.currentTimeMillis();
    var addresses = Stream.concat(Stream.of(command.get("ADDRESS")), entry.addresses.stream());
    entry.addresses = addresses.filter(address -> !address.isEmpty()).distinct().limit(ADDRESSES_MAX).toList();
  }

  /** Makes a pending login a device. Its limit evicts the older pending logins, and then the least recently used. */
  private void promote(String key) {
    var creation = entries.get(key).creation;
    if (!creation.get("LIMIT").isEmpty()) {
      var keys = keysOf(creation.words()[1], creation).toList();
      var older = keys.subList(0, keys.indexOf(key)).stream().filter(one -> entries.get(one).state.equals("pending"));
      var devices = keys.stream().filter(one -> entries.get(one).state.isEmpty());
      var all = Stream.concat(older, devices.sorted(Comparator.comparingLong(one -> entries.get(one).usedMs))).toList();
      end(all.stream().limit(Math.max(0, all.size() + 1 - Integer.parseInt(creation.get("LIMIT")))));
    }
    entries.get(key).state = "";
  }

  private long leave(String key) {
    if (!ended.contains(key) || kindOf(key).equals("impersonation")) left.add(key);
    return end(Stream.of(key));
  }

  private long end(Stream<String> keys) {
    long count = 0;
    for (var key : keys.toList()) {
      if (entries.remove(key) != null) count++;
      if (!kindOf(key).equals("transition")) ended.add(key);
    }
    return count;
  }

  private Stream<String> keysOf(String user, Command command) {
    var keys = entries.keySet().stream().filter(key -> key.startsWith(command.get("PREFIX")));
    return keys.filter(key -> entries.get(key).creation.words()[1].equals(user));
  }

  /** The keys of each device, oldest first. */
  private List<List<String>> rows(Command command) {
    var rows = new LinkedHashMap<Object, List<String>>();
    for (var key : keysOf(command.words()[0], command).toList()) {
      var one = entries.get(key);
      boolean isFolded = !one.state.isEmpty() && !command.isCaller(key);
      Object name = isFolded ? List.of(one.state, one.creation.get("AGENT"), one.creation.get("ADDRESS")) : key;
      rows.put(name, Objects.requireNonNullElseGet(rows.remove(name), ArrayList<String>::new));
      rows.get(name).add(key);
    }
    return List.copyOf(rows.values());
  }

  private List<Object> row(List<String> keys, Command command) {
    var key = keys.get(keys.size() - 1);
    var one = entries.get(key);
    var addresses = one.addresses.stream().map(address -> address.getBytes(UTF_8)).toList();
    Stream<Object> row = Stream.of(
        key.substring(key.length() - ID_LENGTH), kindOf(key), one.state, command.isCaller(key) ? 1L : 0L,
        (long) keys.size(), one.createdMs, one.usedMs, "", one.creation.get("AGENT"), one.creation.get("ADDRESS"),
        addresses, one.creation.words()[2], command.get("PREFIX"));
    return row.map(field -> field instanceof String text ? text.getBytes(UTF_8) : field).toList();
  }

  private List<?> listed(String key) {
    var one = entries.get(key);
    var state = one.state.isEmpty() ? null : one.state.getBytes(UTF_8);
    return Arrays.asList(key.getBytes(UTF_8), 0L, 0L, one.creation.words()[2].getBytes(UTF_8), null, state);
  }

  private static String kindOf(String key) {
    return KINDS.getOrDefault(key.charAt(key.length() - ID_LENGTH), "device");
  }
}
