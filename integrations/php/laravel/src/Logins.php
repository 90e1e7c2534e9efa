<?php

declare(strict_types=1);

namespace Holdfast\Laravel;

use Closure;
use Illuminate\Support\Facades\Facade;

/**
 * The devices of the current guard's user. `guard()` selects another guard.
 *
 * @method static GuardLogins guard(?string $name = null)
 * @method static list<\Holdfast\Logins\Device> devices()
 * @method static list<\Holdfast\Logins\Device> devicesOf(mixed $user)
 * @method static bool end(string|\Stringable $id)
 * @method static int endOthers()
 * @method static int endAll(mixed $user, string $reason = 'application')
 * @method static bool isConfirmed()
 * @method static void confirm()
 * @method static void markAsMachine()
 * @method static void markAsAuthenticated(mixed $user)
 * @method static void start()
 */
final class Logins extends Facade
{
    protected static $cached = false;

    /** @param Closure(mixed): (int|string) $function returns a user's lasting ID, such as `acme:42` */
    public static function userUsing(Closure $function): void
    {
        app(Settings::class)->user = $function;
    }

    /** @param Closure(mixed): ?int $function returns how many devices a user may have, or null for no limit */
    public static function limitUsing(Closure $function): void
    {
        app(Settings::class)->limit = $function;
    }

    protected static function getFacadeAccessor(): string
    {
        return Guards::class;
    }
}
