<?php

declare(strict_types=1);

namespace Holdfast\Laravel;

/**
 * @internal A login by `auth.basic`. A client without cookies logs in at each request, so such a login has no record,
 * and is valid only together with its credentials.
 */
final class BasicLogin
{
    public bool $isAttempted = false;

    /** @param string $field the package's field of the session */
    public function __construct(private readonly string $field)
    {
    }

    /** @param array<string, mixed> $credentials */
    public function noteAttempt(#[\SensitiveParameter] array $credentials): void
    {
        $this->isAttempted = request()->getPassword() !== null
            && request()->getPassword() === ($credentials['password'] ?? null)
            && in_array(request()->getUser(), $credentials, true);
    }

    public function store(): void
    {
        session()->put($this->field, ['basic' => self::hash()]);
    }

    /** Whether the session has such a login, and this request repeats its credentials. */
    public function isRepeated(): bool
    {
        $hash = session("$this->field.basic");

        return $hash !== null && hash_equals($hash, self::hash());
    }

    private static function hash(): string
    {
        return hash_hmac('sha256', (string) request()->getUserInfo(), (string) config('app.key'));
    }
}
