<?php

declare(strict_types=1);

namespace Holdfast\Laravel;

use Illuminate\Auth\SessionGuard;
use Illuminate\Contracts\Auth\Authenticatable;

/** @internal Notices a new password of the guard's user that Eloquent has not announced, as with another provider. */
final class PasswordWatch
{
    /** @var ?array{string, mixed} the user, and the password's hash when the guard first loaded it */
    private ?array $first = null;

    public function __construct(private readonly SessionGuard $guard)
    {
    }

    /** Only the first call after a reset counts. */
    public function watch(Authenticatable $user): void
    {
        $this->first ??= self::of($user);
    }

    public function reset(): void
    {
        $this->first = null;
    }

    /** @param ?string $id the user in the guard's session */
    public function hasChanged(?string $id): bool
    {
        $user = $this->guard->getUser();
        if ($user === null || $this->first === null) {
            return false;
        }
        $now = self::of($user);
        if ($now[0] !== $id || $now[0] !== $this->first[0] || $now === $this->first) {
            return false;
        }
        // The request may have hidden the password, or failed to save the new one.
        $stored = $this->guard->getProvider()->retrieveById($user->getAuthIdentifier());

        return $stored === null || self::of($stored) !== $this->first;
    }

    /** False if the account has no password, for which a strict model or a GenericUser throws. */
    public static function hashOf(Authenticatable $user): mixed
    {
        return rescue($user->getAuthPassword(...), false, report: false);
    }

    /** @return array{string, mixed} */
    private static function of(Authenticatable $user): array
    {
        return [(string) $user->getAuthIdentifier(), self::hashOf($user)];
    }
}
