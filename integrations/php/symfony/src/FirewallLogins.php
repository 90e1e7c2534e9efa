<?php

declare(strict_types=1);

namespace Holdfast\Symfony;

use Closure;
use Error;
use Holdfast\Logins\Login;
use Holdfast\Logins\Records;
use Holdfast\Logins\SessionLogins;
use Psr\Log\LoggerInterface;
use Symfony\Component\HttpFoundation\Cookie;
use Symfony\Component\HttpFoundation\Request;
use Symfony\Component\HttpFoundation\RequestStack;
use Symfony\Component\HttpFoundation\Response;
use Symfony\Component\HttpFoundation\Session\Session;
use Symfony\Component\Security\Core\Authentication\Token\Storage\TokenStorageInterface;
use Symfony\Component\Security\Core\Authentication\Token\SwitchUserToken;
use Symfony\Component\Security\Core\Authentication\Token\TokenInterface;
use Symfony\Component\Security\Core\Exception\AuthenticationException;
use Symfony\Component\Security\Core\User\EquatableInterface;
use Symfony\Component\Security\Core\User\PasswordAuthenticatedUserInterface;
use Symfony\Component\Security\Http\RememberMe\ResponseListener;
use TypeError;

/** One request's logins in one firewall, or in the firewalls that share a context. */
final class FirewallLogins extends SessionLogins
{
    /** @internal The request's attribute that makes a firewall save its token in the session. */
    public const FIREWALL_RUN = '_security_firewall_run';
    /** The default of `remember_me`. */
    private const REMEMBER_SECONDS = 31_536_000;

    private readonly string $tokenField;
    private readonly string $field;
    private readonly string $cookie;
    private bool $isOpen = false;
    /** The request's token is not a login, so the session keeps the one that it has. */
    private bool $isIgnored = false;
    private bool $hasNewSecret = false;
    /** The login is from before the package, so it may be remembered although it lacks the package's cookie. */
    private bool $isOldLogin = false;
    /** @var ?array{int, string, ?string, bool, ?string} the expiry, path, domain, Secure and SameSite of the cookie */
    private ?array $remembered = null;
    /** @var ?array{string, string} the session's user, and the password's hash that the firewall compares */
    private ?array $password = null;

    public function __construct(
        Records $records,
        LoggerInterface $logger,
        string $context,
        private readonly TokenStorageInterface $tokens,
        private readonly RequestStack $requests,
        private readonly ?int $ttl,
    ) {
        parent::__construct($records, $logger);
        $this->tokenField = "_security_$context";
        $this->field = "_holdfast_$context";
        $this->cookie = 'holdfast_login_' . preg_replace('/\W/', '_', $context);
    }

    public function start(): void
    {
        if (!$this->isOpen) {
            return;
        }
        // This makes a lazy firewall authenticate.
        $token = $this->tokens->getToken();
        if (!$this->savesToken()) {
            return;
        }
        if ($token?->getUser() === null) {
            $this->logOut();
        } elseif ($token->getUserIdentifier() !== $this->user()) {
            foreach (self::loginsOf($token) as $login) {
                $this->enter($login->user, false, $this->sessionSeconds(), null);
            }
        }
    }

    public function isConfirmed(): bool
    {
        $this->start();

        return parent::isConfirmed();
    }

    /** @internal Checks the login of the session, before the firewall reads it. */
    public function open(): void
    {
        if ($this->isOpen) {
            return;
        }
        $this->isOpen = true;
        if (!$this->request()->hasPreviousSession()) {
            return;
        }
        $this->untracked(function (): void {
            $session = $this->request()->getSession();
            // The firewall also ignores a token that cannot be read, as when its user's class has been renamed.
            try {
                $token = @unserialize((string) $session->get($this->tokenField));
            } catch (TypeError) {
                return;
            }
            if (!$token instanceof TokenInterface || $token->getUser() === null) {
                return;
            }
            $state = $session->get($this->field);
            if ($this->admitSession($state, ...self::loginsOf($token))) {
                $this->remembered = $state['remembered'] ?? null;
                $this->isOldLogin = $this->chain[0]->secret === null;
                $this->password = self::passwordOf($token);
            }
        });
    }

    /**
     * @internal Checks the login of a valid "remember me" cookie.
     * @throws AuthenticationException which makes the firewall delete that cookie, and continue without a user
     */
    public function recall(string $user): void
    {
        if (!$this->admitRemembered($user, $this->cookie)) {
            throw new AuthenticationException('This login has ended.');
        }
        $this->store(true);
    }

    /** @internal */
    public function loggedIn(TokenInterface $token, bool $isAuthenticated): void
    {
        // Security::login() can name another firewall than the request's.
        $this->open();
        if ($isAuthenticated) {
            // A login can rehash the password, which is no change.
            $this->password = null;
        }
        $cookie = $this->request()->attributes->get(ResponseListener::COOKIE_ATTR_NAME);
        $rememberedFor = $cookie?->getValue() ? $cookie->getMaxAge() : null;
        $user = $this->guarded(fn () => Login::userOf($token->getUserIdentifier()));
        // A login without a record must not be remembered.
        $this->request()->attributes->remove(ResponseListener::COOKIE_ATTR_NAME);
        $this->enter($user, $isAuthenticated, $this->sessionSeconds(), $rememberedFor);
        if ($cookie !== null) {
            $this->request()->attributes->set(ResponseListener::COOKIE_ATTR_NAME, $cookie);
        }
    }

    /** @internal */
    public function loggedOut(): void
    {
        $this->logOut();
        if ($this->request()->hasPreviousSession()) {
            $this->request()->getSession()->remove($this->field);
        }
    }

    /** @internal */
    public function ignoreToken(): void
    {
        $this->isIgnored = true;
        $this->request()->attributes->remove(self::FIREWALL_RUN);
    }

