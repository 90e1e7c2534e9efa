<?php

declare(strict_types=1);

namespace Holdfast\Symfony;

use Symfony\Component\HttpFoundation\Request;
use Symfony\Component\Security\Http\Authenticator\AccessTokenAuthenticator;
use Symfony\Component\Security\Http\Authenticator\AuthenticatorInterface;
use Symfony\Component\Security\Http\Authenticator\Debug\TraceableAuthenticator;
use Symfony\Component\Security\Http\Authenticator\InteractiveAuthenticatorInterface;
use Symfony\Component\Security\Http\Authenticator\Passport\Badge\UserBadge;
use Symfony\Component\Security\Http\Event\LoginSuccessEvent;
use Throwable;

/** @internal Tells whether a client sends its credentials with each request, as with an API token or HTTP Basic. */
final class ApiTokens
{
    /** The names under which a request has that header, or parts of it. */
    private const AUTHORIZATION = [
        'Authorization',
        'HTTP_AUTHORIZATION',
        'REDIRECT_HTTP_AUTHORIZATION',
        'PHP_AUTH_USER',
        'PHP_AUTH_PW',
        'PHP_AUTH_DIGEST',
    ];

    /** An authenticator for tokens lets the request continue, but so do some for browsers. */
    public static function isPossible(LoginSuccessEvent $event): bool
    {
        $authenticator = self::authenticatorOf($event);

        return $event->getResponse() === null
            && !($authenticator instanceof InteractiveAuthenticatorInterface && $authenticator->isInteractive());
    }

    public static function isCertain(LoginSuccessEvent $event): bool
    {
        $authenticator = self::authenticatorOf($event);

        return self::isPossible($event)
            && ($authenticator instanceof AccessTokenAuthenticator || self::usedHeader($authenticator, $event));
    }

    private static function authenticatorOf(LoginSuccessEvent $event): AuthenticatorInterface
    {
        $authenticator = $event->getAuthenticator();

        return $authenticator instanceof TraceableAuthenticator ? $authenticator->getAuthenticator() : $authenticator;
    }

    /**
     * Whether the credentials were in the header `Authorization`. A browser also sends it for other reasons, such as a
     * web server's own password protection. In doubt, it counts as a token, which must not get a session.
     */
    private static function usedHeader(AuthenticatorInterface $authenticator, LoginSuccessEvent $event): bool
    {
        $request = $event->getRequest();
        if (!$request->headers->has('Authorization')) {
            return false;
        }
        $without = clone $request;
        foreach (self::AUTHORIZATION as $name) {
            $without->headers->remove($name);
            $without->server->remove($name);
        }
        if (!self::supports($authenticator, $without)) {
            return true;
        }
        $needsParameter = !self::supports($authenticator, $without->duplicate(query: [], request: []));
        $user = $event->getPassport()->getBadge(UserBadge::class)?->getUserIdentifier();
        $namesAnotherUser = $request->getUser() !== null && $request->getUser() !== $user;

        return !$needsParameter && !$namesAnotherUser;
    }

    /** An authenticator may throw at a request that its own clients never send. */
    private static function supports(AuthenticatorInterface $authenticator, Request $request): bool
    {
        try {
            return $authenticator->supports($request) !== false;
        } catch (Throwable) {
            return false;
        }
    }
}
