package holdfast.logins;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.json.JsonParseException;
import org.springframework.boot.json.JsonParserFactory;

/** Collects the rows of SESSION.DEVICES, in which a login with two records can appear twice, or although it ended. */
final class DeviceList {
  /** In the value of a record whose login has another: the prefix of that record. */
  static final String TWIN = "twin";
  /** Begins such a value, and is followed by the record's own ID. */
  static final String ID_FIELD = "{\"id\":\"";

  private static final int CALLERS_MAX = 128;

  private final Server server;
  private final Set<String> seen = new HashSet<>();
  private final List<Device> devices = new ArrayList<>();

  DeviceList(Server server) {
    this.server = server;
  }

  /** @param callers the options that name the request's own records */
  void add(String user, String prefix, List<String> callers) {
    var rows = send("SESSION.DEVICES", user, prefix, callers);
    var omitted = new HashMap<String, Boolean>();
    if (rows.stream().anyMatch(row -> !row.get(4).equals(1L))) {
      // A folded row shows only its newest record. An omitted record leaves its row if it is named as a caller.
      var options = new ArrayList<>(callers);
      for (var record : send("SESSION.LIST", user, prefix, List.of("WITHVALUES", "WITHSTATE"))) {
        var key = textOf(record.get(0));
        if (record.get(5) == null || options.size() >= 3 * CALLERS_MAX) continue;
        omitted.put(key, isOmitted(key, textOf(record.get(3)), callers));
        if (omitted.get(key)) options.addAll(List.of("CALLER", key, user));
      }
      if (omitted.containsValue(true)) rows = send("SESSION.DEVICES", user, prefix, options);
    }
    for (var row : rows) {
      var key = prefix + textOf(row.get(0));
      omitted.computeIfAbsent(key, unknown -> isOmitted(key, textOf(row.get(11)), callers));
      if (!omitted.get(key)) devices.add(deviceOf(row));
    }
    seen.addAll(omitted.keySet());
  }

  List<Device> oldestFirst() {
    return devices.stream().sorted(Comparator.comparing(Device::createdAt)).toList();
  }

  /**
   * A login has ended if either record is gone. A starter of 0.11.0 renames only one when it replaces a secret, and the
   * login then needs no other. Such a record still has its former ID in its value.
   */
  private boolean isOmitted(String key, String value, List<String> callers) {
    var id = key.substring(key.lastIndexOf(':') + 1);
    var prefix = twinIn(value);
    if (prefix == null) return false;
    var twin = prefix + Login.twinOf(id);
    if (seen.contains(twin)) return true;
    boolean needsTwin = value.startsWith(ID_FIELD + id) && !callers.contains(key);
    return needsTwin && Long.valueOf(0).equals(server.send("EXISTS", twin));
  }

  private List<List<?>> send(String command, String user, String prefix, List<String> options) {
    var words = Stream.concat(Stream.of(user, "PREFIX", prefix), options.stream()).toArray(String[]::new);
    return ((List<?>) server.send(command, words)).stream().<List<?>>map(row -> (List<?>) row).toList();
  }

  private static Device deviceOf(List<?> row) {
    return new Device(
        textOf(row.get(0)),
        Device.Kind.valueOf(textOf(row.get(1)).toUpperCase(Locale.ROOT)),
        textOf(row.get(7)),
        textOf(row.get(8)),
        textOf(row.get(9)),
        Instant.ofEpochMilli((Long) row.get(5)),
        Instant.ofEpochMilli((Long) row.get(6)),
        row.get(3).equals(1L),
        textOf(row.get(2)).equals("pending"),
        textOf(row.get(2)).equals("machine"),
        ((Long) row.get(4)).intValue(),
        ((List<?>) row.get(10)).stream().map(DeviceList::textOf).toList());
  }

  private static @Nullable String twinIn(String value) {
    try {
      return JsonParserFactory.getJsonParser().parseMap(value).get(TWIN) instanceof String prefix ? prefix : null;
    } catch (JsonParseException error) {
      // Somebody else's value must not hide a device from its user.
      return null;
    }
  }

  private static String textOf(@Nullable Object reply) {
    return reply instanceof byte[] bytes ? new String(bytes, UTF_8) : "";
  }
}
