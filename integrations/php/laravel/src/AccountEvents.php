<?php

declare(strict_types=1);

namespace Holdfast\Laravel;

use Holdfast\Logins\Reason;
use Illuminate\Auth\EloquentUserProvider;
use Illuminate\Auth\Events\PasswordReset;
use Illuminate\Auth\Events\Registered;
use Illuminate\Contracts\Auth\Authenticatable;
use Illuminate\Contracts\Auth\UserProvider;
use Illuminate\Database\Eloquent\Model;

/** @internal Follows the events that concern an account, and name no guard. */
final class AccountEvents
{
    /** @return array<string, string> */
    public function subscribe(): array
    {
        return [
            Registered::class => 'authenticated',
            'Laravel\Fortify\Events\ValidTwoFactorAuthenticationCodeProvided' => 'authenticated',
            PasswordReset::class => 'passwordReset',
            'eloquent.updated: *' => 'updated',
            'eloquent.deleted: *' => 'deleted',
        ];
    }

    public function authenticated(object $event): void
    {
        $guards = app(Guards::class);
        if (!$guards->isServing() || !$event->user instanceof Authenticatable) {
            return;
        }
        foreach ($guards->of($event->user) as $guard) {
            $guard->markAsAuthenticated($event->user);
        }
    }

    public function passwordReset(PasswordReset $event): void
    {
        foreach (app(Guards::class)->kindsOf($event->user) as $guard) {
            $guard->endAll($event->user, Reason::PASSWORD_CHANGE);
        }
    }

    /**
     * Notices a new password, whoever saves it. In a transaction, it counts from the commit.
     *
     * @param array{Model} $payload
     */
    public function updated(string $event, array $payload): void
    {
        [$account] = $payload;
        if (!$account instanceof Authenticatable) {
            return;
        }
        $before = (clone $account)->setRawAttributes($account->getRawOriginal());
        if (PasswordWatch::hashOf($account) === PasswordWatch::hashOf($before)) {
            return;
        }
        foreach (app(Guards::class)->kindsOf($account) as $guard) {
            if (self::isRehash($guard->users->provider(), $before, $account)) {
                continue;
            }
            $user = $guard->users->identify($account);
            $end = fn () => $guard->passwordWasSaved($user, (string) $account->getAuthIdentifier());
            $account->getConnection()->transactionLevel() > 0 ? $account->getConnection()->afterCommit($end) : $end();
        }
    }

    /**
     * Laravel itself refuses a deleted account, so a failure is reported, and does not fail the deletion.
     *
     * @param array{Model} $payload
     */
    public function deleted(string $event, array $payload): void
    {
        if ($payload[0] instanceof Authenticatable) {
            $end = fn (GuardLogins $guard) => $guard->accountWasDeleted($payload[0]);
            rescue(fn () => array_map($end, app(Guards::class)->kindsOf($payload[0])));
        }
    }

    /**
     * Whether the earlier hash was outdated, and both hashes are of a password that has just been presented. Fortify
     * rehashes the request's password without any event.
     */
    private static function isRehash(UserProvider $provider, Authenticatable $before, Authenticatable $after): bool
    {
        $hasher = $provider instanceof EloquentUserProvider ? $provider->getHasher() : app('hash');
        $fitsBoth = fn (mixed $password) => is_string($password)
            && $provider->validateCredentials($before, ['password' => $password])
            && $provider->validateCredentials($after, ['password' => $password]);
        $isSame = fn () => $hasher->needsRehash((string) $before->getAuthPassword())
            && ($fitsBoth(app(Guards::class)->attemptedPassword()) || $fitsBoth(request()->input('password')));

        // A hasher throws for a hash of another algorithm.
        return rescue($isSame, false, report: false);
    }
}
