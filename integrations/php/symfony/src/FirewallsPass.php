<?php

declare(strict_types=1);

namespace Holdfast\Symfony;

use Symfony\Component\DependencyInjection\Argument\IteratorArgument;
use Symfony\Component\DependencyInjection\ChildDefinition;
use Symfony\Component\DependencyInjection\Compiler\CompilerPassInterface;
use Symfony\Component\DependencyInjection\Compiler\ServiceLocatorTagPass;
use Symfony\Component\DependencyInjection\ContainerBuilder;
use Symfony\Component\DependencyInjection\Definition;
use Symfony\Component\DependencyInjection\Exception\LogicException;
use Symfony\Component\DependencyInjection\Reference;

/** @internal Hands the firewalls and their user providers to the bundle's services. */
final class FirewallsPass implements CompilerPassInterface
{
    public function process(ContainerBuilder $container): void
    {
        $names = $container->hasParameter('security.firewalls') ? $container->getParameter('security.firewalls') : [];
        $providers = $names === [] ? [] : SymfonyInternals::providersOfFirewalls($container);
        $ids = array_map(strval(...), $providers);
        [$firewalls, $byContext] = [[], []];
        foreach ($names as $name) {
            $id = "security.firewall.map.config.$name";
            $setting = fn (int $position) => $container->getDefinition($id)->getArguments()["index_$position"] ?? null;
            if ($setting(SymfonyInternals::SECURITY_ENABLED) === false || $setting(SymfonyInternals::STATELESS)) {
                continue;
            }
            $firewalls[$name] = new Reference($id);
            $named = [$setting(SymfonyInternals::PROVIDER), ...self::usedByAuthenticators($container, (string) $name)];
            $context = $setting(SymfonyInternals::CONTEXT) ?? $name;
            $members = self::membersOf($container, array_intersect($named, $ids));
            $byContext[$context] = [...$byContext[$context] ?? [], ...$members];
        }
        $container->getDefinition(Logins::class)
            ->replaceArgument(1, ServiceLocatorTagPass::register($container, $firewalls));
        self::describeProviders($container, self::membersOf($container, $ids), $byContext);
        if (!$container->hasDefinition(LoginsSubscriber::class)) {
            return;
        }
        if ($firewalls === []) {
            throw new LogicException('Holdfast: no firewall keeps logins in the session, so none is protected. '
                . 'Configure one in security.yaml, or set holdfast.logins to false.');
        }
        $observe = fn (Reference $one) => new Definition(ObservedProvider::class, [$one, new Reference(Logins::class)]);
        $container->getDefinition(SymfonyInternals::CONTEXT_LISTENER)
            ->replaceArgument(SymfonyInternals::USER_PROVIDERS, new IteratorArgument(array_map($observe, $providers)));
    }

    /**
     * @param list<string> $ids
     * @param array<string, list<string>> $byContext
     */
    private static function describeProviders(ContainerBuilder $container, array $ids, array $byContext): void
    {
        [$references, $entities] = [[], []];
        foreach ($ids as $id) {
            $references[$id] = new Reference($id);
            if (self::parentOf($container, $id) === 'doctrine.orm.security.user.provider') {
                $entities[$id] = $container->getDefinition($id)->getArguments();
            }
        }
        $container->getDefinition(UserProviders::class)
            ->replaceArgument(0, ServiceLocatorTagPass::register($container, $references))
            ->replaceArgument(1, $byContext)
            ->replaceArgument(2, $entities);
    }

    /** @return list<string> the services that the firewall's authenticators get, since each can name a provider */
    private static function usedByAuthenticators(ContainerBuilder $container, string $firewall): array
    {
        $pattern = '/^security\.authenticator\.\w+\.' . preg_quote($firewall, '/') . '$/';
        $used = [];
        foreach (preg_grep($pattern, array_keys($container->getDefinitions())) as $id) {
            foreach ($container->getDefinition($id)->getArguments() as $argument) {
                $used[] = $argument instanceof Reference ? (string) $argument : '';
            }
        }

        return $used;
    }

    /**
     * @param array<string> $ids
     * @return list<string> the IDs without aliases, and with each chain's members in its place
     */
    private static function membersOf(ContainerBuilder $container, array $ids): array
    {
        $members = [];
        foreach ($ids as $id) {
            array_push($members, ...match (true) {
                $container->hasAlias($id) => self::membersOf($container, [(string) $container->getAlias($id)]),
                self::parentOf($container, $id) === 'security.user.provider.chain' => self::membersOf(
                    $container,
                    array_map(strval(...), $container->getDefinition($id)->getArgument(0)->getValues()),
                ),
                default => [$id],
            });
        }

        return array_values(array_unique($members));
    }

    private static function parentOf(ContainerBuilder $container, string $id): ?string
    {
        $definition = $container->hasDefinition($id) ? $container->getDefinition($id) : null;

        return $definition instanceof ChildDefinition ? $definition->getParent() : null;
    }
}
