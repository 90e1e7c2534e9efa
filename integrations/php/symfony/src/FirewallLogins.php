<?php

declare(strict_types=1);

namespace Holdfast\Symfony;

use Holdfast\Logins\Login;
use Holdfast\Logins\Reason;
use Holdfast\Logins\Records;
use Holdfast\Logins\SessionLogins;
use Holdfast\Logins\User;
use Psr\Log\LoggerInterface;
use Symfony\Component\HttpFoundation\Request;
use Symfony\Component\HttpFoundation\Response;
use Symfony\Component\HttpKernel\Exception\HttpException;
use Symfony\Component\Security\Core\Authentication\Token\TokenInterface;
use Symfony\Component\Security\Core\Exception\AuthenticationException;
use Symfony\Component\Security\Core\User\UserInterface;

/** One request's logins in one firewall, or in the firewalls that share a context. */
final class FirewallLogins extends SessionLogins
{
    use AccountChanges;

    private readonly LoginCookie $cookie;
    private bool $isOpen = false;
    /** The request's token is not a login, so the session keeps the one that it has. */
    private bool $isIgnored = false;
    private bool $hasLoggedIn = false;
    private bool $isDeauthenticated = false;
    /** The record was created for a password whose second factor is missing, so it must stay pending. */
    private bool $isIncomplete = false;
    /** The record may be an API token's, so it stays pending until a request is authenticated by its session alone. */
    private bool $mayBeToken = false;

    public function __construct(
        Records $records,
        LoggerInterface $logger,
        string $context,
        private readonly Logins $logins,
        private readonly ContextSession $session,
        private readonly UserIds $ids,
        private readonly UserProviders $providers,
        private readonly DoctrineAccounts $doctrine,
    ) {
        parent::__construct($records, $logger, $context);
        $this->cookie = new LoginCookie($context);
    }

    public function start(): void
    {
        if ($this->isOpen) {
            // This makes a lazy firewall authenticate.
            $this->session->currentToken();
            $this->followToken();
        }
    }

    public function isConfirmed(): bool
    {
        $this->start();

        return $this->isInUse() && parent::isConfirmed();
    }

    public function markAsAuthenticated(mixed $user): void
    {
        $before = $this->chain[0] ?? null;
        parent::markAsAuthenticated($user);
        // The call has turned an impersonation into a device, which may still lack its second factor.
        if (($this->chain[0] ?? null) !== $before && AddOns::awaitsSecondFactor($this->session->currentToken())) {
            $this->isIncomplete = true;
            $this->save(false);
        }
    }

    /** @internal Checks the login of the session, before anybody reads it. */
    public function open(): void
    {
        if ($this->isOpen) {
            return;
        }
        $this->isOpen = true;
        if ($this->request()->hasPreviousSession()) {
            $this->session->untracked(fn () => $this->session->unsavedOnError($this->admitStored(...)));
        }
    }

    /**
     * @internal Checks the login of a valid "remember me" cookie.
     * @throws AuthenticationException which makes the firewall delete that cookie, and continue without a user
     */
    public function recall(TokenInterface $token): void
    {
        $user = $this->guarded(fn () => $this->ids->ofToken($token));
        $admit = fn () => $this->admitRemembered($user, $this->cookie->name, $this->session->seconds());
        if (!$this->session->unsavedOnError($admit)) {
            throw new AuthenticationException('This login has ended.');
        }
        $this->mayBeToken = false;
        $this->noteAccount($token->getUser());
        $this->save(true);
    }

    /** @internal */
    public function loggedIn(TokenInterface $token, bool $isAuthenticated, bool $mayBeToken): void
    {
        $this->hasLoggedIn = true;
        $user = $this->guarded(fn () => $isAuthenticated ? $this->ids->ofToken($token) : $this->idOfToken($token));
        // An authenticated login can rehash the password, which is no change.
        if ($isAuthenticated || $user !== $this->credentials?->id) {
            $this->guarded(fn () => $this->noteAccount($token->getUser()));
        }
        $this->record($user, $token, $isAuthenticated, $mayBeToken);
    }

    /** @internal */
    public function loggedOut(): void
    {
        $this->followAccount();
        $this->endLogin(Reason::LOGOUT);
        if ($this->request()->hasPreviousSession()) {
            $this->session->removeState();
        }
    }

    /** @internal The firewall has dropped its token, because the account has changed or is gone. */
    public function deauthenticated(): void
    {
        [$this->isDeauthenticated, $this->account, $this->credentials] = [true, null, null];
        if ($this->hasFoundAnotherId) {
            $this->endLogin(Reason::APPLICATION);
            $this->clear();
        }
    }

