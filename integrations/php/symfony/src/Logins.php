<?php

declare(strict_types=1);

namespace Holdfast\Symfony;

use Closure;
use Holdfast\Logins\LoginsException;
use Holdfast\Logins\Reason;
use Psr\Log\LoggerInterface;
use Symfony\Bundle\SecurityBundle\Security;
use Symfony\Component\HttpFoundation\RequestStack;
use Symfony\Component\Security\Core\Authentication\Token\Storage\TokenStorageInterface;
use Symfony\Component\Security\Core\User\UserInterface;
use Symfony\Contracts\Service\ResetInterface;
use Symfony\Contracts\Service\ServiceProviderInterface;

/**
 * The devices of the current firewall's user. `firewall()` selects another firewall.
 *
 * @method list<\Holdfast\Logins\Device> devices()
 * @method list<\Holdfast\Logins\Device> devicesOf(UserInterface|string $user)
 * @method bool end(string|\Stringable $id)
 * @method int endOthers()
 * @method bool isConfirmed()
 * @method void confirm()
 * @method void markAsAuthenticated(UserInterface|string $user)
 * @method void markAsMachine()
 * @method void start()
 */
final class Logins implements ResetInterface
{
    /** @var array<string, FirewallLogins> by the firewalls' contexts */
    private array $contexts = [];

    /**
     * @param ServiceProviderInterface $firewalls has the FirewallConfig of each firewall that is not stateless
     * @param Closure $provider returns the chain of all user providers, if there is one
     */
    public function __construct(
        private readonly Connections $connections,
        private readonly ServiceProviderInterface $firewalls,
        private readonly ?Security $security,
        private readonly ?TokenStorageInterface $tokens,
        private readonly RequestStack $requests,
        private readonly LoggerInterface $logger,
        private readonly ?int $ttl,
        private readonly Closure $provider,
    ) {
    }

    /** @param list<mixed> $arguments */
    public function __call(string $method, array $arguments): mixed
    {
        return $this->firewall()->$method(...$arguments);
    }

    /**
     * Ends all logins of any user, also in the other firewalls that have the same provider, and returns their number.
     *
     * @param UserInterface|string $user
     */
    public function endAll(mixed $user, string $reason = Reason::APPLICATION): int
    {
        $own = $this->firewall();
        $alike = array_filter($this->all(), fn (FirewallLogins $other) => $other->hasUsersOf($own));

        return array_sum(array_map(fn (FirewallLogins $logins) => $logins->endAll($user, $reason), $alike));
    }

    /** Without a name, it is the request's firewall, or else `main`. */
    public function firewall(?string $name = null): FirewallLogins
    {
        $name ??= $this->protectedName() ?? 'main';
        $context = $this->contextOf($name);

        return $this->contexts[$context] ??= new FirewallLogins(
            $records = $this->connections->records($context),
            $this->logger,
            $context,
            $this,
            new ContextSession($context, $this->tokens, $this->requests, $this->ttl),
            new UserIds($records, $this->provider, $this->firewalls->get($name)->getProvider() ?? $context),
        );
    }

    /** @internal */
    public function contextOf(string $name): string
    {
        return $this->firewalls->has($name)
            ? $this->firewalls->get($name)->getContext() ?? $name
            : throw new LoginsException("there is no firewall \"$name\" that keeps logins in the session.");
    }

    /** @internal The logins of the named firewall, or of the request's. Null if it is stateless. */
    public function ifProtected(?string $name = null): ?FirewallLogins
    {
        $name ??= $this->protectedName();

        return $name !== null && $this->firewalls->has($name) ? $this->firewall($name) : null;
    }

    /** @internal Checks the session's logins in all firewalls, since any code can read them. */
    public function open(): void
    {
        foreach ($this->all() as $logins) {
            $logins->open();
        }
    }

    /**
     * @internal
     * @return array<string, FirewallLogins> by context
     */
    public function all(): array
    {
        array_map($this->firewall(...), array_keys($this->firewalls->getProvidedServices()));

        return $this->contexts;
    }

    /**
     * @internal
     * @return array<string, FirewallLogins>
     */
    public function inUse(): array
    {
        return $this->contexts;
    }

    public function reset(): void
    {
        $this->contexts = [];
    }

    private function protectedName(): ?string
    {
        $request = $this->requests->getMainRequest();
        $name = $request === null ? null : $this->security?->getFirewallConfig($request)?->getName();

        return $name !== null && $this->firewalls->has($name) ? $name : null;
    }
}
