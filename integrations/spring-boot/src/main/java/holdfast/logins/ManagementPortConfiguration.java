package holdfast.logins;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Registers the filter with the actuator's own web server, which has Spring Security's filters and no others. That
 * server's context is a child of the application's. Only the actuator imports this class.
 */
@Configuration(proxyBeanMethods = false)
@Conditional(ManagementPortConfiguration.InChildContext.class)
class ManagementPortConfiguration {
  private static final String FILTER = "holdfastLoginsFilter";

  /** Without a port of its own, the actuator imports this class into the application's context. */
  static final class InChildContext implements Condition {
    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      var parent = context.getBeanFactory().getParentBeanFactory();
      return parent != null && parent.containsBean(FILTER);
    }
  }

  @Bean
  FilterRegistrationBean<LoginsFilter> holdfastManagementLoginsFilter(BeanFactory beans) {
    return ((LoginsFilter) beans.getBean(FILTER, FilterRegistrationBean.class).getFilter()).registration();
  }
}
