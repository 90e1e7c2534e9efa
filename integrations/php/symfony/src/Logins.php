<?php

declare(strict_types=1);

namespace Holdfast\Symfony;

use Closure;
use Doctrine\ORM\EntityManagerInterface;
use Holdfast\Logins\Device;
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
 * The devices of the current firewall's user, in all firewalls that have her. `firewall()` selects another firewall.
 *
 * @method list<Device> devices()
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
    private bool $hasResponded = false;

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
        private readonly UserProviders $providers,
        private readonly DoctrineAccounts $doctrine,
    ) {
    }

    /** @param list<mixed> $arguments */
    public function __call(string $method, array $arguments): mixed
    {
        return $this->firewall()->$method(...$arguments);
    }

    /**
     * @param UserInterface|string $user
     * @return list<Device> any user's devices, oldest first
     */
    public function devicesOf(mixed $user): array
    {
        return $this->firewallOf($user)->devicesOf($user);
    }

    /**
     * Ends all logins of any user, and returns their number.
     *
     * @param UserInterface|string $user
     */
    public function endAll(mixed $user, string $reason = Reason::APPLICATION): int
    {
        return $this->firewallOf($user)->endAll($user, $reason);
    }

    /** Without a name, it is the request's firewall, or else `main`. */
    public function firewall(?string $name = null): FirewallLogins
    {
        return $this->ofContext($this->contextOf($name ?? $this->protectedName() ?? 'main'));
    }

    /** @internal */
    public function ids(): UserIds
    {
        return new UserIds($this->connections->records('main'), $this->provider);
    }

    /**
     * @internal Ends the logins of an account that Doctrine has changed, in every firewall that can have it.
     * @param ?Credentials $after is null if the account is deleted
     */
    public function entityChanged(EntityChange $change, ?Credentials $after): void
    {
        // A copy without the request's logins ends this device like any other, and leaves the request its user. After
        // the response, the device cannot get new cookies. After a deletion, `Security::logout()` needs that user.
        $logins = $this;
        if ($this->hasResponded || $after === null) {
            ($logins = clone $this)->reset();
            array_map(fn (FirewallLogins $own) => $own->hasDeletedAccount = true, $this->contexts);
        }
        $contexts = $this->contextsOf($change->user, $change->manager);
        while (($context = array_shift($contexts)) !== null) {
            $logins->ofContext($context)->accountChanged($change->before, $after);
            $contexts = array_filter($contexts, fn (string $other) => !$this->providers->areAlike($context, $other));
        }
    }

    /** @internal */
    public function noteResponse(): void
    {
        $this->hasResponded = true;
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
        [$this->contexts, $this->hasResponded] = [[], false];
    }

    private function ofContext(string $context): FirewallLogins
    {
        return $this->contexts[$context] ??= new FirewallLogins(
            $this->connections->records($context),
            $this->logger,
            $context,
            $this,
            new ContextSession($context, $this->providers->contexts(), $this->tokens, $this->requests, $this->ttl),
            $this->ids(),
            $this->providers,
            $this->doctrine,
        );
    }

    /** An administrator's firewall may not have the users whom she manages. */
    private function firewallOf(mixed $user): FirewallLogins
    {
        $context = $user instanceof UserInterface ? $this->contextsOf($user)[0] ?? null : null;

        return $context === null ? $this->firewall() : $this->ofContext($context);
    }

    /** @return list<string> the contexts that can have this user. That of the request comes first, and then `main`. */
    private function contextsOf(UserInterface $user, ?EntityManagerInterface $manager = null): array
    {
        $names = array_filter([$this->protectedName() ?? 'main', 'main'], $this->firewalls->has(...));
        $first = array_map($this->contextOf(...), $names);
        $contexts = $this->providers->contextsOf($user, $manager);

        return array_values(array_unique([...array_intersect($first, $contexts), ...$contexts]));
    }

    private function protectedName(): ?string
    {
        $request = $this->requests->getMainRequest();
        $name = $request === null ? null : $this->security?->getFirewallConfig($request)?->getName();

        return $name !== null && $this->firewalls->has($name) ? $name : null;
    }
}
