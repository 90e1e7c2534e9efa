package holdfast.logins;

import java.util.regex.Pattern;

/**
 * A user as the server knows her, and the keys that she can have.
 *
 * @param scope stands in her keys between the application's prefix and "login:". It is empty for a name. For the result
 *     of getId() it names the principal's class, because administrator 1 and customer 1 are different people
 */
record Owner(String scope, String user) {
  private static final Pattern RANDOM_UUID =
      Pattern.compile("(?i)[\\da-f]{8}-[\\da-f]{4}-[47][\\da-f]{3}-[89ab][\\da-f]{3}-[\\da-f]{12}");

  static Owner named(String name) {
    return new Owner("", name);
  }

  /** Lists and limits go by names alone. */
  boolean isName() {
    return scope.isEmpty();
  }

  /** Any other ID may also be somebody else's, in a tenant that the starter cannot see. */
  boolean isOnePerson() {
    return isName() || RANDOM_UUID.matcher(user).matches();
  }
}
