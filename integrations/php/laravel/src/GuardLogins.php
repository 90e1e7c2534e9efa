<?php

declare(strict_types=1);

namespace Holdfast\Laravel;

use Holdfast\Logins\Login;
use Holdfast\Logins\Reason;
use Holdfast\Logins\Records;
use Holdfast\Logins\SessionLogins;
use Holdfast\Logins\User;
use Illuminate\Auth\Events;
use Illuminate\Auth\SessionGuard;
use Illuminate\Contracts\Auth\Authenticatable;
use Illuminate\Http\Request;

/** One request's logins in one session guard. */
final class GuardLogins extends SessionLogins
{
    use AccountChanges;
    use RevokedCookies;

    /** @internal */
    public const REQUIREMENTS = 'holdfast-requirements';
    /** Where Laravel's `password.confirm` keeps its time, for all guards together. */
    private const PASSWORD_CONFIRMED = 'auth.password_confirmed_at';

    /** @internal */
    public readonly GuardUsers $users;
    private readonly SessionGuard $guard;
    private readonly string $field;
    private readonly RememberCookies $cookies;
    private readonly PasswordWatch $password;
    private readonly BasicLogin $basic;
    /** The ID in the guard's session that this object has dealt with. */
    private ?string $id = null;
    /** The guard has yet to load its user, who may be another tenant's. Later middleware can select the tenant. */
    private bool $isUnnamed = false;
    /** @var array<string, mixed> the login as the session last had it, which an error must not lose */
    private array $saved = [];
    private bool $isOpen = false;
    private bool $isOutside = false;
    private bool $hasFailed = false;
    private bool $hasRecalled = false;
    /** The user whose credentials this request has presented. */
    private mixed $validated = null;