    /** @internal */
    public function ignoreToken(): void
    {
        $this->isIgnored = true;
        $this->session->keepStoredToken();
    }

    /** @internal Makes the records match the token, at the end of the request. */
    public function settleRecords(Response $response): void
    {
        if (!$this->isOpen || $this->isIgnored) {
            return;
        }
        // If the firewall has failed to load the user, as in an outage of SQL, the missing token is no logout.
        if ($response->isServerError() && $this->savesToken() && $this->chain && !$this->session->currentToken()) {
            $this->session->keepStoredToken();
        }
        // A client whose token has expired gets the status 401, and is no browser either.
        if ($this->savesToken() && !$this->hasLoggedIn && $response->getStatusCode() !== 401) {
            $this->mayBeToken = false;
        }
        if ($this->savesToken() || $this->session->isStarted()) {
            $this->followToken();
            $this->followAccount();
        }
    }

    /** @internal Makes the package's cookie and the session match the records. */
    public function settleResponse(Response $response): void
    {
        if (!$this->isOpen || $this->isIgnored) {
            return;
        }
        if ($this->hasAbandonedImpersonation()) {
            $this->session->removeNotedEntries();
        }
        $this->cookie->send($this->request(), $response, $this->chain, $this->ownsRememberMe());
        // The application may have emptied the session, into which the firewall saves its token again.
        if (($this->savesToken() || $this->hasLoggedIn) && ($this->chain[0]->secret ?? null) !== null) {
            $this->session->untracked(fn () => $this->save(false));
        }
    }

    protected function request(): Request
    {
        return $this->session->request();
    }

    protected function identify(mixed $user): User
    {
        if (!$user instanceof UserInterface) {
            return parent::identify($user);
        }

        return new User(($user === $this->account ? $this->credentials?->id : null) ?? $this->ids->ofUser($user));
    }

    protected function current(): Login
    {
        $login = parent::current();

        return $this->isInUse() ? $login : throw new HttpException(401, 'Log in first.');
    }

    protected function state(): array
    {
        return [
            ...parent::state(),
            'remembered' => $this->cookie->attributes(),
            'isIncomplete' => $this->isIncomplete,
            'mayBeToken' => $this->mayBeToken,
        ];
    }

    protected function storedState(): ?array
    {
        return $this->session->storedToken() === null ? null : $this->session->state();
    }

    protected function isRemembered(bool $afterClearing): bool
    {
        return $this->cookie->isInBrowser($this->request(), $this->session->state()['remembered'] ?? null);
    }

    protected function store(bool $hasNewSecret): void
    {
        if ($hasNewSecret) {
            $this->session->changeId();
            $this->cookie->noteNewSecret();
        }
        $this->session->setState($this->state());
    }

    protected function clear(): void
    {
        $this->isIncomplete = false;
        $this->session->clear();
        if ($this->savesToken()) {
            $this->session->dropCurrentToken();
        }
    }

    protected function detach(): void
    {
        $this->ignoreToken();
        $this->session->dropCurrentToken();
    }

    protected function others(): array
    {
        return array_filter($this->logins->all(), fn (self $other) => $other !== $this && !$other->isIncomplete);
    }

    protected function kind(): string
    {
        return $this->providers->kindOf($this->name);
    }

    protected function alike(): array
    {
        $isAlike = fn (self $other) => $other !== $this && $this->providers->areAlike($this->name, $other->name);

        return [$this, ...array_values(array_filter($this->logins->all(), $isAlike))];
    }

    protected function requirements(): array
    {
        return $this->session->requirements();
    }

    protected function storeRequirements(array $requirements): void
    {
        $this->session->setRequirements($requirements);
    }

    private function savesToken(): bool
    {
        return !$this->isIgnored && $this->session->savesToken();
    }

    /** Only the request's own firewall has verified that the account is unchanged. */
    private function isInUse(): bool
    {
        return !$this->isIncomplete && ($this->hasLoggedIn || $this->logins->ifProtected() === $this);
    }

    /** All firewalls put their "remember me" cookie into one attribute of the request. */
    private function ownsRememberMe(): bool
    {
        $loggedIn = array_filter($this->logins->all(), fn (self $one) => $one->hasLoggedIn);

        return $loggedIn === [] ? $this->logins->ifProtected() === $this : $this->hasLoggedIn;
    }

