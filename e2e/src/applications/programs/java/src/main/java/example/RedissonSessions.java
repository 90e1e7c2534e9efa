package example;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.File;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Executors;
import org.redisson.Redisson;
import org.redisson.RedissonClientSideCaching;
import org.redisson.api.RedissonClient;
import org.redisson.api.options.ClientSideCachingOptions;
import org.redisson.config.Config;

/** Keeps each session as a JSON page in a bucket, and reads it through the client-side cache. */
public class RedissonSessions {
  private static final Duration LIFETIME = Duration.ofSeconds(Long.parseLong(System.getenv("LIFETIME_S")));
  private static RedissonClient redisson;
  /** Waiting for a lock would make the cache's client give up the connection that the cache keeps using. */
  private static RedissonClient locks;
  private static RedissonClientSideCaching cache;

  public static void main(String[] args) throws Exception {
    redisson = Redisson.create(Config.fromYAML(new File("redisson.yaml")));
    locks = Redisson.create(Config.fromYAML(new File("redisson.yaml")));
    cache = (RedissonClientSideCaching) redisson.getClientSideCaching(ClientSideCachingOptions.defaults());
    var server = HttpServer.create(new InetSocketAddress("127.0.0.1", Integer.parseInt(System.getenv("PORT"))), 0);
    server.createContext("/", exchange -> {
      try (exchange) {
        var body = serve(exchange).getBytes();
        exchange.sendResponseHeaders(200, body.length);
        exchange.getResponseBody().write(body);
      } catch (Exception error) {
        // The cache would keep a failed read.
        cache.clearCache(keyOf(exchange));
        error.printStackTrace();
      }
    });
    server.setExecutor(Executors.newCachedThreadPool());
    server.start();
  }

  private static String keyOf(HttpExchange exchange) {
    return "redisson:" + exchange.getRequestHeaders().getFirst("Cookie");
  }

  private static void create(HttpExchange exchange, String page) {
    var cookie = "id=" + UUID.randomUUID();
    redisson.getBucket("redisson:" + cookie).set(page, LIFETIME);
    exchange.getResponseHeaders().add("Set-Cookie", cookie);
  }

  private static String serve(HttpExchange exchange) throws Exception {
    var path = exchange.getRequestURI().getPath().split("/", -1);
    var key = keyOf(exchange);
    var session = redisson.<String>getBucket(key);
    switch (path[1]) {
      case "login" -> {
        session.delete();
        create(exchange, "{\"user\":\"" + path[2] + "\",\"values\":[null]}");
      }
      case "keep" -> {
        String page = session.get(), values = "[\"" + path[2] + "\"]";
        if (page == null) create(exchange, "{\"values\":" + values + "}");
        else session.set(page.replaceAll("\\[.*]", values), LIFETIME);
      }
      case "logout" -> session.delete();
      case "count" -> {
        return Long.toString(redisson.getAtomicLong(path[2]).incrementAndGet());
      }
      case "lock" -> {
        var lock = locks.getLock("redisson:lock:" + System.getenv("HELD_URL"));
        lock.lock();
        try {
          URI.create(System.getenv("HELD_URL")).toURL().openStream().close();
        } finally {
          lock.unlock();
        }
      }
      default -> {
        return Objects.requireNonNullElse(cached(key, session.get()), "{}");
      }
    }
    return "{}";
  }

  /** Invalidations are asynchronous, so the cache gets ten seconds to agree with the store. */
  private static String cached(String key, String stored) throws InterruptedException {
    var bucket = cache.<String>getBucket(key);
    for (int tries = 0; tries < 100 && !Objects.equals(bucket.get(), stored); tries++) Thread.sleep(100);
    // A miss goes to the store.
    var cached = bucket.get();
    return cached == null ? stored : cached;
  }
}
