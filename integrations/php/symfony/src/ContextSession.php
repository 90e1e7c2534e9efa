<?php

declare(strict_types=1);

namespace Holdfast\Symfony;

use Closure;
use Symfony\Component\HttpFoundation\Request;
use Symfony\Component\HttpFoundation\RequestStack;
use Symfony\Component\HttpFoundation\Session\Session;
use Symfony\Component\Security\Core\Authentication\Token\Storage\TokenStorageInterface;
use Symfony\Component\Security\Core\Authentication\Token\TokenInterface;
use Throwable;
use TypeError;

/** @internal What the request and its session hold for one context. `SymfonyInternals` verifies the names. */
final class ContextSession
{
    /** The request's attribute that makes a firewall save its token in the session. */
    public const FIREWALL_RUN = '_security_firewall_run';
    public const TOKEN_PREFIX = '_security_';
    private const STATE_PREFIX = '_holdfast_';
    /** One field for all contexts. */
    private const REQUIREMENTS = '_holdfast_:required';

    private readonly string $tokenField;
    private readonly string $stateField;
    private string $serializedToken = '';
    private ?TokenInterface $storedToken = null;
    /** @var array<string, mixed> */
    private array $noted = [];

    /** @param list<string> $contexts the names of all, including this one */
    public function __construct(
        string $context,
        private readonly array $contexts,
        private readonly TokenStorageInterface $tokens,
        private readonly RequestStack $requests,
        private readonly ?int $ttl,
    ) {
        $this->tokenField = self::TOKEN_PREFIX . $context;
        $this->stateField = self::STATE_PREFIX . $context;
    }

    public function request(): Request
    {
        return $this->requests->getMainRequest();
    }

    public function isStarted(): bool
    {
        return $this->request()->hasSession(true) && $this->request()->getSession()->isStarted();
    }

    /** How long an idle session lasts. */
    public function seconds(): int
    {
        // The session's storage applies its settings when it is created.
        $this->request()->getSession();

        return $this->ttl ?? max((int) ini_get('session.gc_maxlifetime'), (int) ini_get('session.cookie_lifetime'));
    }

    /** Whether the current token is this context's, so that its firewall will save it. */
    public function savesToken(): bool
    {
        return $this->request()->attributes->get(self::FIREWALL_RUN) === $this->tokenField;
    }

    public function keepStoredToken(): void
    {
        $this->request()->attributes->remove(self::FIREWALL_RUN);
    }

    public function currentToken(): ?TokenInterface
    {
        return $this->tokens->getToken();
    }

    public function dropCurrentToken(): void
    {
        $this->tokens->setToken(null);
    }

    /** The session's token, if it has a user. */
    public function storedToken(): ?TokenInterface
    {
        $serialized = (string) $this->read($this->tokenField);
        if ($serialized !== $this->serializedToken) {
            // The firewall also ignores a token that cannot be read, as when its user's class has been renamed.
            try {
                $token = @unserialize($serialized);
            } catch (TypeError) {
                $token = null;
            }
            $this->serializedToken = $serialized;
            $this->storedToken = $token instanceof TokenInterface && $token->getUser() !== null ? $token : null;
        }

        return $this->storedToken;
    }

    /** @return ?array<string, mixed> */
    public function state(): ?array
    {
        return $this->read($this->stateField);
    }

    /** @param array<string, mixed> $state */
    public function setState(array $state): void
    {
        $this->request()->getSession()->set($this->stateField, $state);
    }

    public function removeState(): void
    {
        $this->request()->getSession()->remove($this->stateField);
    }

    /** @return array<string, mixed> */
    public function requirements(): array
    {
        return $this->read(self::REQUIREMENTS) ?? [];
    }

    /** @param array<string, mixed> $requirements */
    public function setRequirements(array $requirements): void
    {
        $session = $this->request()->getSession();
        $requirements === [] ? $session->remove(self::REQUIREMENTS) : $session->set(self::REQUIREMENTS, $requirements);
    }

    /** Gives the session a new ID, unless this request already has. */
    public function changeId(): void
    {
        $session = $this->request()->getSession();
        $session->start();
        if ($session->getId() === $this->request()->cookies->get($session->getName())) {
            $session->migrate(true);
        }
    }

    /** Remembers what the session has now, for `removeNotedEntries`. */
    public function noteEntries(): void
    {
        $this->noted = $this->request()->getSession()->all();
    }

    /** Leaves the flash messages, the logins, and what this request has written. A second factor needs the target. */
    public function removeNotedEntries(): void
    {
        $session = $this->request()->getSession();
        foreach ($this->noted as $name => $value) {
            $isNeeded = $this->outlivesClearing("$name") || preg_match('/^_security\..+\.target_path$/', "$name");
            if (!$isNeeded && $session->get("$name") === $value) {
                $session->remove("$name");
            }
        }
    }

    public function clear(): void
    {
        $session = $this->request()->getSession();
        $kept = array_filter($session->all(), fn ($name) => $this->outlivesClearing("$name"), ARRAY_FILTER_USE_KEY);
        unset($kept[$this->tokenField], $kept[$this->stateField]);
        $session->invalidate();
        $session->replace(array_keys($kept) === [self::REQUIREMENTS] ? [] : $kept);
    }

    /** Using the session would make the response private, even if a lazy firewall never needs the user. */
    public function untracked(Closure $work): mixed
    {
        $session = $this->request()->getSession();
        if (!$session instanceof Session) {
            return $work();
        }
        $index = &$session->getUsageIndex();
        [$before, $index] = [$index, PHP_INT_MIN];
        try {
            return $work();
        } finally {
            $setsCookie = $session->getId() !== $this->request()->cookies->get($session->getName());
            $index = $before + (int) ($setsCookie && !$this->request()->attributes->get('_stateless'));
        }
    }

    /** After an error, Symfony would save the session with a new timestamp, and so undo another request's changes. */
    public function unsavedOnError(Closure $check): mixed
    {
        try {
            return $check();
        } catch (Throwable $error) {
            // If another firewall's refusal has changed the ID, only this request has the remaining logins.
            if (session_id() === $this->request()->cookies->get(session_name())) {
                session_abort();
            }
            throw $error;
        }
    }

    /** Other firewalls keep their logins, and a login form that is being sent must still pass its CSRF check. */
    private function outlivesClearing(string $name): bool
    {
        $fieldsOf = fn (string $context) => [self::TOKEN_PREFIX . $context, self::STATE_PREFIX . $context];

        return in_array($name, array_merge([self::REQUIREMENTS], ...array_map($fieldsOf, $this->contexts)), true)
            || (str_starts_with($name, '_csrf') && !$this->request()->isMethodSafe());
    }

    /** Starts no session for a visitor who has none. */
    private function read(string $field): mixed
    {
        $hasSession = $this->isStarted() || $this->request()->hasPreviousSession();

        return $hasSession ? $this->untracked(fn () => $this->request()->getSession()->get($field)) : null;
    }
}
