<?php

declare(strict_types=1);

namespace Holdfast\Symfony;

use Closure;
use Holdfast\Logins\Login;
use Symfony\Component\HttpFoundation\Cookie;
use Symfony\Component\HttpFoundation\Request;
use Symfony\Component\HttpFoundation\Response;
use Symfony\Component\Security\Http\RememberMe\ResponseListener;

/** @internal The cookie with a remembered login's secret, which is set and deleted with the "remember me" cookie. */
final class LoginCookie
{
    /** The default of `remember_me`. */
    private const REMEMBER_SECONDS = 31_536_000;

    public readonly string $name;
    private bool $hasNewSecret = false;
    /** The login is from before the package, so it may be remembered although it lacks this cookie. */
    private bool $isOldLogin = false;
    /** @var ?array{int, string, ?string, bool, ?string} the expiry, path, domain, Secure and SameSite */
    private ?array $attributes = null;

    public function __construct(string $context)
    {
        $this->name = 'holdfast_login_' . preg_replace('/\W/', '_', $context);
    }

    /**
     * Withholds a new "remember me" cookie unless the login gets its record.
     *
     * @param Closure(?int): void $record gets the seconds for which that cookie lasts
     */
    public static function withRememberMe(Request $request, Closure $record): void
    {
        $cookie = $request->attributes->get(ResponseListener::COOKIE_ATTR_NAME);
        $request->attributes->remove(ResponseListener::COOKIE_ATTR_NAME);
        $record($cookie?->getValue() ? $cookie->getMaxAge() : null);
        if ($cookie !== null) {
            $request->attributes->set(ResponseListener::COOKIE_ATTR_NAME, $cookie);
        }
    }

    /** Whether the response will set a "remember me" cookie. */
    public static function isRemembering(Request $request): bool
    {
        return (bool) $request->attributes->get(ResponseListener::COOKIE_ATTR_NAME)?->getValue();
    }

    /** @param ?array{int, string, ?string, bool, ?string} $attributes */
    public function resume(?array $attributes, bool $isOldLogin): void
    {
        [$this->attributes, $this->isOldLogin] = [$attributes, $isOldLogin];
    }

    /** @return ?array{int, string, ?string, bool, ?string} */
    public function attributes(): ?array
    {
        return $this->attributes;
    }

    public function noteNewSecret(): void
    {
        $this->hasNewSecret = true;
    }

    /**
     * A cookie with a path is missing from other firewalls' requests.
     *
     * @param ?array{int, string, ?string, bool, ?string} $stored its attributes in a session that was not resumed
     */
    public function isInBrowser(Request $request, ?array $stored = null): bool
    {
        return $request->cookies->has($this->name) || ($this->attributes[0] ?? $stored[0] ?? 0) > time();
    }

    /**
     * @param list<Login> $chain
     * @param bool $ownsRememberMe whether a "remember me" cookie in the response is this firewall's
     */
    public function send(Request $request, Response $response, array $chain, bool $ownsRememberMe): void
    {
        $isPresent = $request->cookies->has($this->name);
        $model = $ownsRememberMe ? $request->attributes->get(ResponseListener::COOKIE_ATTR_NAME) : null;
        // An impersonation is never remembered.
        if ($model?->getValue() && $chain !== [] && end($chain)->isImpersonation) {
            $request->attributes->remove(ResponseListener::COOKIE_ATTR_NAME);
            $model = null;
        }
        if ($model !== null) {
            $this->attributes = [
                $model->getExpiresTime(),
                $model->getPath(),
                $model->getDomain(),
                $model->isSecure(),
                $model->getSameSite(),
            ];
        } elseif (!$this->hasNewSecret || !($isPresent || $this->isOldLogin)) {
            return;
        }
        $default = [time() + self::REMEMBER_SECONDS, '/', null, $request->isSecure(), Cookie::SAMESITE_LAX];
        [$expires, $path, $domain, $isSecure, $sameSite] = $this->attributes ?? $default;
        $value = $expires > time() && $chain !== [] && !$chain[0]->isImpersonation ? $chain[0]->secret : null;
        if ($value !== null || $isPresent) {
            $cookie = new Cookie($this->name, $value, $expires, $path, $domain, $isSecure, true, false, $sameSite);
            $response->headers->setCookie($cookie);
        }
    }
}
