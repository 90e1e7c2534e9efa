package holdfast.logins;

/** The server does not know a command or one of its options, and has done nothing. */
final class UnknownCommandException extends LoginsException {
  private static final long serialVersionUID = 1;

  UnknownCommandException(String problem) {
    super(problem);
  }
}
