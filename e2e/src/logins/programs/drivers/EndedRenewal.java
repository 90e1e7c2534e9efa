package holdfast.logins;

import java.util.List;

/** Replaces the secret of a login with two records. One ends right after the rename, and no later deletion succeeds. */
public final class EndedRenewal {
  public static void main(String[] args) {
    try (var server = RedisServer.at(args[0])) {
      var records = new Records((command, words) -> {
        if (command.equals("SESSION.END")) throw new LoginsException("cannot reach the server.");
        var reply = server.send(command, words);
        if (List.of(words).contains("RENAME")) server.send("SESSION.DELUSER", "ann");
        return reply;
      }, new HoldfastLoginsProperties("shop:", "", null, null));
      var login = Login.withoutSecret("ANN").withNewSecret(Owner.named("ann"));
      records.create(login, new Client("", "", false), null, 60, List.of());
      records.endAll(login.identity(), List.of(login), login.withNewSecret(login.alias()), "password-change");
    }
  }
}
