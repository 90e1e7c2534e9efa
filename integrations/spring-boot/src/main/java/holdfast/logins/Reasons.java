package holdfast.logins;

/** Why the starter itself ends a login, as Holdfast's history shows it. */
final class Reasons {
  static final String LOGOUT = "logout";
  static final String OTHER_DEVICE = "other-device";
  static final String REPLACED = "replaced";
  static final String IMPERSONATION_END = "impersonation-end";
  static final String APPLICATION = "application";

  private Reasons() {}
}
