<?php

declare(strict_types=1);

namespace Holdfast\Laravel;

use Holdfast\Logins\Login;
use Holdfast\Logins\LoginsException;
use Holdfast\Logins\Reason;
use Holdfast\Logins\Records;
use Holdfast\Logins\SessionLogins;
use Illuminate\Auth\EloquentUserProvider;
use Illuminate\Auth\Events;
use Illuminate\Auth\SessionGuard;
use Illuminate\Contracts\Auth\Authenticatable;
use Illuminate\Http\Request;

/** One request's logins in one session guard. */
final class GuardLogins extends SessionLogins
{
    /** Where Laravel's `password.confirm` keeps its time, for all guards together. */
    private const PASSWORD_CONFIRMED = 'auth.password_confirmed_at';
    private const REQUIREMENTS = 'holdfast-requirements';

    private readonly SessionGuard $guard;
    private readonly string $field;
    private readonly RememberCookies $cookies;
    private readonly PasswordWatch $password;
    /** The ID in the guard's session that this object has dealt with. */
    private ?string $id = null;
    /** The application's function has yet to name the session's user. It may need the request's tenant. */
    private bool $isUnnamed = false;
    /** @var list<string> the users whose accounts this request has deleted */
    private array $deleted = [];
    /** @var list<string> the session's user, once for each new hash of the password that Eloquent has saved */
    private array $changed = [];
    /** @var array<string, mixed> the login as the session last had it, which an error must not lose */
    private array $saved = [];
    private bool $isOpen = false;
    private bool $isOutside = false;
    private bool $hasFailed = false;
    private bool $hasRecalled = false;
    private bool $hasAttempted = false;
    private bool $isBasicAttempt = false;
    /** The user whose credentials this request has presented. */
    private mixed $validated = null;

    public function __construct(Records $records, string $name, private readonly Guards $guards)
    {
        parent::__construct($records, app('log'), $name);
        $this->guard = auth($name);
        $this->field = "holdfast_$name";
        $this->cookies = new RememberCookies($this->guard->getRecallerName(), "holdfast_login_$name");
        $this->password = new PasswordWatch($this->guard);
    }

    public function start(): void
    {
        if ($this->isUnnamed && !$this->hasFailed) {
            $this->guard->user();
        }
        $this->recordSilentLogin();
    }

    public function isConfirmed(): bool
    {
        $this->start();
        $fields = array_map(fn (self $other) => $other->guard->getName(), $this->others());
        $isOnlyLogin = session()->only($fields) === [];

        return parent::isConfirmed()
            || ($isOnlyLogin && time() - session(self::PASSWORD_CONFIRMED, 0) < self::CONFIRMATION_SECONDS);
    }

    /** @internal Checks the login of the session, or else that of the "remember me" cookie. */
    public function open(): void
    {
        $this->isOpen = true;
        $id = session($this->guard->getName());
        $this->id = $id === null || $this->isBasic() ? null : $this->textOf($id);
        $claimedId = $id === null ? $this->cookies->claimedId() : null;
        if ($this->records->hasUserFunction()) {
            $this->isUnnamed = ($this->id ?? $claimedId) !== null;
            $claims = $this->id === null ? [] : session("$this->field.chain", []);
            if ($claims !== []) {
                $this->admitSession(session($this->field), new Login(end($claims)[0]));
            }
        } elseif ($this->id !== null) {
            $this->admitSession(session($this->field), new Login($this->id));
        } elseif ($claimedId !== null && $this->admitRemembered($claimedId, $this->cookies->ofPackage)) {
            // The guard has yet to verify its own cookie, and fires the event Login if that is valid.
            $this->chain = [];
            $this->guard->user();
        }
        $this->remember();
    }

    /** @internal Checks the login of a session that other code has loaded. */
    public function admitOutside(Authenticatable $user): void
    {
        $this->isOutside = !$this->request()->hasSession();
        if (!$this->isBasic()) {
            $this->admitSession(session($this->field), new Login($this->userOf($user)));
        }
    }

    /** @internal Makes the records match the session, at the end of the request. */
    public function settle(): void
    {
        if ($this->isUnnamed && $this->chain === [] && !$this->hasFailed) {
            // A streamed response could otherwise load a user whom nothing has checked.
            $this->guard->user();
        }
        if ($this->hasFailed) {
            session()->put($this->saved);
        } elseif (session()->has($this->guard->getName())) {
            $this->recordSilentLogin();
            $this->outlast($this->sessionSeconds());
        }
        if (!$this->hasFailed) {
            $this->followNewPassword();
        }
        if ($this->chain !== [] && end($this->chain)->isImpersonation) {
            $this->cookies->withdraw();
        }
        foreach (array_splice($this->deleted, 0) as $user) {
            rescue(fn () => $this->endLogins($user, Reason::ACCOUNT_DELETED));
        }
    }

