package holdfast.logins;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.test.util.ReflectionTestUtils.getField;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.context.runner.ReactiveWebApplicationContextRunner;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

class StartupTest {
  private static final AutoConfigurations STARTER = AutoConfigurations.of(HoldfastLoginsAutoConfiguration.class);
  private static final String[] VALID = {"holdfast.logins.prefix=shop:", "holdfast.logins.url=memory://"};

  private static void assertRefuses(String property, String message) {
    new ApplicationContextRunner().withConfiguration(STARTER).withPropertyValues(VALID).withPropertyValues(property)
        .run(context -> assertThat(context).getFailure().rootCause().hasMessageContaining(message)
            .hasMessageNotContaining("s3cret"));
  }

  @Test
  void refusesWrongSettings() {
    assertRefuses("holdfast.logins.prefix=", "holdfast.logins.prefix");
    assertRefuses("holdfast.logins.limit=0", "at least 1");
    assertRefuses("holdfast.logins.lifetime=0", "at least 1s");
    assertRefuses("holdfast.logins.limt=2", "holdfast.logins.limt");
    assertRefuses("holdfast.logins.url=", "RedisConnectionFactory");
    assertRefuses("holdfast.logins.url=redis://:s3cret@no host", "must look like");
    assertRefuses("spring.profiles.active=prod", "memory://");
  }

  @Test
  void reconnectsSoonAfterALongOutage() {
    for (var url : List.of("", "redis://127.0.0.1:6379")) {
      new ApplicationContextRunner()
          .withConfiguration(STARTER).withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class))
          .withPropertyValues(VALID).withPropertyValues("holdfast.logins.url=" + url)
          .run(context -> {
            var factory = (LettuceConnectionFactory) getField(context.getBean(Server.class), "factory");
            var delay = factory.getRequiredNativeClient().getResources().reconnectDelay();
            assertThat(delay.createDelay(100)).isLessThanOrEqualTo(Duration.ofSeconds(1));
          });
    }
  }

  @Test
  void refusesWebFlux() {
    new ReactiveWebApplicationContextRunner()
        .withConfiguration(STARTER).withPropertyValues(VALID)
        .run(context -> assertThat(context).getFailure().rootCause().hasMessageContaining("WebFlux is not supported"));
  }
}
