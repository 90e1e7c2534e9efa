package holdfast.logins;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lettuce.core.SslVerifyMode;
import io.lettuce.core.cluster.RedisClusterClient;
import java.io.File;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.context.runner.ReactiveWebApplicationContextRunner;
import org.springframework.data.redis.connection.RedisConnectionFactory;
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
            var client = context.getBean(RedisServer.class).link() instanceof LettuceLink own
                ? own.client() : context.getBean(LettuceConnectionFactory.class).getRequiredNativeClient();
            var delay = client.getResources().reconnectDelay();
            assertThat(delay.createDelay(100)).isLessThanOrEqualTo(Duration.ofSeconds(1));
          });
    }
  }

  @Test
  void needsAUrlBesideSeveralConnections() {
    new ApplicationContextRunner().withConfiguration(STARTER).withPropertyValues("holdfast.logins.prefix=shop:")
        .withBean("one", LettuceConnectionFactory.class, LettuceConnectionFactory::new)
        .withBean("two", LettuceConnectionFactory.class, LettuceConnectionFactory::new)
        .run(context -> assertThat(context).getFailure().rootCause().hasMessageContaining("holdfast.logins.url"));
  }

  @Test
  void doesNotGiveAnApplicationBootsSupportForRedis() throws Exception {
    var query = "/project/dependencies/dependency[contains(artifactId, 'redis')"
        + " and not(optional = 'true')]/artifactId";
    var pom = DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(new File("pom.xml"));
    assertThat(XPathFactory.newInstance().newXPath().evaluate(query, pom)).isEmpty();
  }

  @Test
  void readsBootsSettingsWithoutThatSupport() {
    Map.of(
        "", "localhost:6379/0 null:null false false",
        "host=proxy port=1 database=2 password=s3cret ssl.enabled=true", "proxy:1/2 null:s3cret true false",
        "ssl.enabled=true ssl.bundle=", "localhost:6379/0 null:null true false",
        "ssl.bundle=", "localhost:6379/0 null:null false false",
        "url=rediss://app:s3cret@proxy:1/2", "proxy:1/2 app:s3cret true false",
        "cluster.nodes=proxy:1 password=s3cret", "proxy:1/0 null:s3cret false true")
        .forEach((settings, expected) -> new ApplicationContextRunner()
            .withClassLoader(new FilteredClassLoader("org.springframework.boot.data.redis"))
            .withConfiguration(STARTER).withPropertyValues("holdfast.logins.prefix=shop:")
            .withPropertyValues(settings.replaceAll("\\S+", "spring.data.redis.$0").split(" "))
            .run(context -> {
              assertThat(context).doesNotHaveBean(RedisConnectionFactory.class);
              var link = (LettuceLink) context.getBean(RedisServer.class).link();
              var uri = link.uris().get(0);
              var given = uri.getCredentialsProvider().resolveCredentials().block();
              assertThat("%s:%d/%d %s:%s %b %b".formatted(
                  uri.getHost(), uri.getPort(), uri.getDatabase(), given.getUsername(),
                  given.hasPassword() ? new String(given.getPassword()) : null,
                  uri.isSsl(), link.client() instanceof RedisClusterClient)).isEqualTo(expected);
            }));
  }

  @Test
  void verifiesTheHostsNameUnlessToldNotTo() {
    Map.of("ssl.enabled=true", SslVerifyMode.FULL, "ssl.verify-hostname=false", SslVerifyMode.CA)
        .forEach((setting, expected) -> new ApplicationContextRunner().withConfiguration(STARTER)
            .withPropertyValues("holdfast.logins.prefix=shop:", "spring.data.redis.url=rediss://proxy:1")
            .withPropertyValues("spring.data.redis." + setting)
            .run(context -> {
              var link = (LettuceLink) context.getBean(RedisServer.class).link();
              assertThat(link.uris().get(0).getVerifyMode()).isEqualTo(expected);
            }));
  }

  @Test
  void refusesAddressesThatNeedThatSupport() {
    for (var setting : List.of("sentinel.master=main", "masterreplica.nodes=proxy:1", "masterreplica.nodes[0]=a:1")) {
      new ApplicationContextRunner().withConfiguration(STARTER)
          .withPropertyValues("holdfast.logins.prefix=shop:", "spring.data.redis." + setting)
          .run(context -> assertThat(context).getFailure().rootCause().hasMessageContaining("starter-data-redis"));
    }
  }

  @Test
  void refusesOtherVersionsOfSpring() {
    List.of("3.5.0", "4.0.10", "4.3.0-M1").forEach(SpringVersion::requireSupported);
    for (var version : List.of("2.7.18", "3.4.9", "5.0.0")) {
      assertThatThrownBy(() -> SpringVersion.requireSupported(version)).hasMessageContainingAll("3.5 or 4", version);
    }
    assertThatThrownBy(() -> SpringVersion.required(null, "Some.member")).hasMessageContaining("lacks Some.member");
  }

  @Test
  void needsLastingIdsForATenantsTransition() {
    new ApplicationContextRunner().withConfiguration(STARTER).withPropertyValues(VALID).run(context -> {
      var logins = context.getBean(HoldfastLogins.class);
      assertThatThrownBy(() -> logins.beginTransition(List.of("ann"), Duration.ofDays(1), "acme"))
          .hasMessageContaining("LoginUserId");
    });
  }

  @Test
  void refusesATransitionWithoutUsers() {
    new ApplicationContextRunner().withConfiguration(STARTER).withPropertyValues(VALID).run(context ->
        assertThatThrownBy(() -> context.getBean(HoldfastLogins.class).beginTransition(List.of(), Duration.ofDays(1)))
            .hasMessageContaining("got no user"));
  }

  @Test
  void refusesWebFlux() {
    new ReactiveWebApplicationContextRunner()
        .withConfiguration(STARTER).withPropertyValues(VALID)
        .run(context -> assertThat(context).getFailure().rootCause().hasMessageContaining("WebFlux is not supported"));
  }
}
