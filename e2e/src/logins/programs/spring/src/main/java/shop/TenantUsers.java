package shop;

import holdfast.logins.LoginLimit;
import holdfast.logins.LoginUserId;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** The functions of an instance that has a tenant. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnProperty("shop.tenant")
class TenantUsers {
  @Bean
  LoginUserId ids() {
    return user -> System.getenv("TENANT") + ":" + user.getName();
  }

  @Bean
  LoginLimit limits() {
    return user -> Integer.valueOf(System.getenv("LIMIT"));
  }
}
