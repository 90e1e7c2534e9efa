package shop;

import jakarta.servlet.http.HttpServletRequest;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** The route that needs the recipe's `SessionUsers`. */
@RestController
class Devices {
  private final SessionUsers users;

  Devices(SessionUsers users) {
    this.users = users;
  }

  @GetMapping("/others")
  void logOutOthers(HttpServletRequest request) {
    users.logOutOtherDevices(request.getRemoteUser(), request.getSession().getId());
  }
}
