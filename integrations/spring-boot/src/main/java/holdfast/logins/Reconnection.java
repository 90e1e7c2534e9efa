package holdfast.logins;

import io.lettuce.core.resource.ClientResources;
import java.lang.reflect.Proxy;
import java.util.List;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.Ordered;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.util.ClassUtils;

/** Limits the delay between reconnections of Boot's own Lettuce client. Boot 3 and 4 name the hook differently. */
final class Reconnection implements ImportBeanDefinitionRegistrar {
  private static final List<String> HOOKS = List.of(
      "org.springframework.boot.data.redis.autoconfigure.ClientResourcesBuilderCustomizer",
      "org.springframework.boot.autoconfigure.data.redis.ClientResourcesBuilderCustomizer");

  private final ClassLoader loader;

  Reconnection(ClassLoader loader) {
    this.loader = loader;
  }

  @Override
  public void registerBeanDefinitions(AnnotationMetadata metadata, BeanDefinitionRegistry registry) {
    if (!ClassUtils.isPresent("io.lettuce.core.RedisClient", loader)) return;
    HOOKS.stream().filter(name -> ClassUtils.isPresent(name, loader)).findFirst().ifPresent(name ->
        registry.registerBeanDefinition("holdfastReconnectDelay", beanOf(ClassUtils.resolveClassName(name, loader))));
  }

  /** The customizer runs first, so that the application's own prevails. */
  private <T> RootBeanDefinition beanOf(Class<T> hook) {
    var customizer = Proxy.newProxyInstance(loader, new Class<?>[] {hook, Ordered.class}, (proxy, method, arguments) ->
        switch (method.getName()) {
          case "customize" -> LettuceLink.reconnectingSoon((ClientResources.Builder) arguments[0]);
          case "getOrder" -> Ordered.HIGHEST_PRECEDENCE;
          case "equals" -> proxy == arguments[0];
          default -> method.invoke(this, arguments);
        });
    return new RootBeanDefinition(hook, () -> hook.cast(customizer));
  }
}
