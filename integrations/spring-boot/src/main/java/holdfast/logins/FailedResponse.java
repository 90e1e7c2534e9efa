package holdfast.logins;

import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpServletResponseWrapper;
import java.io.IOException;

/**
 * The response of the error page after a failed check or login. That request has no user, so where the error page
 * requires one, Spring Security asks for a login. That would look like a logout, and the login form would fail and
 * redirect to itself. So this class ignores the demand, and the error's status stays.
 */
final class FailedResponse extends HttpServletResponseWrapper {
  FailedResponse(HttpServletResponse response) {
    super(response);
  }

  @Override
  public void sendRedirect(String location) {}

  @Override
  public void sendError(int status) throws IOException {
    if (!isDenial(status)) super.sendError(status);
  }

  @Override
  public void sendError(int status, String message) throws IOException {
    if (!isDenial(status)) super.sendError(status, message);
  }

  @Override
  public void setStatus(int status) {
    if (!isDenial(status)) super.setStatus(status);
  }

  private static boolean isDenial(int status) {
    return status == SC_UNAUTHORIZED || status == SC_FORBIDDEN;
  }
}