    /** @internal Ends a login that has left the session without a logout, as by `session()->invalidate()`. */
    public function release(): void
    {
        if (!$this->hasFailed && !session()->has($this->guard->getName())) {
            $this->abandon($this->cookies->isKept());
            session()->forget($this->field);
        }
    }

    /** @internal Whether the guard is about to admit this user by the password, which it may first rehash. */
    public function isAttempting(Authenticatable $user): bool
    {
        return $this->hasAttempted && $user === $this->guard->getLastAttempted() && $user !== $this->guard->getUser();
    }

    /** @internal If this request is one of the user's devices, `settle` spares it, and ends the others. */
    public function passwordWasSaved(Authenticatable $user): void
    {
        if ($this->id === $this->textOf($user->getAuthIdentifier())) {
            $this->changed[] = $this->idOf($user);
        } else {
            $this->endAll($user, Reason::PASSWORD_CHANGE);
        }
    }

    /** @internal With `$isDeferred`, the logins end with the request, which may yet log another user in. */
    public function accountWasDeleted(Authenticatable $account, bool $isDeferred): void
    {
        $user = $this->idOf($account);
        $isDeferred ? $this->deleted[] = $user : $this->endLogins($user, Reason::ACCOUNT_DELETED);
    }

    /** @internal */
    public function handle(object $event): void
    {
        match ($event::class) {
            Events\Attempting::class => $this->attempting($event),
            Events\Validated::class => $this->validated = $event->user->getAuthIdentifier(),
            Events\Authenticated::class => $this->loaded($event->user),
            Events\Login::class => $this->loggedIn($event),
            Events\Logout::class, Events\CurrentDeviceLogout::class => $this->loggedOut(),
            Events\OtherDeviceLogout::class => $this->loggedOutOthers(),
        };
    }

    protected function request(): Request
    {
        return request();
    }

    protected function address(): ?string
    {
        return $this->isOutside ? null : parent::address();
    }

    protected function renewsSession(): bool
    {
        return !$this->isOutside;
    }

    protected function idOf(mixed $user): string
    {
        if (!$user instanceof Authenticatable && !$this->records->hasUserFunction()) {
            return parent::idOf($user);
        }
        $account = $user instanceof Authenticatable ? $user : $this->accountOf($user);

        return $this->records->userOf($account, $account->getAuthIdentifier());
    }

    /** @return array<string, self> */
    protected function others(): array
    {
        $names = array_diff($this->guards->names(), [$this->name]);

        return array_combine($names, array_map($this->guards->guard(...), $names));
    }

    protected function kind(): string
    {
        $provider = $this->guard->getProvider();

        return $provider instanceof EloquentUserProvider
            ? $provider->getModel()
            : config("auth.guards.$this->name.provider") ?? $this->name;
    }

    protected function requirements(): array
    {
        return session(self::REQUIREMENTS, []);
    }

    protected function storeRequirements(array $requirements): void
    {
        session()->put(self::REQUIREMENTS, $requirements);
    }

    protected function store(bool $hasNewSecret): void
    {
        if ($hasNewSecret && session()->getId() === $this->request()->cookies->get(session()->getName())) {
            // regenerate() would also replace the CSRF token, which a page of Livewire or Sanctum goes on sending.
            session()->migrate(true);
        }
        session()->put($this->field, $this->state());
        $this->remember();
        if ($this->chain[0]->secret !== null && !$this->chain[0]->isImpersonation) {
            $this->cookies->keepSecret($this->chain[0]->secret, $hasNewSecret);
        }
    }

    protected function clear(): void
    {
        $fieldsOf = fn (self $other) => [$other->guard->getName(), $other->field, "password_hash_$other->name"];
        $fields = array_merge([self::REQUIREMENTS], ...array_map($fieldsOf, array_values($this->others())));
        // A login form that is being sent must still pass its CSRF check.
        $kept = session()->only($this->request()->isMethodSafe() ? $fields : [...$fields, '_token']);
        $this->dropUser();
        $this->saved = [];
        $this->cookies->forgetBoth();
        session()->invalidate();
        session()->regenerateToken();
        session()->put($kept);
    }

    protected function detach(): void
    {
        $this->hasFailed = true;
        $this->dropUser();
        $this->cookies->ignore();
    }

    private function recordSilentLogin(): void
    {
        $id = session($this->guard->getName());
        if ($this->hasFailed || $this->isBasic()) {
            return;
        }
        if ($this->isOpen && $id !== null && $this->textOf($id) !== $this->id) {
            $this->logIn($id, null, false);
        } elseif ($this->chain === [] && $this->records->isStandIn() && $this->guard->hasUser()) {
            // A test can leave the session alone, as `actingAs` does, or run without middleware.
            $this->admitSession(null, new Login($this->userOf($this->guard->user())));
        }
    }

