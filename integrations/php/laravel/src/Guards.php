<?php

declare(strict_types=1);

namespace Holdfast\Laravel;

use Closure;
use Holdfast\Logins\Device;
use Holdfast\Logins\LoginsException;
use Holdfast\Logins\Reason;
use Holdfast\Logins\Records;
use Illuminate\Auth\Events\Attempting;
use Illuminate\Auth\Events\Authenticated;
use Illuminate\Auth\Events\Login;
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
    private ?EarlierValues $earlier = null;
    /** The password of the last attempt to log in, which Laravel may rehash. */
    private mixed $attempted = null;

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
        $guards = self::oneOfEachKind($this->selectedBy($user));

        return array_sum(array_map(fn (GuardLogins $guard) => $guard->endAll($user, $reason), $guards));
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
     * @return list<GuardLogins> those whose provider has this user
     */
    public function of(Authenticatable $user): array
    {
        $guards = array_map($this->guard(...), $this->names());

        return array_values(array_filter($guards, fn (GuardLogins $guard) => $guard->users->includes($user)));
    }

    /**
     * @internal
     * @return list<GuardLogins> like `of`, for the calls that cover all guards of one kind
     */
    public function kindsOf(Authenticatable $user): array
    {
        return self::oneOfEachKind($this->of($user));
    }

    /** @internal Whether a request with a session is running. */
    public function isServing(): bool
    {
        return $this->request !== null;
    }

    /** @internal */
    public function attemptedPassword(): mixed
    {
        return $this->attempted;
    }

    /** @internal Empties the session, except for its logins and for what this request has written. */
    public function discardEarlierValues(): void
    {
        $fields = array_map(fn (string $name) => $this->guard($name)->fields(), $this->names());
        $this->earlier?->discard([GuardLogins::REQUIREMENTS, ...array_merge(...$fields)]);
    }

    /** Serves a request whose session has been loaded. If this throws, Laravel does not save the session. */
    public function around(Request $request, Closure $next): mixed
    {
        // An application can dispatch a request within another, which loads the session again.
        $outer = $this->request;
        [$this->request, $this->guards, $this->hasServed] = [$request, $outer === null ? [] : $this->guards, true];
        $this->earlier ??= new EarlierValues($request->session()->all());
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
            array_map(fn (GuardLogins $guard) => $guard->followImpersonation(), $guards);

            return $response;
        } finally {
            [$this->request, $this->earlier] = [$outer, $outer === null ? null : $this->earlier];
        }
    }

    /**
     * Returns false if the guard had already taken the event's user, who has now been refused.
     *
     * @param object $event one of Laravel's events of authentication
     */
    public function handle(object $event): bool
    {
        $isProtected = in_array($event->guard, $this->names(), true);
        $isAdmission = $isProtected && ($event instanceof Login || $event instanceof Authenticated)
            && auth($event->guard)->getUser() === $event->user;
        if ($event instanceof Attempting) {
            $this->attempted = $event->credentials['password'] ?? null;
        }
        if ($this->request !== null && $isProtected) {
            $this->guard($event->guard)->handle($event);
        } elseif ($isProtected && $this->isRecalledOutside($event)) {
            $this->anew($event->guard)->handle($event);
        } elseif ($isProtected && $event instanceof Authenticated) {
            $this->checkOutside($event);
        } elseif ($event instanceof Login || $event instanceof Authenticated) {
            $this->loggedInOutside = $event->user;
            $this->reportUnseen($event->guard, $isProtected);
        }

        return !$isAdmission || auth($event->guard)->hasUser();
    }

    /**
     * @param list<GuardLogins> $guards
     * @return list<GuardLogins>
     */
    private static function oneOfEachKind(array $guards): array
    {
        return collect($guards)->uniqueStrict(fn (GuardLogins $guard) => $guard->users->kind())->values()->all();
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

    /** A guard also accepts its "remember me" cookie on a route without a session, and in a streamed response. */
    private function isRecalledOutside(object $event): bool
    {
        return $event instanceof Login && ($this->hasServed || !request()->hasSession())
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
