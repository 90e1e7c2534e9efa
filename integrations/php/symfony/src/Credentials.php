<?php

declare(strict_types=1);

namespace Holdfast\Symfony;

use Error;
use Holdfast\Logins\LoginsException;
use Symfony\Component\Security\Core\User\PasswordAuthenticatedUserInterface;
use Symfony\Component\Security\Core\User\UserInterface;

/** @internal An account's ID and password hash at one moment. If either changes, its logins end. */
final class Credentials
{
    /** @param ?string $id is null for an account that has none, such as a guest's, and that therefore has no logins */
    private function __construct(public readonly ?string $id, private readonly ?string $hash)
    {
    }

    public static function of(UserInterface $user, UserIds $ids): self
    {
        // A getter whose property is null or uninitialized can throw.
        try {
            $id = $ids->ofUser($user);
        } catch (Error | LoginsException) {
            $id = null;
        }
        try {
            return new self($id, $user instanceof PasswordAuthenticatedUserInterface ? $user->getPassword() : null);
        } catch (Error) {
            return new self($id, null);
        }
    }

    public function withId(string $id): self
    {
        return new self($id, $this->hash);
    }

    public function hasPasswordOf(self $other): bool
    {
        return $this->hash === $other->hash;
    }

    public function equals(self $other): bool
    {
        return $this->id === $other->id && $this->hasPasswordOf($other);
    }
}
