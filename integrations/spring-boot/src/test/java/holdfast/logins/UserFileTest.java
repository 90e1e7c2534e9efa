package holdfast.logins;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UserFileTest {
  private static final Map<String, String> ACCOUNTS = Map.of(
      "ann", "ann", "ANN", "ann", "ann@shop.example", "ann", "zoë", "zoë", "idp|7", "idp|7", "Lee, J", "Lee, J");
  private static final List<String> ONE_COLUMN = List.of(
      "ann\nzoë",
      "\uFEFFann\r\n\r\nzoë \r\n",
      "\"username\"\n\"ann\"\n\"zoë\"\n",
      "+------+\n| nick |\n+------+\n| ann  |\n| zoë  |\n+------+\n2 rows in set (0.00 sec)\n",
      " nick \r\n------\r\n ann\r\n zoë\r\n(2 rows)\r\n");

  @TempDir
  private Path directory;

  private Set<String> read(Path file, boolean looksUp) {
    return new UserFile(file, looksUp ? name -> Optional.ofNullable(ACCOUNTS.get(name)) : null).users();
  }

  private Set<String> read(String text, boolean looksUp) throws IOException {
    return read(Files.writeString(directory.resolve("users.csv"), text), looksUp);
  }

  @Test
  void readsOneColumnAsPeopleSaveIt() throws IOException {
    for (boolean looksUp : List.of(true, false)) {
      for (var text : ONE_COLUMN) assertThat(read(text, looksUp)).as(text).containsExactly("ann", "zoë");
      assertThat(read("idp|7\n\"Lee, J\"\n", looksUp)).containsExactly("idp|7", "Lee, J");
    }
  }

  @Test
  void findsTheColumnThatNamesAccounts() throws IOException {
    for (var text : List.of(
        "id,username\n1,ANN\n2,zoë\n,\n",
        "1;ann;\"a; b\"\n2;zoë;\n",
        "username\temail\nann\tann@shop.example\nzoë\tNULL\n",
        "+----+------+\n| id | nick |\n+----+------+\n|  1 | ann  |\n|  2 | zoë  |\n+----+------+\n",
        " id | nick\n----+------\n  1 | ann\n  2 | zoë\n(2 rows)\n")) {
      assertThat(read(text, true)).as(text).containsExactly("ann", "zoë");
    }
  }

  @Test
  void refusesByCause() {
    Map.of(
        "anne\nzoë\n\nnobody\n", "no account on line 1, line 4.",
        "id\n1\n2\n", "no account on line 2, line 3.",
        "ann,zoë\n", "several columns that name accounts",
        "username\n", "names no user",
        "\n", "names no user")
        .forEach((text, cause) -> assertThatThrownBy(() -> read(text, true)).hasMessageContaining(cause));
    assertThatThrownBy(() -> read("ann\n2,zoë\n", false)).hasMessageContaining("several columns on line 2");
    assertThatThrownBy(() -> read("username\n", false)).hasMessageContaining("names no user");
    assertThatThrownBy(() -> read(directory.resolve("missing"), true)).hasMessageContaining("Check its path");
    for (var charset : List.of(UTF_16, ISO_8859_1)) {
      assertThatThrownBy(() -> read(Files.writeString(directory.resolve("other"), "zoë\n", charset), true))
          .hasMessageContaining("Save it as CSV in UTF-8");
    }
  }
}
