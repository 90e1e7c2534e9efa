<?php
// What the bundle sees of add-ons that Debian does not have: their names, and the order of their events.
namespace Scheb\TwoFactorBundle\Security\Authentication\Token {
    interface TwoFactorTokenInterface {}
}

namespace {
    use Scheb\TwoFactorBundle\Security\Authentication\Token\TwoFactorTokenInterface;
    use Symfony\Component\EventDispatcher\Attribute\AsEventListener;
    use Symfony\Component\HttpFoundation\RequestStack;
    use Symfony\Component\Security\Core\Authentication\Token\UsernamePasswordToken;
    use Symfony\Component\Security\Http\Event\AuthenticationTokenCreatedEvent;

    class AwaitingToken extends UsernamePasswordToken implements TwoFactorTokenInterface {}

    /** A login with the parameter `first-factor` gets a token that awaits a second one. A login without it stands for that one. */
    #[AsEventListener]
    class SecondFactor
    {
        public function __construct(private RequestStack $requests) {}

        public function __invoke(AuthenticationTokenCreatedEvent $event): void
        {
            if (!$this->requests->getMainRequest()->query->has('first-factor')) return;
            $token = $event->getAuthenticatedToken();
            $event->setAuthenticatedToken(new AwaitingToken($token->getUser(), $token->getFirewallName(), $token->getRoleNames()));
        }
    }

    /** An event of FOSUserBundle. */
    class UserEvent
    {
        public function __construct(private User $user) {}

        public function getUser(): User
        {
            return $this->user;
        }
    }

    class ShopMultiTenancyBundle extends Symfony\Component\HttpKernel\Bundle\Bundle {}
}
