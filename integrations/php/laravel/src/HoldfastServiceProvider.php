<?php

declare(strict_types=1);

namespace Holdfast\Laravel;

use Illuminate\Auth\Events;
use Illuminate\Contracts\Events\Dispatcher;
use Illuminate\Redis\Events\CommandExecuted;
use Illuminate\Redis\RedisManager;
use Illuminate\Session\Middleware\StartSession as LaravelStartSession;
use Illuminate\Session\SessionManager;
use Illuminate\Support\ServiceProvider;
use RedisCluster;
use RedisException;

final class HoldfastServiceProvider extends ServiceProvider
{
    private const CONFIG = __DIR__ . '/../config/holdfast.php';

    public function register(): void
    {
        $this->mergeConfigFrom(self::CONFIG, 'holdfast');
        $this->app->singleton(Settings::class);
        // A library for tenants changes the databases' settings as early as its own boot.
        $this->app->instance(Databases::class, new Databases());
        $this->app->scoped(Guards::class);
        // Another package may create the session driver before this one boots.
        if (config('holdfast.strict_redis')) {
            $this->reportRedisErrors();
        }
    }

    public function boot(Dispatcher $events): void
    {
        $this->publishes([self::CONFIG => config_path('holdfast.php')], 'holdfast');
        $this->commands(TransitionCommand::class);
        if (!config('holdfast.logins')) {
            return;
        }
        $this->app->extend(LaravelStartSession::class, fn (LaravelStartSession $middleware) =>
            $middleware::class === LaravelStartSession::class
                ? new StartSession(app('session'), fn () => app('cache'))
                : $middleware);
        // The result false keeps a refused user from the application's own listeners.
        $events->listen([
            Events\Attempting::class,
            Events\Validated::class,
            Events\Login::class,
            Events\Authenticated::class,
            Events\Logout::class,
            Events\CurrentDeviceLogout::class,
            Events\OtherDeviceLogout::class,
        ], fn (object $event) => app(Guards::class)->handle($event) ? null : false);
        $events->subscribe(AccountEvents::class);
        // Octane keeps only what the application has resolved before its first request.
        app(Settings::class);
    }

    /** phpredis returns false for a command whose outcome is unknown, and Laravel would take that for a success. */
    private function reportRedisErrors(): void
    {
        $this->callAfterResolving('session', function (SessionManager $sessions): void {
            $sessions->extend('redis', function ($app) {
                $cache = (new SessionManager($app))->driver('redis')->getHandler()->getCache();

                return new SessionHandler($cache, config('session.lifetime'));
            });
        });
        $this->callAfterResolving('redis', function (object $redis): void {
            if ($redis instanceof RedisManager) {
                $redis->enableEvents();
                foreach ($redis->connections() ?? [] as $connection) {
                    $connection->setEventDispatcher(app('events'));
                }
            }
        });
        $this->app['events']->listen(function (CommandExecuted $event): void {
            $client = $event->connection->client();
            $error = method_exists($client, 'getLastError') ? $client->getLastError() : null;
            // A cluster client hides almost every error. Scripts rely on a silent NOSCRIPT.
            $isHidden = $error && ($client instanceof RedisCluster || str_starts_with($error, 'ERR '));
            if ($isHidden && !str_starts_with($error, 'NOSCRIPT')) {
                $client->clearLastError();
                throw new RedisException($error);
            }
        });
    }
}
