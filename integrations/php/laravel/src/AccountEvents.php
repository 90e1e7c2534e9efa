<?php

declare(strict_types=1);

namespace Holdfast\Laravel;

use Holdfast\Logins\Reason;
use Illuminate\Auth\Events\PasswordReset;
use Illuminate\Auth\Events\Registered;
use Illuminate\Contracts\Auth\Authenticatable;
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
        foreach (app(Guards::class)->of($event->user) as $guard) {
            $guard->endAll($event->user, Reason::PASSWORD_CHANGE);
        }
    }

    /**
     * Notices that the request's user has a new password, also with an API token, or through another instance of the
     * model. Another user's new hash says nothing, because a login can rehash the password.
     *
     * @param array{Model} $payload
     */
    public function updated(string $event, array $payload): void
    {
        [$user] = $payload;
        if (!$user instanceof Authenticatable || !self::isOfRequest($user) || !self::hasNewPassword($user)) {
            return;
        }
        $guards = app(Guards::class)->of($user);
        if (array_filter($guards, fn (GuardLogins $guard) => $guard->isAttempting($user)) !== []) {
            return;
        }
        foreach ($guards as $guard) {
            $guard->passwordWasSaved($user);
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
            rescue(fn () => app(Guards::class)->accountWasDeleted($payload[0]));
        }
    }

    private static function isOfRequest(Model $user): bool
    {
        $names = [auth()->getDefaultDriver(), ...(config('auth.guards.sanctum') === null ? [] : ['sanctum'])];
        $isSame = fn (?object $other) => $other instanceof Model && $user->is($other);
        $hasUser = fn (string $name) => auth($name)->hasUser() && $isSame(auth($name)->user());

        return auth()->hasResolvedGuards()
            && (array_filter(app(Guards::class)->loggedOutUsers(), $isSame) || array_filter($names, $hasUser));
    }

    private static function hasNewPassword(Model&Authenticatable $user): bool
    {
        $before = (clone $user)->setRawAttributes($user->getRawOriginal());

        // An account without a password throws in a strict model.
        return rescue(fn () => $user->getAuthPassword() !== $before->getAuthPassword(), false, report: false);
    }
}
