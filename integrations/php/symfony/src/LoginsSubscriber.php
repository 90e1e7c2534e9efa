<?php

declare(strict_types=1);

namespace Holdfast\Symfony;

use Symfony\Component\EventDispatcher\EventSubscriberInterface;
use Symfony\Component\HttpFoundation\Request;
use Symfony\Component\HttpFoundation\RequestStack;
use Symfony\Component\HttpKernel\Event\RequestEvent;
use Symfony\Component\HttpKernel\Event\ResponseEvent;
use Symfony\Component\HttpKernel\KernelEvents;
use Symfony\Component\Security\Core\Authentication\Token\RememberMeToken;
use Symfony\Component\Security\Http\Event\AuthenticationTokenCreatedEvent;
use Symfony\Component\Security\Http\Event\CheckPassportEvent;
use Symfony\Component\Security\Http\Event\LoginSuccessEvent;
use Symfony\Component\Security\Http\Event\LogoutEvent;
use Symfony\Component\Security\Http\Event\TokenDeauthenticatedEvent;
use WeakMap;

/** @internal */
final class LoginsSubscriber implements EventSubscriberInterface
{
    /** @var WeakMap<object, 'credentials'|'cookie'> what each passport proves, unless Security::login() made it */
    private WeakMap $passports;
    /** @var WeakMap<Request, bool> whether the kernel has dispatched each main request, or a job has made it up */
    private WeakMap $requests;

    public function __construct(
        private readonly Logins $logins,
        private readonly ?SessionLoads $loads,
        private readonly RequestStack $stack,
    ) {
        $this->passports = new WeakMap();
        $this->requests = new WeakMap();
    }

    public static function getSubscribedEvents(): array
    {
        return [
            // The second is just before the firewall, which has no event for a token from the session.
            KernelEvents::REQUEST => [['onDispatch', 4096], ['onRequest', 9]],
            CheckPassportEvent::class => 'onCheckPassport',
            // Before a bundle for two factors wraps the token.
            AuthenticationTokenCreatedEvent::class => ['onTokenCreated', 512],
            // After the "remember me" cookie has been made.
            LoginSuccessEvent::class => ['onLogin', -128],
            // Before the session is deleted, so that a failed logout can be repeated.
            LogoutEvent::class => ['onLogout', 512],
            TokenDeauthenticatedEvent::class => 'onDeauthenticated',
            // Before the firewall saves its token.
            KernelEvents::RESPONSE => ['onResponse', 1],
        ];
    }

    public function onDispatch(RequestEvent $event): void
    {
        $this->requests[$event->getRequest()] = true;
    }

    public function onRequest(RequestEvent $event): void
    {
        if (!$event->isMainRequest()) {
            return;
        }
        $this->logins->reset();
        if ($this->logins->ifProtected() !== null) {
            $this->logins->open();
        } else {
            $this->loads?->beforeUse($event->getRequest(), $this->logins->open(...));
        }
    }

    public function onCheckPassport(CheckPassportEvent $event): void
    {
        $this->passports[$event->getPassport()] = 'credentials';
    }

    public function onTokenCreated(AuthenticationTokenCreatedEvent $event): void
    {
        $token = $event->getAuthenticatedToken();
        if ($token instanceof RememberMeToken) {
            $this->passports[$event->getPassport()] = 'cookie';
            $this->logins->ifProtected($token->getFirewallName())?->recall($token);
        }
    }

    public function onLogin(LoginSuccessEvent $event): void
    {
        $request = $this->stack->getMainRequest() ?? $event->getRequest();
        if (!isset($this->requests[$request])) {
            // The job's previous request may have had another user.
            $this->logins->reset();
            $this->requests[$request] = false;
        }
        $logins = $this->logins->ifProtected($event->getFirewallName());
        if (!$this->requests[$request]) {
            $logins?->markAsMachine();
        }
        $proof = $this->passports[$event->getPassport()] ?? null;
        if ($proof === 'credentials' && ApiTokens::isCertain($event)) {
            $logins?->ignoreToken();
        } elseif ($proof !== 'cookie' && $logins !== null) {
            // Security::login() can name a firewall although the request has none.
            $this->logins->open();
            $mayBeToken = $proof === 'credentials' && ApiTokens::isPossible($event);
            $logins->loggedIn($event->getAuthenticatedToken(), $proof === 'credentials', $mayBeToken);
        }
    }

    public function onLogout(): void
    {
        $this->logins->ifProtected()?->loggedOut();
    }

    public function onDeauthenticated(): void
    {
        $this->logins->ifProtected()?->deauthenticated();
    }

    public function onResponse(ResponseEvent $event): void
    {
        if (!$event->isMainRequest()) {
            return;
        }
        $contexts = $this->logins->inUse();
        $own = array_filter($contexts, fn (FirewallLogins $logins) => $logins === $this->logins->ifProtected());
        // A login that the request's user has begun in another firewall must be recorded before that user leaves. An
        // impersonation that ends here then releases the other firewalls' records, so those are settled once more.
        $others = array_values(array_diff_key($contexts, $own));
        foreach ([...$others, ...array_values($own), ...$others] as $logins) {
            $logins->settleRecords($event->getResponse());
        }
        foreach ($contexts as $logins) {
            $logins->settleResponse($event->getResponse());
        }
        $this->logins->noteResponse();
    }
}