    /** @internal Makes the records and the package's cookie match the token, at the end of the request. */
    public function settle(Response $response): void
    {
        if (!$this->isOpen || $this->isIgnored) {
            return;
        }
        // If the firewall has failed to load the user, as in an outage of SQL, the missing token is no logout.
        if ($response->isServerError() && $this->savesToken() && $this->chain !== [] && !$this->tokens->getToken()) {
            $this->request()->attributes->remove(self::FIREWALL_RUN);
        }
        if ($this->savesToken()) {
            $this->start();
            if ($this->hasChangedPassword()) {
                $this->password = null;
                $this->renewAndEndOthers();
            }
        }
        $this->sendCookie($response);
        // The application may have emptied the session, into which the firewall saves its token again.
        if ($this->savesToken() && $this->chain !== [] && $this->chain[0]->secret !== null) {
            $this->untracked(fn () => $this->store(false));
        }
    }

    protected function request(): Request
    {
        return $this->requests->getMainRequest();
    }

    protected function state(): array
    {
        return [...parent::state(), 'remembered' => $this->remembered];
    }

    protected function store(bool $hasNewSecret): void
    {
        $session = $this->request()->getSession();
        $session->start();
        if ($hasNewSecret && $session->getId() === $this->request()->cookies->get($session->getName())) {
            $session->migrate(true);
        }
        $this->hasNewSecret = $this->hasNewSecret || $hasNewSecret;
        $session->set($this->field, $this->state());
    }

    protected function clear(): void
    {
        $session = $this->request()->getSession();
        // Other firewalls keep their logins, and a login form that is being sent must still pass its CSRF check.
        $pattern = $this->request()->isMethodSafe() ? '/^_(security|holdfast)_/' : '/^_(security_|holdfast_|csrf)/';
        $kept = array_filter($session->all(), fn ($name) => preg_match($pattern, "$name"), ARRAY_FILTER_USE_KEY);
        unset($kept[$this->tokenField], $kept[$this->field]);
        $session->invalidate();
        $session->replace($kept);
        if ($this->savesToken()) {
            $this->tokens->setToken(null);
        }
    }

    protected function detach(): void
    {
        $this->ignoreToken();
        $this->tokens->setToken(null);
    }

    private function savesToken(): bool
    {
        return !$this->isIgnored && $this->request()->attributes->get(self::FIREWALL_RUN) === $this->tokenField;
    }

    /** Sets or deletes the package's cookie together with the "remember me" cookie, and replaces its secret. */
    private function sendCookie(Response $response): void
    {
        $model = $this->request()->attributes->get(ResponseListener::COOKIE_ATTR_NAME);
        $isPresent = $this->request()->cookies->has($this->cookie);
        $secret = $this->chain[0]->secret ?? null;
        if ($model !== null) {
            $this->remembered = [
                $model->getExpiresTime(),
                $model->getPath(),
                $model->getDomain(),
                $model->isSecure(),
                $model->getSameSite(),
            ];
        } elseif (!$this->hasNewSecret || !($isPresent || $this->isOldLogin)) {
            return;
        }
        $default = [time() + self::REMEMBER_SECONDS, '/', null, $this->request()->isSecure(), Cookie::SAMESITE_LAX];
        [$expires, $path, $domain, $isSecure, $sameSite] = $this->remembered ?? $default;
        $value = $expires > time() ? $secret : null;
        if ($value !== null || $isPresent) {
            $cookie = new Cookie($this->cookie, $value, $expires, $path, $domain, $isSecure, true, false, $sameSite);
            $response->headers->setCookie($cookie);
        }
    }

    /** The firewall has refused the session if the password changed earlier, so a difference is this request's work. */
    private function hasChangedPassword(): bool
    {
        $token = $this->tokens->getToken();
        [$user, $hash] = ($token === null ? null : self::passwordOf($token)) ?? [null, ''];

        return $this->password !== null && $user === $this->password[0] && $user === $this->user()
            // A user class may serialize only a checksum of the hash.
            && !in_array($this->password[1], [$hash, hash('crc32c', $hash)], true);
    }

    /** Reading the session would make the response private, even if a lazy firewall never needs the user. */
    private function untracked(Closure $work): void
    {
        $session = $this->request()->getSession();
        if (!$session instanceof Session) {
            $work();

            return;
        }
        $index = &$session->getUsageIndex();
        [$before, $index] = [$index, PHP_INT_MIN];
        try {
            $work();
        } finally {
            $setsCookie = $session->getId() !== $this->request()->cookies->get($session->getName());
            $index = $before + (int) ($setsCookie && !$this->request()->attributes->get('_stateless'));
        }
    }

    private function sessionSeconds(): int
    {
        // The session's storage applies its settings when it is created.
        $this->request()->getSession();

        return $this->ttl ?? max((int) ini_get('session.gc_maxlifetime'), (int) ini_get('session.cookie_lifetime'));
    }

    /** @return list<Login> */
    private static function loginsOf(TokenInterface $token): array
    {
        $original = $token instanceof SwitchUserToken ? self::loginsOf($token->getOriginalToken()) : [];

        return [...$original, new Login($token->getUserIdentifier(), isImpersonation: $original !== [])];
    }

    /** @return ?array{string, string} */
    private static function passwordOf(TokenInterface $token): ?array
    {
        $user = $token->getUser();
        $isCompared = $user instanceof PasswordAuthenticatedUserInterface && !$user instanceof EquatableInterface;
        // A user that was serialized without its password can have an uninitialized property.
        try {
            $hash = $isCompared ? $user->getPassword() : null;
        } catch (Error) {
            $hash = null;
        }

        return $hash === null ? null : [$token->getUserIdentifier(), $hash];
    }
}
