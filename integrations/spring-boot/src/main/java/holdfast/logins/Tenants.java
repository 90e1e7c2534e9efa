package holdfast.logins;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.context.ApplicationContext;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Recognizes an application with tenants. The starter cannot ask it for a user's tenant, because it checks a login
 * before the application's own filters choose one. Nor can it tell whether the tenants share their users.
 */
final class Tenants {
  private static final List<String> HIBERNATE_TYPES = List.of(
      "org.hibernate.context.spi.CurrentTenantIdentifierResolver",
      "org.hibernate.engine.jdbc.connections.spi.MultiTenantConnectionProvider");
  private static final List<String> HIBERNATE_SETTINGS =
      List.of("hibernate.tenant_identifier_resolver", "hibernate.multi_tenant_connection_provider");
  private static final String JPA = "jakarta.persistence.EntityManagerFactory";
  private static final String ROUTER = "org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource";

  private Tenants() {}

  static void refuseIn(ApplicationContext context) {
    boolean hasTenants = HIBERNATE_TYPES.stream().flatMap(type -> beansOf(context, type)).findAny().isPresent()
        || beansOf(context, JPA).anyMatch(Tenants::isForTenants)
        // Only its name tells a router for tenants from one for read replicas.
        || beansOf(context, ROUTER).anyMatch(router -> router.getClass().getName().matches("(?i).*tenan(t|cy).*"));
    if (!hasTenants) return;
    throw new LoginsException("this application has tenants, whose users could see and end each other's devices."
        + " Declare a bean LoginUserId that returns the principal's tenant and ID, such as \"acme:42\"."
        + " If no two users of any tenants have the same name, it can be Authentication::getName.");
  }

  private static boolean isForTenants(Object factory) {
    var getProperties = ClassUtils.getMethod(factory.getClass(), "getProperties");
    var settings = (Map<?, ?>) ReflectionUtils.invokeMethod(getProperties, factory);
    return HIBERNATE_SETTINGS.stream().anyMatch(settings::containsKey);
  }

  private static Stream<?> beansOf(ApplicationContext context, String name) {
    var loader = context.getClassLoader();
    if (!ClassUtils.isPresent(name, loader)) return Stream.empty();
    var type = ClassUtils.resolveClassName(name, loader);
    return BeanFactoryUtils.beansOfTypeIncludingAncestors(context, type, false, true).values().stream();
  }
}
