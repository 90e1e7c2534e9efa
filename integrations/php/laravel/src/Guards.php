<?php

declare(strict_types=1);

namespace Holdfast\Laravel;

use Closure;
use Holdfast\Logins\Device;
use Holdfast\Logins\LoginsException;
use Holdfast\Logins\Reason;
use Holdfast\Logins\Records;
use Illuminate\Auth\EloquentUserProvider;
use Illuminate\Auth\Events\Authenticated;
use Illuminate\Auth\Events\CurrentDeviceLogout;
use Illuminate\Auth\Events\Login;
use Illuminate\Auth\Events\Logout;
use Illuminate\Auth\SessionGuard;
use Illuminate\Contracts\Auth\Authenticatable;
use Illuminate\Http\Request;
use Throwable;

/** The logins of all protected guards. */
final class Guards
{
    /** @var array<string, GuardLogins> */
    private array $guards = [];
    /** The request whose session is open. */
    private ?Request $request = null;
    private bool $hasServed = false;
    /** The user whom code outside a request with a session, such as a job, has last logged in. */
    private ?object $loggedInOutside = null;
    /** @var list<?object> the users whom the running request has logged out, with null for a guard that had none */
    private array $loggedOut = [];

    /** @param list<mixed> $arguments */
    public function __call(string $method, array $arguments): mixed
    {
        return $this->guard()->$method(...$arguments);
    }

    /** @return list<Device> */
    public function devicesOf(mixed $user): array
    {
        return $this->selectedBy($user)[0]->devicesOf($user);
    }

    public function endAll(mixed $user, string $reason = Reason::APPLICATION): int
    {
        return $this->selectedBy($user)[0]->endAll($user, $reason);
    }

    public function markAsAuthenticated(mixed $user): void
    {
        foreach ($this->selectedBy($user) as $guard) {
            $guard->markAsAuthenticated($user);
        }
    }

    /** Without a name, it is the default guard, or the first protected one if the default is Sanctum's, for example. */
    public function guard(?string $name = null): GuardLogins
    {
        $name ??= in_array(auth()->getDefaultDriver(), $this->names()) ? auth()->getDefaultDriver() : $this->names()[0];

        return $this->guards[$name] ??= new GuardLogins($this->records($name), $name, $this);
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

        return app(Settings::class)->recordsOf($guard);
    }

    /**
     * @internal
     * @return list<GuardLogins> those whose provider has this user. Another may have a different one with the same ID.
     */
    public function of(Authenticatable $user): array
    {
        $provides = function (string $name) use ($user): bool {
            $provider = auth($name)->getProvider();
            if (!$provider instanceof EloquentUserProvider) {
                return get_debug_type($provider->retrieveById($user->getAuthIdentifier())) === get_debug_type($user);
            }
            $model = $provider->getModel();

            return $user instanceof $model && $user->getTable() === $provider->createModel()->getTable();
        };

        return array_map($this->guard(...), array_values(array_filter($this->names(), $provides)));
    }

    /** @internal Whether a request with a session is running. */
    public function isServing(): bool
    {
        return $this->request !== null;
    }

    /**
     * @internal
     * @return list<?object>
     */
    public function loggedOutUsers(): array
    {
        return $this->loggedOut;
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
            } catch (Throwable $error) {
                // The error page must not find the user of a guard that has not been checked yet.
                $request->session()->flush();
                $request->cookies->replace();
                throw $error;
            }
            $response = $next($request);
            array_map(fn (GuardLogins $guard) => $guard->settle(), $guards);
            // The end of an impersonation can release the login of a guard that has already had its turn.
            array_map(fn (GuardLogins $guard) => $guard->release(), [...$guards, ...$guards]);

            return $response;
        } finally {
            [$this->request, $this->loggedOut] = [$outer, $outer === null ? [] : $this->loggedOut];
        }
    }

    /** @param object $event one of Laravel's events of authentication */
    public function handle(object $event): void
    {
        $isProtected = in_array($event->guard, $this->names(), true);
        if ($this->request !== null && $isProtected) {
            if ($event instanceof Logout || $event instanceof CurrentDeviceLogout) {
                $this->loggedOut[] = $event->user;
            }
            $this->guard($event->guard)->handle($event);
        } elseif ($isProtected && $this->isRecalledWithoutSession($event)) {
            $this->anew($event->guard)->handle($event);
        } elseif ($isProtected && $event instanceof Authenticated) {
            $this->checkOutside($event);
        } elseif ($event instanceof Login || $event instanceof Authenticated) {
            $this->loggedInOutside = $event->user;
            $this->reportUnseen($event->guard, $isProtected);
        }
    }

    /** @internal */
    public function accountWasDeleted(Authenticatable $user): void
    {
        foreach ($this->of($user) as $guard) {
            $guard->accountWasDeleted($user, isDeferred: $this->isServing());
        }
    }

    /** @return non-empty-list<GuardLogins> the default guard for an ID, and otherwise the user's own guards */
    private function selectedBy(mixed $user): array
    {
        return $user instanceof Authenticatable
            ? $this->of($user) ?: throw new LoginsException('no protected guard provides this ' . $user::class . '. '
                . 'Name its guard with Logins::guard().')
            : [$this->guard()];
    }

    /** A process without requests, such as a server for WebSockets, loads one session after another. */
    private function anew(string $name): GuardLogins
    {
        $this->guards = [];

        return $this->guard($name);
    }

    /** Checks a user whom the guard has found in a session that the package's middleware has not loaded. */
    private function checkOutside(Authenticated $event): void
    {
        $id = session()->isStarted() ? session(auth($event->guard)->getName()) : null;
        if ($id !== null && $id == $event->user->getAuthIdentifier() && $event->user !== $this->loggedInOutside) {
            $this->anew($event->guard)->admitOutside($event->user);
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
}
