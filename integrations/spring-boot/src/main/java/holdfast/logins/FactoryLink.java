package holdfast.logins;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnection;

/** The application's own connection. Only an application with Spring Data Redis loads this class. */
record FactoryLink(RedisConnectionFactory factory) implements RedisServer.Link {
  /** Returns null if the application has no connection. */
  static RedisServer.@Nullable Link in(BeanFactory beans) {
    var factories = beans.getBeanProvider(RedisConnectionFactory.class);
    if (factories.stream().findAny().isEmpty()) return null;
    return new FactoryLink(factories.getIfUnique(() -> {
      throw new LoginsException("set holdfast.logins.url, because there is no single RedisConnectionFactory.");
    }));
  }

  @Override
  public @Nullable Object execute(String command, byte[][] arguments) {
    try (var connection = factory.getConnection()) {
      if (RedisServer.HAS_LETTUCE && connection instanceof LettuceConnection lettuce) {
        return lettuce.execute(command, LettuceLink.outputOf(command), arguments);
      }
      return connection.execute(command, arguments);
    }
  }
}
