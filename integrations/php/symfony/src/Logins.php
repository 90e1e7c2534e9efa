<?php

declare(strict_types=1);

namespace Holdfast\Symfony;

use Holdfast\Logins\LoginsException;
use Psr\Container\ContainerInterface;
use Psr\Log\LoggerInterface;
use Symfony\Bundle\SecurityBundle\Security;
use Symfony\Component\HttpFoundation\RequestStack;
use Symfony\Component\Security\Core\Authentication\Token\Storage\TokenStorageInterface;
use Symfony\Contracts\Service\ResetInterface;

/**
 * The devices of the current firewall's user. `firewall()` selects another firewall.
 *
 * @method list<\Holdfast\Logins\Device> devices()
 * @method list<\Holdfast\Logins\Device> devicesOf(string $user)
 * @method bool end(string|\Stringable $id)
 * @method int endOthers()
 * @method int endAll(string $user)
 * @method bool isConfirmed()
 * @method void confirm()
 * @method void markAsMachine()
 * @method void start()
 */
final class Logins implements ResetInterface
{
    /** @var array<string, FirewallLogins> by the firewalls' contexts */
    private array $contexts = [];

    /** @param ContainerInterface $firewalls has the FirewallConfig of each firewall that is not stateless */
    public function __construct(
        private readonly Connections $connections,
        private readonly ContainerInterface $firewalls,
        private readonly ?Security $security,
        private readonly ?TokenStorageInterface $tokens,
        private readonly RequestStack $requests,
        private readonly LoggerInterface $logger,
        private readonly ?int $ttl,
    ) {
    }

    /** @param list<mixed> $arguments */
    public function __call(string $method, array $arguments): mixed
    {
        return $this->firewall()->$method(...$arguments);
    }

    /** Without a name, it is the request's firewall, or else `main`. */
    public function firewall(?string $name = null): FirewallLogins
    {
        $context = $this->contextOf($name ?? $this->protectedName() ?? 'main');

        return $this->contexts[$context] ??= new FirewallLogins(
            $this->connections->records($context),
            $this->logger,
            $context,
            $this->tokens,
            $this->requests,
            $this->ttl,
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
