<?php

declare(strict_types=1);

namespace Holdfast\Laravel;

use Holdfast\Logins\Login;
use Holdfast\Logins\Records;
use Holdfast\Logins\SessionLogins;
use Illuminate\Auth\Events;
use Illuminate\Auth\Recaller;
use Illuminate\Auth\SessionGuard;
use Illuminate\Contracts\Auth\Authenticatable;
use Illuminate\Http\Request;
use Illuminate\Support\Facades\Cookie;

/** One request's logins in one session guard. */
final class GuardLogins extends SessionLogins
{
    /** Where Laravel's `password.confirm` keeps its time, for all guards together. */
    private const PASSWORD_CONFIRMED = 'auth.password_confirmed_at';

    private readonly SessionGuard $guard;
    private readonly string $field;
    private readonly string $cookie;
    /** @var array<string, mixed> the login as the session last had it, which an error must not lose */
    private array $saved = [];
    private bool $isOpen = false;
    private bool $hasFailed = false;
    private bool $hasRecalled = false;
    private bool $isBasicAttempt = false;
    /** The user whose credentials this request has presented. */
    private mixed $validated = null;
    /** @var ?array{string, mixed} the user, and the password's hash when the guard first loaded it */
    private ?array $password = null;

    /** @param list<string> $guards all protected guards */
    public function __construct(Records $records, string $name, private readonly array $guards)
    {
        parent::__construct($records, app('log'), $name);
        $this->guard = auth($name);
        $this->field = "holdfast_$name";
        $this->cookie = "holdfast_login_$name";
    }

    public function start(): void
    {
        $id = session($this->guard->getName());
        if ($this->hasFailed || $this->isBasic()) {
            return;
        }
        if ($this->isOpen && $id !== null && $this->userOf($id) !== $this->user()) {
            $this->logIn($id, false);
        } elseif ($this->chain === [] && $this->records->isStandIn() && $this->guard->hasUser()) {
            // A test can leave the session alone, as `actingAs` does, or run without middleware.
            $this->admitSession(null, new Login($this->userOf($this->guard->id())));
        }
    }

    public function isConfirmed(): bool
    {
        $this->start();
        $fields = array_map(fn (string $name) => auth($name)->getName(), $this->otherNames());
        $isOnlyLogin = session()->only($fields) === [];

        return parent::isConfirmed()
            || ($isOnlyLogin && time() - session(self::PASSWORD_CONFIRMED, 0) < self::CONFIRMATION_SECONDS);
    }

    /** @internal Checks the login of the session, or else that of the "remember me" cookie. */
    public function open(): void
    {
        $this->isOpen = true;
        $id = session($this->guard->getName());
        $recaller = new Recaller($this->recaller() ?? '');
        if ($id !== null && !$this->isBasic()) {
            $this->admitSession(session($this->field), new Login($this->userOf($id)));
        } elseif ($id === null && $recaller->valid() && $this->admitRemembered($recaller->id(), $this->cookie)) {
            // The guard has yet to verify its own cookie, and fires the event Login if that is valid.
            $this->chain = [];
            $this->guard->user();
        }
        $this->remember();
    }

    /** @internal Makes the records match the session, at the end of the request. */
    public function settle(): void
    {
        if ($this->hasFailed) {
            session()->put($this->saved);

            return;
        }
        if (session()->has($this->guard->getName())) {
            $this->start();
        }
        $user = $this->guard->getUser();
        if ($user === null || $this->chain === [] || $this->password === null) {
            return;
        }
        [$id, $hash] = $this->passwordOf($user);
        if ($id !== $this->user() || $id !== $this->password[0] || $hash === $this->password[1]) {
            return;
        }
        // The request may have hidden the password, or failed to save the new one.
        $stored = $this->guard->getProvider()->retrieveById($user->getAuthIdentifier());
        if ($stored === null || $this->passwordOf($stored) !== $this->password) {
            $this->renewAndEndOthers();
        }
    }

    /** @internal */
    public function handle(object $event): void
    {
        match ($event::class) {
            Events\Attempting::class => $this->isBasicAttempt = $this->request()->getPassword() !== null
                && $this->request()->getPassword() === ($event->credentials['password'] ?? null)
                && in_array($this->request()->getUser(), $event->credentials, true),
            Events\Validated::class => $this->validated = $event->user->getAuthIdentifier(),
            Events\Authenticated::class => $this->password ??= $this->passwordOf($event->user),
            Events\Login::class => $this->loggedIn($event),
            Events\Logout::class, Events\CurrentDeviceLogout::class => $this->loggedOut(),
            Events\OtherDeviceLogout::class => $this->loggedOutOthers(),
        };
    }

    protected function request(): Request
    {
        return request();
    }

