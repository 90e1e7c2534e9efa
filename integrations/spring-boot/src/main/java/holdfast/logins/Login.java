package holdfast.logins;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.HexFormat;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What a session or a cookie must keep to find its records. A login from before the starter has an empty secret. A
 * user's alias follows the random part of the secret. The key is a hash of both, so no client can drop the alias.
 */
record Login(String user, String secret, boolean isImpersonation) {
  private static final SecureRandom RANDOM = new SecureRandom();
  private static final Base64.Encoder BASE64 = Base64.getUrlEncoder().withoutPadding();
  private static final Pattern ENCODED = Pattern.compile("([di])\\.([\\w-]*)\\.([\\w-]+)");
  private static final int SECRET_BYTES = 24;
  private static final int SECRET_LENGTH = 32;
  private static final int HASH_DIGITS = 31;

  static Login withoutSecret(String user) {
    return new Login(user, "", false);
  }

  /** Returns null for text that {@link #encode} did not write. */
  static @Nullable Login decode(String text) {
    var parts = ENCODED.matcher(text);
    if (!parts.matches() || parts.group(2).length() % 4 == 1 || parts.group(3).length() % 4 == 1) return null;
    return new Login(textOf(parts.group(3)), parts.group(2), parts.group(1).equals("i"));
  }

  String encode() {
    return (isImpersonation ? "i." : "d.") + secret + "." + BASE64.encodeToString(user.getBytes(UTF_8));
  }

  boolean hasSecret() {
    return !secret.isEmpty();
  }

  Login withNewSecret(@Nullable Owner alias) {
    var bytes = new byte[SECRET_BYTES];
    RANDOM.nextBytes(bytes);
    var tail = alias == null ? "" : BASE64.encodeToString((alias.scope() + " " + alias.user()).getBytes(UTF_8));
    return new Login(user, BASE64.encodeToString(bytes) + tail, isImpersonation);
  }

  /** The owner of the login's second record, if it has one. */
  @Nullable Owner alias() {
    if (secret.length() <= SECRET_LENGTH) return null;
    var parts = textOf(secret.substring(SECRET_LENGTH)).split(" ", 2);
    return parts.length == 2 ? new Owner(parts[0], parts[1]) : null;
  }

  Identity identity() {
    return new Identity(user, alias());
  }

  boolean hasId(String id) {
    return id.equals(id()) || id.equals(twinOf(id()));
  }

  /** Turns the ID of either record of a login into that of the other, so that a list can pair them. */
  static String twinOf(String id) {
    return id.charAt(0) + new StringBuilder(id.substring(1)).reverse().toString();
  }

  private static String textOf(String base64) {
    return new String(Base64.getUrlDecoder().decode(base64), UTF_8);
  }

  /** The end of its record's key. */
  String id() {
    return !hasSecret() ? "t" + hashOf(user) : (isImpersonation ? "i" : "d") + hashOf(secret);
  }

  static String hashOf(String text) {
    try {
      var hash = MessageDigest.getInstance("SHA-256").digest(text.getBytes(UTF_8));
      return HexFormat.of().formatHex(hash).substring(0, HASH_DIGITS);
    } catch (NoSuchAlgorithmException error) {
      throw new IllegalStateException(error);
    }
  }
}
