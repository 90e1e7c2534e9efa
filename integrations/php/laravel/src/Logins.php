<?php

declare(strict_types=1);

namespace Holdfast\Laravel;

use Illuminate\Support\Facades\Facade;

/**
 * The devices of the current guard's user. `guard()` selects another guard.
 *
 * @method static GuardLogins guard(?string $name = null)
 * @method static list<\Holdfast\Logins\Device> devices()
 * @method static list<\Holdfast\Logins\Device> devicesOf(mixed $user)
 * @method static bool end(string|\Stringable $id)
 * @method static int endOthers()
 * @method static int endAll(mixed $user)
 * @method static bool isConfirmed()
 * @method static void confirm()
 * @method static void markAsMachine()
 * @method static void start()
 */
final class Logins extends Facade
{
    protected static $cached = false;

    protected static function getFacadeAccessor(): string
    {
        return Guards::class;
    }
}
