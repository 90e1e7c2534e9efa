package holdfast.logins;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.json.JsonParseException;
import org.springframework.boot.json.JsonParserFactory;

/** Reads the rows of SESSION.DEVICES, in which a login with two records can appear twice, or although it has ended. */
final class DeviceList {
  /** In the value of a record whose login has another: the key with which that record was created. */
  static final String TWIN = "twin";

  private DeviceList() {}

  /**
   * A login has ended if either record is gone. A renamed record is always listed, because a starter of 0.11.0 leaves
   * the second record behind when it replaces a secret. So is a folded row, which shows only its newest record's value.
   *
   * @param exists tells whether a key exists
   */
  static List<Device> of(List<List<?>> rows, Predicate<String> exists) {
    var seen = new HashSet<String>();
    var devices = new ArrayList<Device>();
    for (var row : rows) {
      var device = deviceOf(row);
      var first = twinIn(textOf(row.get(11)));
      var twin = first == null ? null : first.substring(0, first.lastIndexOf(':') + 1) + Login.twinOf(device.id());
      boolean needsTwin = twin != null && twin.equals(first) && !device.isCurrent() && device.count() == 1;
      if (!seen.contains(twin) && (!needsTwin || exists.test(twin))) devices.add(device);
      seen.add(textOf(row.get(12)) + device.id());
    }
    return devices.stream().sorted(Comparator.comparing(Device::createdAt)).toList();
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
      return JsonParserFactory.getJsonParser().parseMap(value).get(TWIN) instanceof String key ? key : null;
    } catch (JsonParseException error) {
      // Somebody else's value must not hide a device from its user.
      return null;
    }
  }

  private static String textOf(@Nullable Object reply) {
    return reply instanceof byte[] bytes ? new String(bytes, UTF_8) : "";
  }
}
