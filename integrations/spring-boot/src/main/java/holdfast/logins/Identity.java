package holdfast.logins;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The names by which a user's logins are found. A login has a record under each, and ends with either. The name cannot
 * give way to the alias, because applications pass it to endAll, and operators to `holdfast delete --user`.
 *
 * @param name the principal's name, or the result of {@link LoginUserId}
 * @param alias what the user keeps when her name changes, or is typed in another case
 */
record Identity(String name, @Nullable Owner alias) {
  List<Owner> owners() {
    return alias == null ? List.of(Owner.named(name)) : List.of(Owner.named(name), alias);
  }
}
