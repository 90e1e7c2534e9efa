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
  /** An ID that people may share has separate keys for each name, so that only an operator can end them all. */
  List<Owner> owners() {
    if (alias == null) return List.of(Owner.named(name));
    var scope = alias.isOnePerson() ? alias.scope() : alias.scope() + Login.hashOf(name) + ":";
    return List.of(Owner.named(name), new Owner(scope, alias.user()));
  }
}
