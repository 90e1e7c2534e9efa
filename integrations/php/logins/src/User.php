<?php

declare(strict_types=1);

namespace Holdfast\Logins;

/** Whose records these are. Two tenants can each have a user with the same ID. */
final class User
{
    /** @param string $place where the account is stored, as `placeOf` returns it. The default place is empty. */
    public function __construct(public readonly string $id, public readonly string $place = '')
    {
    }

    /** A plain ID names a user in the default place. */
    public static function from(self|string $user): self
    {
        return $user instanceof self ? $user : new self($user);
    }

    /** Joins parts, such as a database and a schema, into a text for keys. Different parts never give the same text. */
    public static function placeOf(string ...$parts): string
    {
        return implode('/', array_map(fn (string $part) => str_replace('~', '%7E', rawurlencode($part)), $parts));
    }

    public function is(?self $other): bool
    {
        return $this->id === $other?->id && $this->place === $other->place;
    }

    /**
     * @param list<Login> $logins
     * @return ?int the index of this user's first login
     */
    public function indexIn(array $logins): ?int
    {
        return array_key_first(array_filter($logins, fn (Login $login) => $this->is($login->owner())));
    }

    /** Stands for all of this user's logins from before the package. */
    public function earlierLogin(): Login
    {
        return new Login($this->id, place: $this->place);
    }
}
