<?php

declare(strict_types=1);

namespace Holdfast\Symfony;

use Holdfast\Logins\LoginsException;
use Symfony\Component\HttpFoundation\RequestStack;
use Symfony\Component\HttpFoundation\Session\Storage\Handler\AbstractSessionHandler;

/** Stores sessions as Symfony's Redis handler does, but fails the request where that one would ignore an error. */
final class SessionHandler extends AbstractSessionHandler
{
    public function __construct(
        private readonly Connections $connections,
        private readonly RequestStack $requests,
        private readonly string $prefix,
        private readonly ?int $ttl,
    ) {
    }

    public function updateTimestamp(#[\SensitiveParameter] string $sessionId, string $data): bool
    {
        $this->send('EXPIRE', $sessionId, $this->ttl());

        return true;
    }

    public function close(): bool
    {
        return true;
    }

    public function gc(int $maxlifetime): int
    {
        return 0;
    }

    protected function doRead(#[\SensitiveParameter] string $sessionId): string
    {
        return $this->send('GET', $sessionId) ?? '';
    }

    protected function doWrite(#[\SensitiveParameter] string $sessionId, string $data): bool
    {
        return $this->send('SETEX', $sessionId, $this->ttl(), $data) !== null;
    }

    protected function doDestroy(#[\SensitiveParameter] string $sessionId): bool
    {
        return $this->send('DEL', $sessionId) !== null;
    }

    private function ttl(): string
    {
        return (string) ($this->ttl ?? ini_get('session.gc_maxlifetime'));
    }

    private function send(string $command, #[\SensitiveParameter] string $sessionId, string ...$rest): mixed
    {
        try {
            return $this->connections->sessions()->send([$command, $this->prefix . $sessionId, ...$rest])[0];
        } catch (LoginsException $error) {
            // A firewall that could not read its token would remove it, if the outage ends before the response.
            // A login continues if only the lookup of its new ID fails, so its token must still be saved.
            $request = $this->requests->getMainRequest();
            if ($request?->cookies->get(session_name()) === $sessionId) {
                $request->attributes->remove(ContextSession::FIREWALL_RUN);
            }
            // PHP sends a new session ID with the error page, which would log the user out.
            header_register_callback(static function (): void {
                if (http_response_code() >= 500) {
                    header_remove('Set-Cookie');
                }
            });
            throw $error;
        }
    }
}
