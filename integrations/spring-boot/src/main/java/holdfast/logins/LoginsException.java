package holdfast.logins;

/** A wrong setting, or a command that failed. It fails the request, and logs nobody out. */
public class LoginsException extends RuntimeException {
  private static final long serialVersionUID = 1;

  LoginsException(String problem) {
    super("Holdfast logins: " + problem);
  }

  LoginsException(String problem, Throwable cause) {
    super("Holdfast logins: " + problem, cause);
  }
}
