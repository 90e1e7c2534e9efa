package holdfast.logins;

import org.jspecify.annotations.Nullable;

/** Runs the commands on login records. */
interface Server extends AutoCloseable {
  /** The reply NOLOGIN: a record that a command names as CALLER is gone, and nothing was written. */
  final class NoLogin extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  /**
   * Returns a Long, a byte array, a list of replies, or null.
   *
   * @throws LoginsException if the command fails
   */
  @Nullable Object send(String command, String... words);

  @Override
  default void close() {}
}
