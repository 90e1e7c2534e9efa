<?php

declare(strict_types=1);

namespace Holdfast\Symfony;

use Doctrine\ORM\EntityManagerInterface;
use Doctrine\Persistence\ManagerRegistry;
use Symfony\Component\Security\Core\Exception\UserNotFoundException;
use Symfony\Component\Security\Core\User\InMemoryUser;
use Symfony\Component\Security\Core\User\UserInterface;
use Symfony\Contracts\Service\ServiceProviderInterface;

/** @internal Which firewalls have which users. A chain of providers counts as its members. */
final class UserProviders
{
    /**
     * @param ServiceProviderInterface $providers by their service IDs
     * @param array<string, list<string>> $byContext the IDs of each context's providers. Empty if it names none.
     * @param array<string, array{string, ?string, ?string}> $entities an `entity` provider's class, property, manager
     */
    public function __construct(
        private readonly ServiceProviderInterface $providers,
        private readonly array $byContext,
        private readonly array $entities,
        private readonly ?ManagerRegistry $doctrine,
    ) {
    }

    /** @return list<string> */
    public function contexts(): array
    {
        return array_map(strval(...), array_keys($this->byContext));
    }

    /** Is equal for contexts that have exactly the same users. */
    public function kindOf(string $context): string
    {
        $kinds = array_unique(array_map($this->sourceOf(...), $this->byContext[$context]));
        sort($kinds);

        return json_encode($kinds ?: $context);
    }

    /** Whether some users can log in to both contexts. */
    public function areAlike(string $context, string $other): bool
    {
        foreach ($this->byContext[$context] as $left) {
            foreach ($this->byContext[$other] as $right) {
                if ($left === $right || $this->loadsEntityOf($left, $right) || $this->loadsEntityOf($right, $left)) {
                    return true;
                }
            }
        }

        return $context === $other;
    }

    /**
     * @param ?EntityManagerInterface $manager stores the user, since two managers can have entities of one class
     * @return list<string> the contexts in which this user can log in
     */
    public function contextsOf(UserInterface $user, ?EntityManagerInterface $manager = null): array
    {
        $isStoredBy = fn (?string $name)
            => $this->doctrine->getManager($name)->getConnection() === $manager->getConnection();
        $loads = fn (string $id) => $this->providers->get($id)->supportsClass($user::class)
            && ($manager === null || !isset($this->entities[$id]) || $isStoredBy($this->entities[$id][2]));
        $hasUser = fn (string $context) => array_filter($this->candidatesOf($context), $loads) !== [];

        return array_values(array_filter($this->contexts(), $hasUser));
    }

    /** @return list<string> the properties by which the context's providers find an entity */
    public function propertiesOf(string $context): array
    {
        $propertyOf = fn (string $id) => $this->entities[$id][1] ?? null;

        return array_values(array_filter(array_map($propertyOf, $this->candidatesOf($context))));
    }

    public function load(string $context, string $identifier): ?UserInterface
    {
        foreach ($this->candidatesOf($context) as $id) {
            try {
                return $this->providers->get($id)->loadUserByIdentifier($identifier);
            } catch (UserNotFoundException) {
                continue;
            }
        }

        return null;
    }

    /** @return list<string> */
    private function candidatesOf(string $context): array
    {
        return $this->byContext[$context] ?: array_keys($this->providers->getProvidedServices());
    }

    /** Whether a provider has the users of an `entity` provider. One that claims every class says nothing by that. */
    private function loadsEntityOf(string $id, string $other): bool
    {
        $supports = $this->providers->get($id)->supportsClass(...);

        return isset($this->entities[$other]) && $supports($this->classOf($other)) && !$supports(InMemoryUser::class)
            && (!isset($this->entities[$id]) || $this->managerOf($id) === $this->managerOf($other));
    }

    /** Providers that find one entity by different properties have the same users. */
    private function sourceOf(string $id): string
    {
        return isset($this->entities[$id]) ? "{$this->managerOf($id)} {$this->classOf($id)}" : $id;
    }

    private function classOf(string $id): string
    {
        return ltrim($this->entities[$id][0], '\\');
    }

    private function managerOf(string $id): string
    {
        return $this->entities[$id][2] ?? $this->doctrine->getDefaultManagerName();
    }
}
