<?php

declare(strict_types=1);

namespace Holdfast\Symfony;

use Symfony\Component\Config\Definition\Configurator\DefinitionConfigurator;
use Symfony\Component\DependencyInjection\ChildDefinition;
use Symfony\Component\DependencyInjection\Compiler\CompilerPassInterface;
use Symfony\Component\DependencyInjection\ContainerBuilder;
use Symfony\Component\DependencyInjection\Exception\LogicException;
use Symfony\Component\DependencyInjection\Loader\Configurator\ContainerConfigurator;
use Symfony\Component\HttpKernel\Bundle\AbstractBundle;

use function Symfony\Component\DependencyInjection\Loader\Configurator\service;
use function Symfony\Component\DependencyInjection\Loader\Configurator\service_closure;

final class HoldfastSymfonyBundle extends AbstractBundle implements CompilerPassInterface
{
    protected string $extensionAlias = 'holdfast';

    public function configure(DefinitionConfigurator $definition): void
    {
        // Nothing is required here, because Flex compiles the container before the user can configure the bundle.
        $options = $definition->rootNode()->children();
        $options->scalarNode('url')->defaultNull()->info("The proxy's URL, or memory://.");
        $options->scalarNode('prefix')->defaultNull()->info('Begins the keys of this application, and of no other.');
        $options->scalarNode('test_url')->defaultValue('memory://')->info('Replaces the URL while tests run.');
        $options->scalarNode('limit')->defaultNull()->info('How many devices a user may have.');
        $options->scalarNode('user')->defaultNull()->info('An invokable service that gives a user a lasting ID.');
        $options->scalarNode('user_limit')->defaultNull()->info('An invokable service that gives a user a limit.');
        $options->booleanNode('addresses')->defaultTrue()->info('With false, no address of a device is stored.');
        $options->scalarNode('lifetime')->defaultNull()->info('The seconds after which even a login in use ends.');
        $options->integerNode('ttl')->min(1)->defaultNull()->info('The seconds for which an idle session lasts.');
        $options->booleanNode('logins')->defaultTrue()->info('With false, no login is recorded or checked.');
        $sessions = $options->arrayNode('sessions')->addDefaultsIfNotSet()->children();
        $sessions->scalarNode('url')->defaultNull()->info('A separate URL for the handler holdfast.sessions.');
        $sessions->scalarNode('prefix')->defaultValue('sf_s')->info('Begins the keys of sessions.');
    }

    /** @param array<string, mixed> $config */
    public function loadExtension(array $config, ContainerConfigurator $container, ContainerBuilder $builder): void
    {
        $services = $container->services();
        $function = fn (string $option) => $config[$option] === null ? null : service_closure($config[$option]);
        $services->set(Connections::class)
            ->args([$config, '%kernel.environment%', service('logger'), $function('user'), $function('user_limit')]);
        $services->set('holdfast.sessions', SessionHandler::class)->args([
            service(Connections::class),
            service('request_stack'),
            $config['sessions']['prefix'],
            $config['ttl'],
        ]);
        $services->set(Logins::class)->args([
            service(Connections::class),
            null,
            service('security.helper')->nullOnInvalid(),
            service('security.untracked_token_storage')->nullOnInvalid(),
            service('request_stack'),
            service('logger'),
            $config['ttl'],
            service_closure('security.user_providers')->nullOnInvalid(),
            service(UserProviders::class),
            service(DoctrineAccounts::class),
        ])->tag('kernel.reset', ['method' => 'reset']);
        $doctrine = service('doctrine')->nullOnInvalid();
        $services->set(UserProviders::class)->args([null, [], [], $doctrine]);
        $accounts = $services->set(DoctrineAccounts::class)->args([service_closure(Logins::class), $doctrine]);
        $services->set(TransitionCommand::class)
            ->args([service(Connections::class), service(Logins::class), service(UserProviders::class), $doctrine])
            ->tag('console.command');
        if (!$config['logins']) {
            return;
        }
        SymfonyInternals::check();
        $services->set(LoginsSubscriber::class)
            ->args([service(Logins::class), service(SessionLoads::class)->nullOnInvalid(), service('request_stack')])
            ->tag('kernel.event_subscriber');
        $services->set(AddOns::class)->args([service(Logins::class)])->tag('kernel.event_subscriber');
        $accounts->tag('kernel.event_subscriber');
        foreach (DoctrineAccounts::DOCTRINE_EVENTS as $event) {
            // Before a listener for soft deletion takes the entity off the list.
            $accounts->tag('doctrine.event_listener', ['event' => $event, 'priority' => 64]);
        }
        // Other decorators may expect Symfony's own storage, so this one is the outermost.
        $services->set(SessionLoads::class)
            ->decorate('session.storage.factory', null, -1024, ContainerBuilder::IGNORE_ON_INVALID_REFERENCE)
            ->args([service('.inner'), service('request_stack')]);
    }

    public function build(ContainerBuilder $container): void
    {
        $container->addCompilerPass(new FirewallsPass());
        $container->addCompilerPass($this);
    }

    /** Checks the settings `user` and `user_limit`. */
    public function process(ContainerBuilder $container): void
    {
        $config = $container->getDefinition(Connections::class)->getArgument(0);
        if ($config['user'] === null && $config['logins'] && $config['url'] !== null) {
            self::checkIdentifiers($container);
        }
        foreach (array_filter(['user' => $config['user'], 'user_limit' => $config['user_limit']]) as $option => $id) {
            $isService = $container->has($id);
            $class = $isService ? $container->getReflectionClass($container->findDefinition($id)->getClass()) : null;
            if (!$isService || $class?->hasMethod('__invoke') === false) {
                throw new LogicException("Holdfast: holdfast.$option must name a service with __invoke(), not $id.");
            }
        }
    }

    /** Without `user`, each account must have one identifier, which no other account has. */
    private static function checkIdentifiers(ContainerBuilder $container): void
    {
        $forTenants = current(preg_grep('/Tenan(t|cy)/i', array_keys($container->getParameter('kernel.bundles'))));
        // Such bundles switch a connection without telling Doctrine, so nothing says which tenant has an account.
        if ($forTenants !== false) {
            throw new LogicException("Holdfast: $forTenants is installed, so two tenants' users with one identifier "
                . "could see and end each other's devices. Set holdfast.user to a service that returns the tenant with "
                . "the user's ID. If all tenants share their users, it can return getUserIdentifier().");
        }
        foreach ($container->getDefinitions() as $id => $provider) {
            if (!$provider instanceof ChildDefinition || $provider->getParent() !== 'security.user.provider.ldap') {
                continue;
            }
            // It takes the directory's spelling from `uid_key`, but fetches only `extra_fields` if it has any.
            $key = $provider->getArgument(SymfonyInternals::LDAP_UID_KEY);
            $fields = $provider->getArgument(SymfonyInternals::LDAP_EXTRA_FIELDS);
            if ($key === null || ($fields !== [] && !in_array($key, $fields, true))) {
                throw new LogicException("Holdfast: the LDAP provider $id keeps a name as it was typed, so ending the "
                    . "logins of ann would miss ANN. Set its uid_key, and add that attribute to any extra_fields.");
            }
        }
    }
}
