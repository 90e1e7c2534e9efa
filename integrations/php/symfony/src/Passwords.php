<?php

declare(strict_types=1);

namespace Holdfast\Symfony;

use Error;
use Symfony\Component\Security\Core\User\EquatableInterface;
use Symfony\Component\Security\Core\User\PasswordAuthenticatedUserInterface;
use Symfony\Component\Security\Core\User\UserInterface;

/** @internal */
final class Passwords
{
    /** Whether the password has changed in a way for which a firewall would refuse the session's user. */
    public static function differ(UserInterface $stored, UserInterface $current): bool
    {
        [$before, $after] = [self::hashOf($stored), self::hashOf($current)];

        // A user class may serialize only a checksum of the hash.
        return $before !== null && $after !== null && !in_array($before, [$after, hash('crc32c', $after)], true)
            && !($stored instanceof EquatableInterface && $stored->isEqualTo($current));
    }

    private static function hashOf(UserInterface $user): ?string
    {
        // A user that was serialized without its password can have an uninitialized property.
        try {
            return $user instanceof PasswordAuthenticatedUserInterface ? $user->getPassword() : null;
        } catch (Error) {
            return null;
        }
    }
}
