package holdfast.logins;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.json.JsonParseException;
import org.springframework.boot.json.JsonParserFactory;

/** A user's devices. Pending logins with the same agent and address are folded, and so are machines. */
final class DeviceList {
  /** The rows of each device, oldest first. */
  private final Map<Object, List<List<?>>> groups = new LinkedHashMap<>();
  private final String prefix;
  private final String currentId;

  /**
   * Takes the reply to SESSION.LIST.
   *
   * @param prefix precedes the ID in each key
   * @param currentId names the request's own record, which is always a device by itself, or is empty
   */
  DeviceList(List<?> rows, String prefix, String currentId) {
    this.prefix = prefix;
    this.currentId = currentId;
    for (var row : rows) {
      var one = deviceOf((List<?>) row, 1);
      boolean isFolded = (one.isPending() || one.isMachine()) && !one.isCurrent();
      var name = isFolded ? List.of(one.isPending(), one.agent(), one.address()) : one.id();
      var group = Objects.requireNonNullElseGet(groups.remove(name), ArrayList<List<?>>::new);
      group.add((List<?>) row);
      groups.put(name, group);
    }
  }

  /** Each has the ID and the times of its newest record. */
  List<Device> devices() {
    return groups.values().stream()
        .map(rows -> deviceOf(rows.get(rows.size() - 1), rows.size()))
        // Every account has a transition record, even if it has no earlier login.
        .filter(one -> one.kind() != Device.Kind.TRANSITION || one.isCurrent() || isUsed(one))
        .toList();
  }

  /** The IDs of all records of the device that has this record, if there is one. */
  List<String> idsWith(String id) {
    var all = groups.values().stream().map(rows -> rows.stream().map(this::idOf).toList());
    return all.filter(ids -> ids.contains(id)).findFirst().orElse(List.of());
  }

  private String idOf(List<?> row) {
    return textOf(row.get(0)).substring(prefix.length());
  }

  private Device deviceOf(List<?> row, int count) {
    var id = idOf(row);
    var kind = id.startsWith("t") ? Device.Kind.TRANSITION
        : id.startsWith("i") ? Device.Kind.IMPERSONATION : Device.Kind.DEVICE;
    var details = detailsOf(textOf(row.get(3)));
    // An older proxy reports no state and no addresses.
    var state = row.size() > 5 ? textOf(row.get(5)) : "";
    List<?> addresses = row.size() > 6 && row.get(6) instanceof List<?> list ? list : List.of();
    return new Device(
        id,
        kind,
        textOf(row.get(4)),
        Objects.toString(details.get("agent"), ""),
        Objects.toString(details.get("address"), ""),
        Instant.ofEpochMilli((Long) row.get(1)),
        Instant.ofEpochMilli((Long) row.get(2)),
        id.equals(currentId),
        state.equals("pending"),
        state.equals("machine"),
        count,
        addresses.stream().map(DeviceList::textOf).toList());
  }

  private static boolean isUsed(Device device) {
    return device.lastUsedAt().isAfter(device.createdAt());
  }

  private static Map<String, Object> detailsOf(String value) {
    try {
      return JsonParserFactory.getJsonParser().parseMap(value);
    } catch (JsonParseException error) {
      // Somebody else's value must not hide a device from its user.
      return Map.of();
    }
  }

  private static String textOf(@Nullable Object reply) {
    return reply instanceof byte[] bytes ? new String(bytes, UTF_8) : "";
  }
}
