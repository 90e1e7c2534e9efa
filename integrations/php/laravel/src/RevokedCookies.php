<?php

declare(strict_types=1);

namespace Holdfast\Laravel;

use Closure;
use Illuminate\Contracts\Auth\Authenticatable;

/**
 * @internal The part of `GuardLogins` that follows `Auth::logout()`, which replaces the token of all the user's
 * "remember me" cookies, in every guard. Those devices then last only as long as their sessions.
 */
trait RevokedCookies
{
    /** The token with which the guard has loaded its user. */
    private mixed $rememberToken = null;
    /** @var list<Closure(): void> */
    private array $afterLogouts = [];

    private function loggedOutRemembered(?Authenticatable $account): void
    {
        $this->loggedOut();
        $token = $this->rememberToken;
        $user = $account !== null && $token ? rescue(fn () => $this->identify($account)) : null;
        if ($user === null) {
            return;
        }
        $ttl = max($this->sessionSeconds(), $this->coveredTtl);
        $this->afterLogouts[] = function () use ($account, $user, $token, $ttl): void {
            // Some applications keep or restore the token, so that the other devices stay remembered.
            $stored = $this->users->provider()->retrieveById($account->getAuthIdentifier());
            foreach (self::rememberTokenOf($stored) === $token ? [] : $this->alike() as $guard) {
                $minutes = config("auth.guards.$guard->name.remember") ?? RememberCookies::MINUTES_MAX;
                $guard->records->shorten($user, $guard->chain[0] ?? null, (int) $minutes * 60, $ttl, now()->timestamp);
            }
        };
    }

    /** The logout itself has succeeded, so a failure is only reported. */
    private function followLogouts(): void
    {
        array_map(rescue(...), array_splice($this->afterLogouts, 0));
    }

    /** A strict model without the column throws. */
    private static function rememberTokenOf(?Authenticatable $account): mixed
    {
        return rescue(fn () => $account?->getRememberToken(), report: false);
    }
}
