package holdfast.logins;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.context.ApplicationContext;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.core.userdetails.UsernameNotFoundException;

/** Runs the transition and exits, if the command line has --holdfast-transition=FILE --holdfast-lifetime=30d. */
record TransitionCommand(HoldfastLogins logins, Users users, ApplicationContext context) implements ApplicationRunner {
  @Override
  public void run(ApplicationArguments arguments) {
    var files = arguments.getOptionValues("holdfast-transition");
    if (files == null) return;
    var lifetimes = arguments.getOptionValues("holdfast-lifetime");
    if (!isOne(files, ".+") || !isOne(lifetimes, "[1-9]\\d*[smhd]")) {
      throw new LoginsException("pass --holdfast-transition=FILE, with one user a line, and --holdfast-lifetime=30d.");
    }
    var tenants = arguments.getOptionValues("holdfast-tenant");
    if (tenants != null && !isOne(tenants, ".+")) throw new LoginsException("pass one --holdfast-tenant=NAME.");
    var lifetime = DurationStyle.SIMPLE.parse(lifetimes.get(0));
    // Only the application can switch to a tenant's accounts.
    var listed = new UserFile(Path.of(files.get(0)), tenants == null ? lookUp() : null).users();
    long count = tenants == null
        ? logins.beginTransition(listed, lifetime)
        : logins.beginTransition(listed, lifetime, tenants.get(0));
    System.out.println("Holdfast logins: created the transition records of " + count + " users.");
    System.exit(SpringApplication.exit(context));
  }

  /** Returns null if the application has no accounts of its own, as with single sign-on alone. */
  private @Nullable Function<String, Optional<String>> lookUp() {
    var services = context.getBeanProvider(UserDetailsService.class).orderedStream().toList();
    if (services.isEmpty()) return null;
    return name -> services.stream().flatMap(service -> userOf(service, name).stream()).findFirst();
  }

  private Optional<String> userOf(UserDetailsService service, String name) {
    try {
      return Optional.ofNullable(service.loadUserByUsername(name)).map(account -> users.identityOf(account).name());
    } catch (UsernameNotFoundException error) {
      return Optional.empty();
    }
  }

  private static boolean isOne(List<String> values, String pattern) {
    return values != null && values.size() == 1 && values.get(0).matches(pattern);
  }
}
