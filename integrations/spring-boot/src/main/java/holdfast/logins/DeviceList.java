package holdfast.logins;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.json.JsonParseException;
import org.springframework.boot.json.JsonParserFactory;

/** A user's devices. Pending logins with the same agent and address are folded, and so are machines. */
final class DeviceList {
  /** In the value of a record whose login has another: the key with which that record was created. */
  static final String TWIN = "twin";

  /** The rows of each device, oldest first. */
  private final Map<Object, List<List<?>>> groups = new LinkedHashMap<>();
  private final String currentKey;

  /**
   * Takes the replies to SESSION.LIST, first for the user's name, and then for her LDAP name in lower case.
   *
   * @param currentKey names the request's own record, which is always a device by itself, or is empty
   * @param exists tells whether a key exists
   */
  DeviceList(List<List<?>> rows, String currentKey, Predicate<String> exists) {
    this.currentKey = currentKey;
    for (var row : onePerLogin(rows, exists)) {
      var one = deviceOf(row, 1);
      boolean isFolded = (one.isPending() || one.isMachine()) && !one.isCurrent();
      var name = isFolded ? List.of(one.isPending(), one.agent(), one.address()) : one.id();
      var group = Objects.requireNonNullElseGet(groups.remove(name), ArrayList<List<?>>::new);
      group.add(row);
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

  /** The keys of all records of the device that has a record with this ID, if there is one. */
  List<String> keysWith(String id) {
    return groups.values().stream()
        .filter(rows -> rows.stream().anyMatch(row -> idOf(row).equals(id)))
        .flatMap(List::stream)
        .flatMap(row -> Stream.concat(Stream.of(keyOf(row)), Stream.ofNullable(twinOf(row))))
        .toList();
  }

  /**
   * A login with two records has ended if either is gone. A renamed record is always listed, because a starter of
   * 0.11.0 leaves the second record behind when it replaces a secret.
   */
  private List<List<?>> onePerLogin(List<List<?>> rows, Predicate<String> exists) {
    var seen = new HashSet<String>();
    var kept = new ArrayList<List<?>>();
    for (var row : rows) {
      var twin = twinOf(row);
      boolean needsTwin = twin != null && twin.equals(firstTwinOf(row)) && !keyOf(row).equals(currentKey);
      if (!seen.contains(twin) && (!needsTwin || exists.test(twin))) kept.add(row);
      seen.add(keyOf(row));
    }
    kept.sort(Comparator.comparingLong(row -> (Long) row.get(1)));
    return kept;
  }

  private static String keyOf(List<?> row) {
    return textOf(row.get(0));
  }

  private static String idOf(List<?> row) {
    return keyOf(row).substring(keyOf(row).lastIndexOf(':') + 1);
  }

  private static @Nullable String twinOf(List<?> row) {
    var first = firstTwinOf(row);
    return first == null ? null : first.substring(0, first.lastIndexOf(':') + 1) + Login.twinOf(idOf(row));
  }

  private static @Nullable String firstTwinOf(List<?> row) {
    return detailsOf(textOf(row.get(3))).get(TWIN) instanceof String key ? key : null;
  }

  private Device deviceOf(List<?> row, int count) {
    var id = idOf(row);
    var kind = id.startsWith("t") ? Device.Kind.TRANSITION
        : id.startsWith("i") ? Device.Kind.IMPERSONATION : Device.Kind.DEVICE;
    var details = detailsOf(textOf(row.get(3)));
    var state = textOf(row.get(5));
    var addresses = (List<?>) row.get(6);
    return new Device(
        id,
        kind,
        textOf(row.get(4)),
        Objects.toString(details.get("agent"), ""),
        Objects.toString(details.get("address"), ""),
        Instant.ofEpochMilli((Long) row.get(1)),
        Instant.ofEpochMilli((Long) row.get(2)),
        keyOf(row).equals(currentKey),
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