    private function admitStored(): void
    {
        $token = $this->session->storedToken();
        if ($token === null) {
            return;
        }
        $state = $this->session->state();
        $known = array_column($state['chain'] ?? [], 0);
        $found = $this->guarded(fn () => $this->ids->loginsOf($token, $known));
        if ($this->admitPending($token, $state, $found[0]) || !$this->admitSession($state, ...$found)) {
            return;
        }
        $this->cookie->resume($state['remembered'] ?? null, isOldLogin: $this->chain[0]->secret === null);
        if ($this->last()->isImpersonation) {
            $this->session->noteEntries();
        }
        $this->outlast($this->session->seconds());
    }

    /**
     * Admits a login that must stay pending. Its check has a TTL, and so does not make it a device.
     *
     * @param ?array<string, mixed> $state
     */
    private function admitPending(TokenInterface $token, ?array $state, Login $found): bool
    {
        $isIncomplete = ($state['isIncomplete'] ?? false) && AddOns::awaitsSecondFactor($token);
        if (!$isIncomplete && !($state['mayBeToken'] ?? false)) {
            return false;
        }
        $login = new Login(...$state['chain'][0]);
        // An impersonation in another firewall may be another person on the same browser.
        $address = array_column($this->requirements(), $this->name) === [] ? $this->address() : null;
        $check = fn () => $this->records->check($login, $this->session->seconds(), $address);
        if ($login->user !== $found->user || !$this->guarded($check)) {
            return false;
        }
        [$this->chain, $this->authenticatedAt] = [[$login], $state['authenticatedAt']];
        [$this->isIncomplete, $this->mayBeToken] = [$isIncomplete, !$isIncomplete];

        return true;
    }

    /** Records a change of the token that fired no event. Other firewalls' tokens can only change in the session. */
    private function followToken(): void
    {
        if ($this->isIgnored) {
            return;
        }
        $isCurrent = $this->savesToken();
        $token = $isCurrent ? $this->session->currentToken() : $this->session->storedToken();
        if ($token?->getUser() === null) {
            if ($isCurrent && $this->chain !== [] && ($this->isDeauthenticated || !$this->isImpersonator())) {
                $this->endLogin(Reason::APPLICATION);
            } else {
                $this->abandon($this->cookie->isInBrowser($this->request()));
            }

            return;
        }
        $hasCompleted = $this->isIncomplete && !AddOns::awaitsSecondFactor($token);
        if ($this->hasAccount($token) && $this->credentials->id === $this->user() && !$hasCompleted) {
            return;
        }
        $logins = $this->guarded(fn () => $this->ids->loginsOf($token, array_column($this->chain, 'user')));
        if (end($logins)->user !== $this->user() || $hasCompleted) {
            foreach ($logins as $login) {
                $this->record($login->user, $token, false);
            }
        }
    }

    private function record(string $user, TokenInterface $token, bool $isAuthenticated, bool $mayBeToken = false): void
    {
        if ($this->isIncomplete && $user !== $this->user()) {
            $this->endLogin(Reason::REPLACED);
        }
        // A device stays one while its user logs in again.
        $isDevice = !$this->isIncomplete && !$this->mayBeToken && ($this->chain[0]->user ?? null) === $user;
        $awaits = AddOns::awaitsSecondFactor($token);
        $enter = fn (?int $rememberedFor)
            => $this->enter($user, $isAuthenticated, $this->session->seconds(), $rememberedFor, $token->getUser(...));
        $this->ownsRememberMe() ? LoginCookie::withRememberMe($this->request(), $enter) : $enter(null);
        $this->isIncomplete = $awaits && !$isDevice && !end($this->chain)->isImpersonation;
        // The check of a pending login would shorten the TTL of a remembered one.
        $this->mayBeToken = $mayBeToken && !$isDevice && !$awaits && !LoginCookie::isRemembering($this->request());
        $this->authenticatedAt = $awaits ? 0 : $this->authenticatedAt;
        $this->save(false);
    }

    /** A logout also ends the user's logins from before the package, which a password alone must not. */
    private function endLogin(string $reason): void
    {
        if ($this->isIncomplete) {
            $this->guarded(fn () => $this->records->end($this->chain[0], $reason));
            [$this->chain, $this->isIncomplete] = [[], false];
        }
        $this->logOut($reason);
    }

    /** Whether another firewall's impersonation requires this login. */
    private function isImpersonator(): bool
    {
        $requires = fn (self $other) => $other->chain !== [] && isset($this->requirements()[$other->name][$this->name]);

        return array_filter($this->others(), $requires) !== [];
    }
}
