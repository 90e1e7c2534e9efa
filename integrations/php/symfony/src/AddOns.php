<?php

declare(strict_types=1);

namespace Holdfast\Symfony;

use Holdfast\Logins\Reason;
use Scheb\TwoFactorBundle\Security\Authentication\Token\TwoFactorTokenInterface;
use Symfony\Component\EventDispatcher\EventSubscriberInterface;
use Symfony\Component\Security\Core\Authentication\Token\TokenInterface;

/** @internal What scheb/2fa and FOSUserBundle tell about a login. Neither has to be installed. */
final class AddOns implements EventSubscriberInterface
{
    public function __construct(private readonly Logins $logins)
    {
    }

    public static function awaitsSecondFactor(?TokenInterface $token): bool
    {
        return $token instanceof TwoFactorTokenInterface;
    }

    public static function getSubscribedEvents(): array
    {
        return [
            // It follows a registration or a reset.
            'fos_user.security.implicit_login' => 'onImplicitLogin',
            // Before the user is logged in.
            'fos_user.resetting.reset.completed' => ['onReset', 512],
        ];
    }

    public function onImplicitLogin(object $event): void
    {
        $this->logins->ifProtected()?->markAsAuthenticated($event->getUser());
    }

    public function onReset(object $event): void
    {
        if ($this->logins->ifProtected() !== null) {
            $this->logins->endAll($event->getUser(), Reason::PASSWORD_CHANGE);
        }
    }
}