    public function __construct(Records $records, string $name, private readonly Guards $guards)
    {
        parent::__construct($records, app('log'), $name);
        $this->guard = auth($name);
        $this->field = "holdfast_$name";
        $this->cookies = new RememberCookies($this->guard->getRecallerName(), "holdfast_login_$name");
        $this->password = new PasswordWatch($this->guard);
        $this->basic = new BasicLogin($this->field);
        $this->users = new GuardUsers($name, $records);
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

    public function markAsAuthenticated(mixed $user): void
    {
        parent::markAsAuthenticated($user);
        if ($this->chain !== []) {
            $this->followImpersonation();
        }
    }

    /** @internal Checks the login of the session. That of a "remember me" cookie waits until the guard reads it. */
    public function open(): void
    {
        $this->isOpen = true;
        $id = session($this->guard->getName());
        $this->id = $id === null || $this->basic->isRepeated() ? null : $this->textOf($id);
        $this->isUnnamed = $this->id !== null || ($id === null && $this->cookies->claimedId() !== null);
        $claims = $this->id === null ? [] : session("$this->field.chain", []);
        $claimed = $claims === [] ? null : (new Login(...end($claims)))->owner();
        if ($claimed !== null && ($claimed->id === $this->id || $this->records->hasUserFunction())) {
            $this->admitSession(session($this->field), $claimed->earlierLogin());
        } elseif ($this->id !== null && !$this->records->hasUserFunction()) {
            // Later middleware may yet define the users' connection, and `verify` then checks again.
            $place = rescue($this->users->currentPlace(...), '', report: false);
            $this->admitSession(null, new Login($this->id, place: $place));
        }
        if ($this->guard->hasUser()) {
            $this->verify($this->guard->getUser());
        }
        $this->remember();
    }

    /** @internal Checks the login of a session that other code has loaded. */
    public function admitOutside(Authenticatable $user): void
    {
        $this->isOutside = !$this->request()->hasSession();
        if (!$this->basic->isRepeated()) {
            $this->admitSession(session($this->field), $this->userOf($user)->earlierLogin());
        }
    }

    /** @internal Makes the records match the session, at the end of the request. */
    public function settle(): void
    {
        // An unread "remember me" cookie stays so, because Laravel would replace the CSRF token that the response has.
        if ($this->isUnnamed && $this->id !== null && $this->chain === [] && !$this->hasFailed) {
            $this->guard->user();
        }
        if ($this->hasFailed) {
            session()->put($this->saved);
        } elseif (session()->has($this->guard->getName())) {
            $this->recordSilentLogin();
            $this->outlast($this->sessionSeconds());
        }
        $this->followNewPassword();
        if ($this->chain !== [] && end($this->chain)->isImpersonation) {
            $this->cookies->withdraw();
        }
        $this->followDeletions();
        $this->followLogouts();
    }

    /** @internal Ends a login that has left the session without a logout, as by `session()->invalidate()`. */
    public function release(): void
    {
        if (!$this->hasFailed && !session()->has($this->guard->getName())) {
            $this->abandon($this->cookies->isKept());
            session()->forget($this->field);
        }
    }

    /** @internal Removes the way back from an impersonation that has ended without a return. */
    public function followImpersonation(): void
    {
        if (!$this->hasFailed && $this->hasAbandonedImpersonation()) {
            $this->guards->discardEarlierValues();
        }
    }

    /**
     * @internal
     * @return list<string> the session's fields that make up this guard's login
     */
    public function fields(): array
    {
        return [$this->guard->getName(), $this->field, "password_hash_$this->name"];
    }

    /** @internal */
    public function handle(object $event): void
    {
        if ($event instanceof Events\Authenticated || $event instanceof Events\Login) {
            $this->rememberToken = self::rememberTokenOf($event->user);
        }
        match ($event::class) {
            Events\Attempting::class => $this->basic->noteAttempt($event->credentials),
            Events\Validated::class => $this->validated = $event->user->getAuthIdentifier(),
            Events\Authenticated::class => $this->loaded($event->user),
            Events\Login::class => $this->loggedIn($event),
            Events\Logout::class => $this->loggedOutRemembered($event->user),
            Events\CurrentDeviceLogout::class => $this->loggedOut(),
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

    protected function storedState(): ?array
    {
        return session()->has($this->guard->getName()) ? session($this->field) : null;
    }

    protected function isRemembered(bool $afterClearing): bool
    {
        return !$afterClearing && $this->cookies->isKept();
    }

    protected function renewsSession(): bool
    {
        return !$this->isOutside;
    }

    protected function identify(mixed $user): User
    {
        return $user instanceof User ? $user : $this->users->identify($user);
    }

    /** @return array<string, self> */
    protected function others(): array
    {
        $names = array_diff($this->guards->names(), [$this->name]);

        return array_combine($names, array_map($this->guards->guard(...), $names));
    }

    protected function kind(): string
    {
        return $this->users->kind();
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
        $fieldsOf = fn (self $other) => $other->fields();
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
        if ($this->hasFailed || $this->basic->isRepeated()) {
            return;
        }
        if ($this->isOpen && $id !== null && $this->textOf($id) !== $this->id) {
            $this->logIn($id, null, false);
        } elseif ($this->chain === [] && $this->records->isStandIn() && $this->guard->hasUser()) {
            // A test can leave the session alone, as `actingAs` does, or run without middleware.
            $this->admitSession(null, $this->userOf($this->guard->user())->earlierLogin());
        }
    }

    private function loaded(Authenticatable $account): void
    {
        $this->password->watch($account);
        $this->verify($account);
    }

    /** Refuses the session if its ID has led to another user than the one whose records were checked. */
    private function verify(Authenticatable $account): void
    {
        if ($this->textOf($account->getAuthIdentifier()) === $this->id && $this->isUnnamed) {
            $this->isUnnamed = false;
            $user = $this->userOf($account);
            if (!$user->is($this->owner())) {
                $this->admitSession(session($this->field), $user->earlierLogin());
            }
        }
    }

    private function loggedIn(Events\Login $event): void
    {
        $id = $event->user->getAuthIdentifier();
        // The "remember me" cookie fires this event too, and viaRemember() stays true for a later login.
        if ($this->guard->viaRemember() && $this->guard->getUser() === $event->user && !$this->hasRecalled) {
            [$this->hasRecalled, $this->isUnnamed, $this->id] = [true, false, $this->textOf($id)];
            [$user, $csrfToken] = [$this->userOf($event->user), session()->token()];
            if ($this->admitRemembered($user, $this->cookies->ofPackage, $this->sessionSeconds())) {
                $this->password->reset();
                $this->password->watch($event->user);
                $this->save(false);
            } else {
                // The token was a guest's, and a form that has already been rendered has it.
                session()->put('_token', $csrfToken);
            }
        } elseif ($this->basic->isAttempted && !$event->remember && $this->chain === []) {
            $this->basic->store();
        } else {
            $this->logIn($id, $event->user, (bool) $event->remember);
        }
    }

    private function logIn(mixed $id, ?Authenticatable $account, bool $isRemembered): void
    {
        $unread = $this->isUnnamed && $this->id === null ? $this->cookies->secret() : null;
        [$this->id, $this->isUnnamed] = [$this->textOf($id), false];
        $user = $this->userOf($account ?? $id);
        if ($unread !== null) {
            // The guard has never read the browser's "remember me" cookie, whose secret this login replaces.
            $replaced = new Login($user->id, $unread, place: $user->place);
            $this->guarded(fn () => $this->records->end($replaced, Reason::REPLACED));
        }
        $isAuthenticated = $this->validated !== null && $this->validated === $id;
        if ($isAuthenticated || !$user->is($this->owner())) {
            // A login can rehash the password, which is no change.
            $this->password->reset();
            session()->forget(self::PASSWORD_CONFIRMED);
        }
        $rememberedFor = $isRemembered ? $this->cookies->minutes() * 60 : null;
        $load = fn () => $account ?? $this->users->accountOf($id);
        $this->enter($user, $isAuthenticated, $this->sessionSeconds(), $rememberedFor, $load);
        $this->followImpersonation();
    }

    private function loggedOut(): void
    {
        $this->logOut();
        [$this->saved, $this->id, $this->isUnnamed] = [[], null, false];
        session()->forget([$this->field, self::PASSWORD_CONFIRMED]);
        $this->cookies->forgetSecret();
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

    /** Like `identify`, for the request's own user, whom an error must not leave logged in. */
    private function userOf(mixed $user): User
    {
        return $this->guarded(fn () => $this->identify($user));
    }

    private function textOf(mixed $id): string
    {
        return $this->guarded(fn () => Login::userOf($id));
    }
}
