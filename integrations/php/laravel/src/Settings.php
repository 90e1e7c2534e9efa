<?php

declare(strict_types=1);

namespace Holdfast\Laravel;

use Closure;
use Holdfast\Logins\Connection;
use Holdfast\Logins\LoginsException;
use Holdfast\Logins\Records;
use Holdfast\Logins\RedisConnection;
use Holdfast\Logins\StandIn;
use Illuminate\Redis\RedisManager;
use Predis\Client;

/** @internal The application's settings and its connection, which outlive a request under Octane. */
final class Settings
{
    /** Functions cannot be in config/holdfast.php, because `config:cache` could not store them. */
    public ?Closure $user = null;
    public ?Closure $limit = null;
    /** @var array<string, Connection> by their URLs or names */
    private array $connections = [];

    public function recordsOf(string $guard): Records
    {
        $prefix = (string) config('holdfast.prefix');
        if ($prefix === '' && !$this->isTest()) {
            throw new LoginsException('set HOLDFAST_PREFIX to a prefix that only this application uses, as in shop:');
        }

        return new Records(
            $this->connection(),
            $prefix,
            $this->limit ?? config('holdfast.limit'),
            config('holdfast.lifetime'),
            $this->user,
            (bool) config('holdfast.addresses', true),
            $guard === 'web' ? '' : "$guard:",
        );
    }

    public function isTest(): bool
    {
        return app()->runningUnitTests() && app()->runningInConsole();
    }

    private function connection(): Connection
    {
        $url = (string) config($this->isTest() ? 'holdfast.test_url' : 'holdfast.url');
        // With the driver "database", this setting names an SQL connection.
        $ofSessions = config('session.driver') === 'database' ? null : config('session.connection');
        $name = config('holdfast.connection') ?? $ofSessions;

        return $this->connections[$url ?: (string) $name] ??= match ($url) {
            StandIn::URL => new StandIn(app()->isProduction(), $this->isTest() ? null : app('log')),
            '' => new RedisConnection(
                fn () => app('redis')->connection($name)->client(),
                fn () => app('redis')->purge($name),
                isShared: true,
            ),
            default => self::connectionTo($url),
        };
    }

    private static function connectionTo(#[\SensitiveParameter] string $url): Connection
    {
        RedisConnection::checkUrl($url);
        $timeouts = array_fill_keys(['timeout', 'read_timeout', 'read_write_timeout'], RedisConnection::TIMEOUT);
        $servers = ['default' => ['url' => $url, 'port' => 6379, ...$timeouts]];

        return new RedisConnection(fn () => (new RedisManager(app(), self::library(), $servers))->resolve()->client());
    }

    /** A new project names phpredis in its settings, even if it has only Predis. */
    private static function library(): string
    {
        $installed = array_filter(['phpredis' => extension_loaded('redis'), 'predis' => class_exists(Client::class)]);
        $configured = (string) config('database.redis.client');

        return isset($installed[$configured]) ? $configured : key($installed) ?? throw new LoginsException(
            'no Redis client is installed. Install the extension phpredis, or run `composer require predis/predis`.',
        );
    }
}
