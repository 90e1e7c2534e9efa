package holdfast.logins;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisCommandInterruptedException;
import io.lettuce.core.RedisCommandTimeoutException;
import io.lettuce.core.RedisException;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.api.sync.BaseRedisCommands;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.codec.ByteArrayCodec;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One connection of Lettuce for all requests. Lettuce reopens a connection that closes, but not one that a firewall or
 * a dead host has silenced, so a timeout replaces it.
 */
final class SharedConnection {
  private record Open(StatefulConnection<byte[], byte[]> connection, BaseRedisCommands<byte[], byte[]> commands) {
    /** The commands of other requests may still get their replies. */
    void closeLater() {
      var timers = connection.getResources().eventExecutorGroup();
      timers.schedule(connection::closeAsync, connection.getTimeout().toMillis(), TimeUnit.MILLISECONDS);
    }
  }

  private final Callable<Open> connect;
  /** Requests share the outcome of one attempt to connect, so that their timeouts do not add up. */
  private final AtomicReference<FutureTask<Open>> current;

  private SharedConnection(Callable<Open> connect) {
    this.connect = connect;
    current = new AtomicReference<>(new FutureTask<>(connect));
  }

  static SharedConnection of(RedisClient client) {
    return new SharedConnection(() -> {
      var connection = client.connect(ByteArrayCodec.INSTANCE);
      return new Open(connection, connection.sync());
    });
  }

  static SharedConnection of(RedisClusterClient client) {
    return new SharedConnection(() -> {
      var connection = client.connect(ByteArrayCodec.INSTANCE);
      return new Open(connection, connection.sync());
    });
  }

  @Nullable Object use(Function<BaseRedisCommands<byte[], byte[]>, @Nullable Object> work) {
    var attempt = current.get();
    var open = outcomeOf(attempt);
    try {
      return work.apply(open.commands());
    } catch (RedisCommandTimeoutException error) {
      if (replace(attempt)) open.closeLater();
      throw error;
    }
  }

  private Open outcomeOf(FutureTask<Open> attempt) {
    // Only the first call runs the task.
    attempt.run();
    try {
      return attempt.get();
    } catch (ExecutionException error) {
      replace(attempt);
      throw new RedisException(error.getCause());
    } catch (InterruptedException error) {
      Thread.currentThread().interrupt();
      throw new RedisCommandInterruptedException(error);
    }
  }

  /** Returns false if another request has replaced it already. */
  private boolean replace(FutureTask<Open> attempt) {
    return current.compareAndSet(attempt, new FutureTask<>(connect));
  }
}
