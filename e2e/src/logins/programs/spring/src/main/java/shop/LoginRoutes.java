package shop;

import holdfast.logins.HoldfastLogins;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpSession;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.springframework.security.core.Authentication;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.util.WebUtils;

/** The routes that need the starter. */
@RestController
record LoginRoutes(HoldfastLogins logins) {
  record Row(String id, String label, String agent, String address, long createdMs, long lastUsedMs, boolean isCurrent) {}

  @GetMapping("/start/{name}")
  void start(HttpServletRequest request, HttpServletResponse response, @PathVariable String name) {
    Shop.save(Shop.authenticated(Shop.USERS.loadUserByUsername(name)), request, response);
    logins.start(request);
  }

  @GetMapping("/password/{password}")
  void changePassword(
      HttpServletRequest request, HttpServletResponse response, Authentication user, @PathVariable String password)
      throws IOException {
    Files.writeString(Shop.passwordFile(user.getName()), password);
    logins.confirm(request);
    logins.endOthers(request);
    // The old cookie's signature covers the old password.
    if (WebUtils.getCookie(request, "remember-me") != null) Shop.REMEMBER_ME.onLoginSuccess(request, response, user);
  }

  @GetMapping("/list")
  List<Row> list(HttpServletRequest request) {
    return logins.devices(request).stream()
        .map(one -> new Row(one.id(), one.label(), one.agent(), one.address(), one.createdAt().toEpochMilli(),
            one.lastUsedAt().toEpochMilli(), one.isCurrent()))
        .toList();
  }

  @GetMapping("/end/{id}")
  void end(HttpServletRequest request, @PathVariable String id) {
    logins.end(request, id);
  }

  @GetMapping("/others")
  void endOthers(HttpServletRequest request) {
    logins.endOthers(request);
  }

  @GetMapping("/end-all/{user}")
  void endAll(@PathVariable String user) {
    logins.endAll(user);
  }

  /** The starter's attribute begins with the time of the last authentication. */
  @GetMapping("/age")
  void age(HttpSession session) {
    var words = ((String) session.getAttribute("holdfast.logins")).split(" ", 2);
    session.setAttribute("holdfast.logins", Long.parseLong(words[0]) - 660_000 + " " + words[1]);
  }

  @GetMapping("/confirm")
  void confirm(HttpServletRequest request) {
    logins.confirm(request);
  }
}
