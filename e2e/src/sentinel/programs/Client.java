import java.util.LinkedHashSet;
import java.util.Scanner;
import redis.clients.jedis.JedisSentinelPool;

public class Client {
  public static void main(String[] ports) {
    var sentinels = new LinkedHashSet<String>();
    for (var port : ports) sentinels.add("127.0.0.1:" + port);
    var pool = new JedisSentinelPool("mymaster", sentinels);
    for (var keys = new Scanner(System.in); keys.hasNextLine(); ) {
      var key = keys.nextLine();
      String result;
      try (var jedis = pool.getResource()) {
        jedis.set(key, "1");
        result = "ok " + jedis.info("server").replaceAll("(?s).*tcp_port:(\\d+).*", "$1");
      } catch (RuntimeException error) {
        result = "error " + error;
      }
      System.out.println(result);
    }
  }
}