    /** Ends the user's other devices, or all of them if the request has since logged out. */
    private function followNewPassword(): void
    {
        $user = session()->has($this->guard->getName()) ? $this->user() : null;
        $changed = array_splice($this->changed, 0);
        foreach (array_diff($changed, [$user]) as $former) {
            $this->endLogins($former, Reason::PASSWORD_CHANGE);
        }
        if ($user !== null && (in_array($user, $changed, true) || $this->password->hasChanged($this->id))) {
            $this->renewAndEndOthers();
        }
    }

    /** A guest's record is spared for the login that has replaced the guest without proof, and so depends on it. */
    private function endLogins(string $user, string $reason): void
    {
        $isReplaced = $user === ($this->chain[0]->user ?? null) && $user !== $this->user();
        $this->records->endAll($user, $isReplaced ? $this->chain[0] : null, $reason);
    }

    private function attempting(Events\Attempting $event): void
    {
        $this->hasAttempted = true;
        $this->isBasicAttempt = $this->request()->getPassword() !== null
            && $this->request()->getPassword() === ($event->credentials['password'] ?? null)
            && in_array($this->request()->getUser(), $event->credentials, true);
    }

    private function loaded(Authenticatable $user): void
    {
        $id = $this->textOf($user->getAuthIdentifier());
        $this->password->watch($user);
        if ($this->isUnnamed && $id === $this->id) {
            $this->isUnnamed = false;
            $this->admitSession(session($this->field), new Login($this->userOf($user)));
        }
    }

    private function loggedIn(Events\Login $event): void
    {
        $id = $event->user->getAuthIdentifier();
        // The "remember me" cookie fires this event too, and viaRemember() stays true for a later login.
        if ($this->guard->viaRemember() && $this->guard->getUser() === $event->user && !$this->hasRecalled) {
            [$this->hasRecalled, $this->isUnnamed, $this->id] = [true, false, $this->textOf($id)];
            $user = $this->userOf($event->user);
            if ($this->admitRemembered($user, $this->cookies->ofPackage, $this->sessionSeconds())) {
                $this->password->reset();
                $this->password->watch($event->user);
                $this->save(false);
            }
        } elseif ($this->isBasicAttempt && !$event->remember && $this->chain === []) {
            session()->put($this->field, ['basic' => $this->basicHash()]);
        } else {
            $this->logIn($id, $event->user, (bool) $event->remember);
        }
    }

    private function logIn(mixed $id, ?Authenticatable $account, bool $isRemembered): void
    {
        [$this->id, $this->isUnnamed] = [$this->textOf($id), false];
        $user = $this->userOf($account ?? $id);
        $isAuthenticated = $this->validated !== null && $this->validated === $id;
        if ($isAuthenticated || $user !== $this->user()) {
            // A login can rehash the password, which is no change.
            $this->password->reset();
            session()->forget(self::PASSWORD_CONFIRMED);
        }
        Tenants::report();
        $rememberedFor = $isRemembered ? $this->cookies->minutes() * 60 : null;
        $load = fn () => $account ?? $this->accountOf($id);
        $this->enter($user, $isAuthenticated, $this->sessionSeconds(), $rememberedFor, $load);
    }

    private function loggedOut(): void
    {
        $this->logOut();
        [$this->saved, $this->id, $this->isUnnamed] = [[], null, false];
        session()->forget([$this->field, self::PASSWORD_CONFIRMED]);
        $this->cookies->forgetSecret();
    }

    /** `Auth::logoutOtherDevices()` has checked the password, and rehashed it. An earlier new hash was a change. */
    private function loggedOutOthers(): void
    {
        $this->password->reset();
        if (session()->has($this->guard->getName()) && !$this->isBasic()) {
            $reason = count(array_splice($this->changed, 0)) > 1 ? Reason::PASSWORD_CHANGE : Reason::OTHER_DEVICE;
            $this->confirm();
            $this->renewAndEndOthers($reason) ?? abort(401, 'This login has ended.');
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
        [$this->id, $this->isUnnamed] = [null, false];
        $this->guard->forgetUser();
        session()->forget($this->guard->getName());
    }

    private function sessionSeconds(): int
    {
        return (int) ceil(config('session.lifetime') * 60);
    }

    private function accountOf(mixed $id): Authenticatable
    {
        return $this->guard->getProvider()->retrieveById($id)
            ?? throw new LoginsException("the guard \"$this->name\" has no user with this ID. Pass the user instead.");
    }

    /** Like `idOf`, for the request's own user, whom an error must not leave logged in. */
    private function userOf(mixed $user): string
    {
        return $this->guarded(fn () => $this->idOf($user));
    }

    private function textOf(mixed $id): string
    {
        return $this->guarded(fn () => Login::userOf($id));
    }
}
