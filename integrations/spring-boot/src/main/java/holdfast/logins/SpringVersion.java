package holdfast.logins;

import java.lang.reflect.AccessibleObject;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.SpringBootVersion;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;

/** Stops an application on an unsupported Spring, before a missing class or member can fail it obscurely. */
final class SpringVersion implements ApplicationContextInitializer<ConfigurableApplicationContext> {
  @Override
  public void initialize(ConfigurableApplicationContext context) {
    requireSupported(SpringBootVersion.getVersion());
  }

  static void requireSupported(@Nullable String version) {
    if (version == null || version.startsWith("3.5.") || version.startsWith("4.")) return;
    throw new LoginsException("the starter needs Spring Boot 3.5 or 4, but this application has " + version + ".");
  }

  /** Takes the result of a search for a member that Spring does not make public. Call it at startup. */
  static <T extends AccessibleObject> T required(@Nullable T member, String name) {
    if (member != null && member.trySetAccessible()) return member;
    throw new LoginsException("this version of Spring Security lacks " + name + ". Upgrade the starter.");
  }
}
