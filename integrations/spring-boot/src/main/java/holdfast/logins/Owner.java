package holdfast.logins;

/**
 * A user as the server knows her, and the keys that she can have.
 *
 * @param scope stands in her keys between the application's prefix and "login:". It is empty for a name. For the result
 *     of getId() it names the principal's class, because administrator 1 and customer 1 are different people
 */
record Owner(String scope, String user) {
  static Owner named(String name) {
    return new Owner("", name);
  }
}
