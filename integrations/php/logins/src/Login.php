<?php

declare(strict_types=1);

namespace Holdfast\Logins;

use Stringable;

/** What a session must keep to find its record. A login from before the package has no secret. */
final class Login
{
    public function __construct(
        public readonly string $user,
        #[\SensitiveParameter] public readonly ?string $secret = null,
        public readonly bool $isImpersonation = false,
        public readonly string $place = '',
    ) {
    }

    /** @throws LoginsException unless the ID is an integer or text, which a UUID object also counts as */
    public static function userOf(mixed $id): string
    {
        if ((is_int($id) || is_string($id) || $id instanceof Stringable) && (string) $id !== '') {
            return (string) $id;
        }
        $found = $id === '' ? 'empty' : get_debug_type($id);
        throw new LoginsException("a user's ID must be text or an integer, but is $found.");
    }

    public function owner(): User
    {
        return new User($this->user, $this->place);
    }

    public function id(): string
    {
        $letter = $this->secret === null ? 't' : ($this->isImpersonation ? 'i' : 'd');

        return $letter . substr(hash('sha256', $this->secret ?? $this->user), 0, 31);
    }

    /** @return list<mixed> the constructor's arguments, which a session can keep as JSON */
    public function fields(): array
    {
        return [$this->user, $this->secret, $this->isImpersonation, ...($this->place === '' ? [] : [$this->place])];
    }

    public function withNewSecret(): self
    {
        return new self($this->user, bin2hex(random_bytes(24)), $this->isImpersonation, $this->place);
    }
}
