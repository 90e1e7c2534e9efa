package holdfast.logins;

import de.siegmar.fastcsv.reader.CsvReader;
import de.siegmar.fastcsv.reader.CsvRecord;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The transition's file of users: a list, a CSV export, or a table as mysql or psql prints it. */
final class UserFile {
  private static final Pattern RULE = Pattern.compile("(?m)^[-+]{3,}$");
  private static final Pattern ROW_COUNT = Pattern.compile("(?m)^(\\(\\d+ rows?\\)|\\d+ rows? in set.*)$");
  private static final Pattern HEADER =
      Pattern.compile("(?i)(user|account|login|principal|e-?mail)?[ _-]?(name|id|address)?|uid|sub");
  private static final Pattern QUOTED = Pattern.compile("\"[^\"]*\"");
  private static final int SAMPLE_ROWS = 20;
  private static final int LINES_SHOWN = 5;

  private final Path path;
  private final @Nullable Function<String, Optional<String>> lookUp;
  private final Map<String, Optional<String>> found = new HashMap<>();

  /** The function gives the user of the account with a name. It is null if accounts cannot be looked up. */
  UserFile(Path path, @Nullable Function<String, Optional<String>> lookUp) {
    this.path = path;
    this.lookUp = lookUp;
  }

  /** Returns all users, or refuses the whole file. */
  Set<String> users() {
    var text = text();
    boolean isTable = RULE.matcher(text).find();
    var rows = rowsOf(isTable ? withoutFrame(text) : text, isTable);
    if (rows.isEmpty()) throw refusal("names no user. Export the user names of all accounts");
    var results = columnsOf(rows).stream().map(column -> usersIn(rows, column, isTable)).distinct().toList();
    if (results.size() > 1) throw refusal("has several columns that name accounts. Keep only the user names");
    if (results.get(0).isEmpty()) throw refusal("names no user. Export the user names of all accounts");
    return results.get(0);
  }

  private String text() {
    try {
      var text = Files.readString(path).replaceFirst("^\uFEFF", "");
      if (text.indexOf(0) >= 0) throw new CharacterCodingException();
      return text;
    } catch (CharacterCodingException error) {
      throw refusal("is not text in UTF-8. Save it as CSV in UTF-8");
    } catch (IOException error) {
      throw refusal("cannot be read (" + error.getClass().getSimpleName() + "). Check its path");
    }
  }

  /** The lines keep their numbers. */
  private static String withoutFrame(String table) {
    return ROW_COUNT.matcher(RULE.matcher(table).replaceAll("")).replaceAll("").replaceAll("(?m)^\\||\\|$", "");
  }

  private List<CsvRecord> rowsOf(String text, boolean isTable) {
    var reader = CsvReader.builder().fieldSeparator(isTable ? '|' : separatorOf(text))
        .allowExtraFields(true).allowMissingFields(true).allowExtraCharsAfterClosingQuote(true);
    return reader.ofCsvRecord(text).stream().filter(row -> !String.join("", row.getFields()).isBlank()).toList();
  }

  private static char separatorOf(String text) {
    var first = QUOTED.matcher(text.strip().lines().findFirst().orElse("")).replaceAll("");
    return first.contains("\t") ? '\t' : first.contains(";") ? ';' : ',';
  }

  /** The columns that name the most accounts in the first rows. */
  private List<Integer> columnsOf(List<CsvRecord> rows) {
    if (lookUp == null) {
      var wide = rows.stream().filter(row -> row.getFieldCount() > 1).findFirst();
      if (wide.isEmpty()) return List.of(0);
      throw refusal("has several columns on line " + wide.get().getStartingLineNumber()
          + ". Keep only the users, and put quotes around one that has a comma or a semicolon");
    }
    var sample = rows.subList(0, Math.min(rows.size(), SAMPLE_ROWS));
    int width = sample.stream().mapToInt(CsvRecord::getFieldCount).max().orElseThrow();
    var columnsByCount = IntStream.range(0, width).boxed().collect(Collectors.groupingBy(
        column -> sample.stream().filter(row -> userOf(cellOf(row, column)).isPresent()).count()));
    return columnsByCount.get(Collections.max(columnsByCount.keySet()));
  }

  private Set<String> usersIn(List<CsvRecord> rows, int column, boolean isTable) {
    var first = cellOf(rows.get(0), column);
    boolean hasHeader = (isTable || HEADER.matcher(first).matches()) && (lookUp == null || userOf(first).isEmpty());
    var body = rows.subList(hasHeader ? 1 : 0, rows.size());
    var unknown = body.stream().filter(row -> userOf(cellOf(row, column)).isEmpty()).toList();
    if (!unknown.isEmpty()) {
      var lines = unknown.stream().limit(LINES_SHOWN).map(row -> "line " + row.getStartingLineNumber());
      throw refusal("names no account on " + lines.collect(Collectors.joining(", "))
          + (unknown.size() > LINES_SHOWN ? " and " + (unknown.size() - LINES_SHOWN) + " more" : "")
          + ". List the names with which users log in, and delete all other lines."
          + " For users whom no UserDetailsService knows, call HoldfastLogins.beginTransition instead");
    }
    var users = new LinkedHashSet<String>();
    for (var row : body) users.add(userOf(cellOf(row, column)).orElseThrow());
    return users;
  }

  private Optional<String> userOf(String name) {
    if (name.isEmpty() || name.lines().count() > 1) return Optional.empty();
    if (lookUp != null) return found.computeIfAbsent(name, lookUp);
    return Optional.of(name);
  }

  private static String cellOf(CsvRecord row, int column) {
    return column < row.getFieldCount() ? row.getField(column).strip() : "";
  }

  private LoginsException refusal(String problem) {
    return new LoginsException(path + " " + problem + ". Nothing was written.");
  }
}
