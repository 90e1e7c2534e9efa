package holdfast.logins;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.context.ApplicationContext;

/** Runs the transition and exits, if the command line has --holdfast-transition=FILE --holdfast-lifetime=30d. */
record TransitionCommand(HoldfastLogins logins, ApplicationContext context) implements ApplicationRunner {
  @Override
  public void run(ApplicationArguments arguments) throws IOException {
    var files = arguments.getOptionValues("holdfast-transition");
    if (files == null) return;
    var lifetimes = arguments.getOptionValues("holdfast-lifetime");
    if (!isOne(files, ".+") || !isOne(lifetimes, "[1-9]\\d*[smhd]")) {
      throw new LoginsException("pass --holdfast-transition=FILE, with one user a line, and --holdfast-lifetime=30d.");
    }
    var tenants = arguments.getOptionValues("holdfast-tenant");
    if (tenants != null && !isOne(tenants, ".+")) throw new LoginsException("pass one --holdfast-tenant=NAME.");
    var lifetime = DurationStyle.SIMPLE.parse(lifetimes.get(0));
    long count;
    try (var lines = Files.lines(Path.of(files.get(0)))) {
      Iterable<String> users = lines.filter(line -> !line.isEmpty())::iterator;
      count = tenants == null
          ? logins.beginTransition(users, lifetime)
          : logins.beginTransition(users, lifetime, tenants.get(0));
    }
    if (count == 0) throw new LoginsException(files.get(0) + " names no user.");
    System.out.println("Holdfast logins: created the transition records of " + count + " users.");
    System.exit(SpringApplication.exit(context));
  }

  private static boolean isOne(List<String> values, String pattern) {
    return values != null && values.size() == 1 && values.get(0).matches(pattern);
  }
}
