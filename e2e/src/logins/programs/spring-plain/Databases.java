package plain;

import holdfast.logins.LoginUserId;
import java.util.Map;
import javax.sql.DataSource;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Profile;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import plain.Plain.Account;

/** Each profile gives the plain application several databases in another way. */
@Configuration
public class Databases {
  public static class Resolver implements CurrentTenantIdentifierResolver<String> {
    @Override
    public String resolveCurrentTenantIdentifier() {
      return "acme";
    }

    @Override
    public boolean validateExistingCurrentSessions() {
      return true;
    }
  }

  static class ReplicaRouter extends AbstractRoutingDataSource {
    ReplicaRouter() {
      setTargetDataSources(Map.of("main", new DriverManagerDataSource("jdbc:h2:mem:main")));
    }

    @Override
    protected Object determineCurrentLookupKey() {
      return "main";
    }
  }

  static class MultitenantDataSource extends ReplicaRouter {}

  @Bean
  @Profile("resolver")
  Resolver resolver() {
    return new Resolver();
  }

  @Bean
  @Profile("replicas")
  DataSource replicas() {
    return new ReplicaRouter();
  }

  @Bean
  @Profile("router")
  DataSource router() {
    return new MultitenantDataSource();
  }

  @Profile("function")
  // The manual's bean
}
