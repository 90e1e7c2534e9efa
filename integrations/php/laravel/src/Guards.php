<?php

declare(strict_types=1);

namespace Holdfast\Laravel;

use Closure;
use Holdfast\Logins\Connection;
use Holdfast\Logins\LoginsException;
use Holdfast\Logins\Records;
use Holdfast\Logins\RedisConnection;
use Holdfast\Logins\StandIn;
use Illuminate\Auth\Events\Authenticated;
use Illuminate\Auth\Events\Login;
use Illuminate\Auth\SessionGuard;
use Illuminate\Http\Request;
use Illuminate\Redis\RedisManager;

/** The logins of all protected guards. */
final class Guards
{
    private ?Connection $connection = null;
    /** @var array<string, GuardLogins> */
    private array $guards = [];
    /** The request whose session is open. */
    private ?Request $request = null;
    private bool $hasServed = false;

    /** @param list<mixed> $arguments */
    public function __call(string $method, array $arguments): mixed
    {
        return $this->guard()->$method(...$arguments);
    }

    /** Without a name, it is the default guard, or the first protected one if the default is Sanctum's, for example. */
    public function guard(?string $name = null): GuardLogins
    {
        $name ??= in_array(auth()->getDefaultDriver(), $this->names()) ? auth()->getDefaultDriver() : $this->names()[0];

        return $this->guards[$name] ??= new GuardLogins($this->records($name), $name, $this->names());
    }

    /** @return non-empty-list<string> */
    public function names(): array
    {
        $hasSession = fn (array $guard) => ($guard['driver'] ?? null) === 'session';

        return array_values(config('holdfast.guards') ?? array_keys(array_filter(config('auth.guards'), $hasSession)))
            ?: throw new LoginsException('no guard has the driver "session", so no login is protected. '
                . 'List your guards in holdfast.guards, or set HOLDFAST_LOGINS=false.');
    }

    public function records(string $guard): Records
    {
        if (!in_array($guard, $this->names(), true) || !auth($guard) instanceof SessionGuard) {
            throw new LoginsException("the guard \"$guard\" must be a SessionGuard, and be among holdfast.guards.");
        }
        $prefix = (string) config('holdfast.prefix');
        if ($prefix === '' && !$this->isTest()) {
            throw new LoginsException('set HOLDFAST_PREFIX to a prefix that only this application uses, as in shop:');
        }

        return new Records(
            $this->connection ??= $this->connect(),
            $guard === 'web' ? $prefix : "$prefix$guard:",
            config('holdfast.limit'),
            config('holdfast.lifetime'),
        );
    }

    /** Serves a request whose session has been loaded. If this throws, Laravel does not save the session. */
    public function around(Request $request, Closure $next): mixed
    {
        // An application can dispatch a request within another, which loads the session again.
        $outer = $this->request;
        [$this->request, $this->guards, $this->hasServed] = [$request, $outer === null ? [] : $this->guards, true];
        try {
            try {
                $guards = array_map($this->guard(...), $this->names());
                array_map(fn (GuardLogins $guard) => $guard->open(), $guards);
            } catch (LoginsException $error) {
                // The error page must not find the user of a guard that has not been checked yet.
                $request->session()->flush();
                $request->cookies->replace();
                throw $error;
            }
            $response = $next($request);
            array_map(fn (GuardLogins $guard) => $guard->settle(), $guards);

            return $response;
        } finally {
            $this->request = $outer;
        }
    }

    /** @param object $event one of Laravel's events of authentication */
    public function handle(object $event): void
    {
        $isProtected = in_array($event->guard, $this->names(), true);
        if ($this->request !== null && $isProtected) {
            $this->guard($event->guard)->handle($event);
        } elseif ($isProtected && $this->isRecalledWithoutSession($event)) {
            unset($this->guards[$event->guard]);
            $this->guard($event->guard)->handle($event);
        } elseif ($event instanceof Login || $event instanceof Authenticated) {
            $this->reportUnseen($event->guard, $isProtected);
        }
    }

    public function passwordWasReset(object $user): void
    {
        foreach ($this->names() as $name) {
            // Another guard may have a different user with the same ID.
            $found = auth($name)->getProvider()->retrieveById($user->getAuthIdentifier());
            if ($found !== null && $found::class === $user::class) {
                $this->guard($name)->endAll($user->getAuthIdentifier());
            }
        }
    }

    /** A guard accepts its "remember me" cookie wherever cookies are decrypted, even on a route without a session. */
    private function isRecalledWithoutSession(object $event): bool
    {
        return $event instanceof Login && !request()->hasSession()
            && auth($event->guard)->viaRemember() && auth($event->guard)->getUser() === $event->user;
    }

    /** Fails a request whose session has a login that the package has not checked. */
    private function reportUnseen(string $name, bool $isProtected): void
    {
        $guard = config("auth.guards.$name") === null ? null : auth($name);
        if (!$guard instanceof SessionGuard || !request()->hasSession() || !session()->has($guard->getName())) {
            return;
        }
        $problem = match (true) {
            $isProtected && !$this->hasServed =>
                'another middleware has loaded the session. Let it extend ' . StartSession::class . '.',
            !$isProtected && config('holdfast.guards') === null =>
                "the guard \"$name\" has a driver of its own. List the guards to protect in holdfast.guards.",
            default => null,
        };
        if ($problem !== null) {
            $guard->forgetUser();
            session()->forget($guard->getName());
            request()->cookies->remove($guard->getRecallerName());
            throw new LoginsException($problem);
        }
    }

    private function connect(): Connection
    {
        $url = (string) config($this->isTest() ? 'holdfast.test_url' : 'holdfast.url');
        if ($url === StandIn::URL) {
            return new StandIn(app()->isProduction(), $this->isTest() ? null : app('log'));
        }
        if ($url === '') {
            // With the driver "database", this setting names an SQL connection.
            $ofSessions = config('session.driver') === 'database' ? null : config('session.connection');
            $name = config('holdfast.connection') ?? $ofSessions;

            return new RedisConnection(fn () => app('redis')->connection($name)->client());
        }
        RedisConnection::checkUrl($url);
        $timeouts = array_fill_keys(['timeout', 'read_timeout', 'read_write_timeout'], RedisConnection::TIMEOUT);
        $server = ['url' => $url, 'port' => 6379, ...$timeouts];
        $redis = new RedisManager(app(), config('database.redis.client', 'phpredis'), ['default' => $server]);

        return new RedisConnection(fn () => $redis->resolve()->client());
    }

    private function isTest(): bool
    {
        return app()->runningUnitTests() && app()->runningInConsole();
    }
}
