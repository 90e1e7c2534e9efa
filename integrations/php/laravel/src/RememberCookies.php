<?php

declare(strict_types=1);

namespace Holdfast\Laravel;

use Illuminate\Auth\Recaller;
use Illuminate\Support\Facades\Cookie;

/** @internal A guard's "remember me" cookie, and the package's cookie that keeps the secret beside it. */
final class RememberCookies
{
    /** The longest time for which browsers keep a cookie, which is also Laravel's default. */
    public const MINUTES_MAX = 576_000;

    public function __construct(private readonly string $ofGuard, public readonly string $ofPackage)
    {
    }

    /** The user's ID in the request's cookie, which the guard has yet to verify. */
    public function claimedId(): ?string
    {
        $recaller = new Recaller(self::received($this->ofGuard) ?? '');

        return $recaller->valid() ? $recaller->id() : null;
    }

    public function secret(): ?string
    {
        return self::received($this->ofPackage);
    }

    /** Whether the browser has the guard's cookie after this response. */
    public function isKept(): bool
    {
        return (bool) (Cookie::hasQueued($this->ofGuard) ? $this->queuedValue() : self::received($this->ofGuard));
    }

    /** The lifetime of the cookie that this response sets, or else the longest possible one. */
    public function minutes(): int
    {
        return (int) ceil((Cookie::queued($this->ofGuard)?->getMaxAge() ?? 0) / 60) ?: self::MINUTES_MAX;
    }

    public function keepSecret(#[\SensitiveParameter] string $secret, bool $isNew): void
    {
        if ($this->queuedValue() || ($isNew && self::received($this->ofGuard) !== null)) {
            Cookie::queue($this->ofPackage, $secret, $this->minutes());
        }
    }

    /** Takes back a new cookie of the guard. The browser keeps any earlier one. */
    public function withdraw(): void
    {
        if ($this->queuedValue()) {
            Cookie::unqueue($this->ofGuard);
        }
    }

    /** Hides the guard's cookie from the rest of this request, and leaves it in the browser. */
    public function ignore(): void
    {
        request()->cookies->remove($this->ofGuard);
        Cookie::unqueue($this->ofGuard);
    }

    public function forgetSecret(): void
    {
        self::forget($this->ofPackage);
    }

    public function forgetBoth(): void
    {
        self::forget($this->ofGuard);
        self::forget($this->ofPackage);
    }

    private static function forget(string $name): void
    {
        Cookie::unqueue($name);
        if (request()->cookies->has($name)) {
            request()->cookies->remove($name);
            Cookie::expire($name);
        }
    }

    private function queuedValue(): ?string
    {
        return Cookie::queued($this->ofGuard)?->getValue();
    }

    private static function received(string $name): ?string
    {
        $value = request()->cookies->all()[$name] ?? null;

        return is_string($value) ? $value : null;
    }
}