    protected function store(bool $hasNewSecret): void
    {
        if ($hasNewSecret && session()->getId() === $this->request()->cookies->get(session()->getName())) {
            // regenerate() would also replace the CSRF token, which a page of Livewire or Sanctum goes on sending.
            session()->migrate(true);
        }
        session()->put($this->field, $this->state());
        $this->remember();
        $secret = $this->chain[0]->secret;
        $isNewlyRemembered = Cookie::queued($this->guard->getRecallerName())?->getValue();
        if ($secret !== null && ($isNewlyRemembered || ($hasNewSecret && $this->recaller() !== null))) {
            Cookie::queue($this->cookie, $secret, $this->rememberMinutes());
        }
    }

    protected function clear(): void
    {
        $fieldsOf = fn (string $name) => [auth($name)->getName(), "holdfast_$name", "password_hash_$name"];
        $fields = array_merge(...array_map($fieldsOf, $this->otherNames()));
        // A login form that is being sent must still pass its CSRF check.
        $kept = session()->only($this->request()->isMethodSafe() ? $fields : [...$fields, '_token']);
        $this->dropUser();
        $this->saved = [];
        $this->forgetCookies($this->guard->getRecallerName(), $this->cookie);
        session()->invalidate();
        session()->regenerateToken();
        session()->put($kept);
    }

    protected function detach(): void
    {
        $this->hasFailed = true;
        $this->dropUser();
        $this->request()->cookies->remove($this->guard->getRecallerName());
        Cookie::unqueue($this->guard->getRecallerName());
    }

    private function loggedIn(Events\Login $event): void
    {
        $id = $event->user->getAuthIdentifier();
        // The "remember me" cookie fires this event too, and viaRemember() stays true for a later login.
        if ($this->guard->viaRemember() && $this->guard->getUser() === $event->user && !$this->hasRecalled) {
            $this->hasRecalled = true;
            if ($this->admitRemembered($this->userOf($id), $this->cookie)) {
                $this->password = $this->passwordOf($event->user);
                $this->store(false);
            }
        } elseif ($this->isBasicAttempt && !$event->remember && $this->chain === []) {
            session()->put($this->field, ['basic' => $this->basicHash()]);
        } else {
            $this->logIn($id, (bool) $event->remember);
        }
    }

    private function logIn(mixed $id, bool $isRemembered): void
    {
        $user = $this->userOf($id);
        $isAuthenticated = $this->validated !== null && $this->validated === $id;
        // A login can rehash the password, which is no change.
        if ($isAuthenticated || $user !== $this->user()) {
            $this->password = null;
            session()->forget(self::PASSWORD_CONFIRMED);
        }
        $ttl = (int) ceil(config('session.lifetime') * 60);
        $this->enter($user, $isAuthenticated, $ttl, $isRemembered ? $this->rememberMinutes() * 60 : null);
    }

    private function loggedOut(): void
    {
        $this->logOut();
        $this->saved = [];
        session()->forget([$this->field, self::PASSWORD_CONFIRMED]);
        $this->forgetCookies($this->cookie);
    }

    /** `Auth::logoutOtherDevices()` has checked the password, and rehashed it. */
    private function loggedOutOthers(): void
    {
        $this->password = null;
        if (session()->has($this->guard->getName()) && !$this->isBasic()) {
            $this->confirm();
            $this->endOthers();
        }
    }

    /**
     * Whether the session's login is from `auth.basic`, and this request repeats its credentials. A client without
     * cookies logs in at each request, so such a login has no record, and is valid only with those credentials.
     */
    private function isBasic(): bool
    {
        $hash = session("$this->field.basic");

        return $hash !== null && hash_equals($hash, $this->basicHash());
    }

    private function basicHash(): string
    {
        return hash_hmac('sha256', (string) $this->request()->getUserInfo(), (string) config('app.key'));
    }

    private function remember(): void
    {
        $this->saved = session()->only([$this->guard->getName(), $this->field]);
    }

    private function dropUser(): void
    {
        $this->guard->forgetUser();
        session()->forget($this->guard->getName());
    }

    private function forgetCookies(string ...$names): void
    {
        foreach ($names as $name) {
            Cookie::unqueue($name);
            if ($this->request()->cookies->has($name)) {
                $this->request()->cookies->remove($name);
                Cookie::expire($name);
            }
        }
    }

    private function recaller(): ?string
    {
        $value = $this->request()->cookies->all()[$this->guard->getRecallerName()] ?? null;

        return is_string($value) ? $value : null;
    }

    private function rememberMinutes(): int
    {
        // The guard offers only a setter.
        return (int) (fn () => $this->getRememberDuration())->call($this->guard);
    }

    /** @return list<string> */
    private function otherNames(): array
    {
        return array_values(array_diff($this->guards, [$this->name]));
    }

    /** @return array{string, mixed} */
    private function passwordOf(Authenticatable $user): array
    {
        // An account without a password throws in a strict model, and in a GenericUser.
        return [$this->userOf($user->getAuthIdentifier()), rescue($user->getAuthPassword(...), report: false)];
    }

    private function userOf(mixed $id): string
    {
        return $this->guarded(fn () => Login::userOf($id));
    }
}
