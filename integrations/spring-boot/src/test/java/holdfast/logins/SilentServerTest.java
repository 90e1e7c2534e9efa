package holdfast.logins;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.mock.env.MockEnvironment;

/** A firewall or a dead host can silence a connection, which then reports no error. */
class SilentServerTest {
  private static final int REQUESTS = 4;

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<Socket> connections = new CopyOnWriteArrayList<>();
  private final List<String> received = new CopyOnWriteArrayList<>();
  private ServerSocket listener;
  private Server server;
  /** The number of the oldest connections that get no reply. */
  private volatile int silenced;

  private void listen(int port) throws IOException {
    listener = new ServerSocket(port, 0, InetAddress.getByName("127.0.0.1"));
    threads.submit(() -> {
      while (true) {
        connections.add(listener.accept());
        int position = connections.size() - 1;
        threads.submit(() -> serve(position));
      }
    });
  }

  @BeforeEach
  void start() throws IOException {
    listen(0);
    var environment = new MockEnvironment()
        .withProperty("spring.data.redis.url", "redis://127.0.0.1:" + listener.getLocalPort())
        .withProperty("spring.data.redis.timeout", "2s");
    server = new RedisServer(LettuceLink.configuredBy(RedisSettings.in(environment), null));
  }

  @AfterEach
  void stop() throws IOException {
    server.close();
    listener.close();
    threads.shutdownNow();
  }

  @Test
  void replacesASilentConnection() {
    assertThat(check()).isEqualTo(1L);
    silenced = connections.size();
    assertThatThrownBy(this::check).hasMessageContaining("cannot reach the server");
    assertThat(check()).isEqualTo(1L);
  }

  /** Otherwise each request would wait for the timeouts of all earlier ones. */
  @Test
  void sharesAnAttemptToConnect() throws Exception {
    silenced = Integer.MAX_VALUE;
    for (var reply : threads.invokeAll(Collections.<Callable<Object>>nCopies(REQUESTS, this::check))) {
      assertThatThrownBy(reply::get).hasMessageContaining("cannot reach the server");
    }
    assertThat(connections).hasSizeLessThan(REQUESTS);
    silenced = 0;
    assertThat(check()).isEqualTo(1L);
  }

  /** The application's own timeout is an hour, so only the starter's can end these commands. */
  @Test
  @Timeout(300)
  void givesUpOnTheApplicationsConnectionAndWithdrawsTheCommand() throws Exception {
    var factory = new LettuceConnectionFactory(
        new RedisStandaloneConfiguration("127.0.0.1", listener.getLocalPort()),
        LettuceClientConfiguration.builder().commandTimeout(Duration.ofHours(1)).build());
    factory.start();
    try (var shared = new RedisServer(FactoryLink.of(factory, Duration.ofSeconds(1)));
        var patient = new RedisServer(FactoryLink.of(factory, Duration.ofHours(1)))) {
      assertThat(patient.send("SESSION.CHECK", "key", "ann")).isEqualTo(1L);
      listener.close();
      for (var connection : connections) connection.close();
      // The first command may meet the connection while it closes.
      assertThatThrownBy(() -> shared.send("SESSION.CHECK", "key", "ann")).isInstanceOf(LoginsException.class);
      assertThatThrownBy(() -> shared.send("SESSION.CHECK", "key", "late")).hasMessageContaining("cannot reach");
      listen(listener.getLocalPort());
      assertThat(patient.send("SESSION.CHECK", "key", "ann")).isEqualTo(1L);
      assertThat(received).doesNotContain("late");
    } finally {
      factory.destroy();
    }
  }

  @Test
  void blamesTheNetworkOnlyForItsErrors() {
    var broken = new RedisServer((command, arguments) -> {
      throw new UnsupportedOperationException("no such method");
    });
    assertThatThrownBy(() -> broken.send("GET", "key"))
        .hasMessageContaining("no such method").hasMessageNotContaining("cannot reach");
  }

  private Object check() {
    return server.send("SESSION.CHECK", "key", "ann");
  }

  private Void serve(int position) throws IOException {
    try (var socket = connections.get(position)) {
      var lines = new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII));
      for (var line = lines.readLine(); line != null; line = lines.readLine()) {
        received.add(line);
        var reply = switch (line) {
          case "HELLO" -> "-NOPROTO unsupported protocol version\r\n";
          case "PING", "CLIENT" -> "+OK\r\n";
          case "SESSION.CHECK" -> ":1\r\n";
          default -> "";
        };
        if (position >= silenced) socket.getOutputStream().write(reply.getBytes(US_ASCII));
      }
    }
    return null;
  }
}
