package holdfast.logins;

import org.springframework.security.core.Authentication;

/** A bean of this type names the users of login records, in place of the principal's name. */
@FunctionalInterface
public interface LoginUserId {
  /**
   * Returns an ID that the account keeps for good, such as 42 or "acme:42", as text, an Integer, a Long or a UUID.
   * Every logged-in request calls it, so read the ID from the principal. An exception fails the request.
   */
  Object of(Authentication authentication);
}
