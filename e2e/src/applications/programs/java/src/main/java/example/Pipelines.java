package example;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.ScriptOutputType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.Future;

/** The overload of overload.ts, from Lettuce. */
public class Pipelines {
  public static void main(String[] args) {
    var uri = RedisURI.create(args[0]);
    if (args[1].equals("long")) uri.setTimeout(Duration.ofMinutes(10));
    var client = RedisClient.create(uri);
    var intervalMs = Double.parseDouble(args[3]);
    var total = Integer.parseInt(args[4]);
    var threads = new ArrayList<Thread>();
    for (int at = 5; at < args.length; at++) {
      var key = args[at];
      var commands = client.connect().async();
      threads.add(new Thread(() -> {
        var startMs = System.currentTimeMillis();
        var replies = new ArrayList<Future<?>>();
        try {
          for (int sent = 0; sent < total; sent++) {
            Thread.sleep(Math.max(0, startMs + (long) (sent * intervalMs) - System.currentTimeMillis()));
            replies.add(commands.incr(key));
            replies.add(commands.eval(args[2], ScriptOutputType.INTEGER));
          }
          for (var reply : replies) reply.get();
        } catch (Exception error) {
          System.out.println("failed: " + error);
        }
      }));
    }
    threads.forEach(Thread::start);
  }
}
