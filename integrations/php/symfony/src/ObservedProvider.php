<?php

declare(strict_types=1);

namespace Holdfast\Symfony;

use Symfony\Component\Security\Core\User\UserInterface;
use Symfony\Component\Security\Core\User\UserProviderInterface;

/** @internal Shows the bundle each user whom a firewall reloads for its session. Symfony has no event for that. */
final class ObservedProvider implements UserProviderInterface
{
    public function __construct(private readonly UserProviderInterface $provider, private readonly Logins $logins)
    {
    }

    public function refreshUser(UserInterface $user): UserInterface
    {
        $refreshed = $this->provider->refreshUser($user);
        $this->logins->ifProtected()?->refreshed($user, $refreshed);

        return $refreshed;
    }

    public function supportsClass(string $class): bool
    {
        return $this->provider->supportsClass($class);
    }

    public function loadUserByIdentifier(string $identifier): UserInterface
    {
        return $this->provider->loadUserByIdentifier($identifier);
    }
}
