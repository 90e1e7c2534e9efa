<?php

declare(strict_types=1);

namespace Holdfast\Logins;

use Closure;
use Psr\Log\LoggerInterface;
use Symfony\Component\HttpFoundation\Request;
use Symfony\Component\HttpKernel\Exception\HttpException;
use Throwable;

/** One request's logins in one guard or firewall. A subclass connects them to its framework's session and cookies. */
abstract class SessionLogins
{
    use AcrossGuards;
    use Checks;
    use DeviceCalls;

    protected const CONFIRMATION_SECONDS = 600;

    /** @internal It may have been a guest's, and `markAsAuthenticated` may yet follow the login that replaces it. */
    public bool $hasDeletedAccount = false;
    /** @var list<Login> the device's own login, followed by any impersonations. All of their records must exist. */
    protected array $chain = [];
    protected int $authenticatedAt = 0;
    /** @var list<Login> the chain that somebody else ended while this request ran. Only credentials replace it. */
    private array $ended = [];
    /** The TTL of the device's record, if this request has created it. A check with a TTL leaves it pending. */
    private ?int $createdFor = null;
    /** The session's TTL that the records are known to outlast. */
    protected int $coveredTtl = 0;
    private bool $isMachine = false;
    /** The user whom the application has authenticated in this request. */
    private ?User $proven = null;
    /** Repeats this request's last login with proof, if it had none. */
    private ?Closure $enterWithProof = null;
    /** @var list<array{SessionLogins, Login}> the logins behind the impersonation that the request came with */
    private array $impersonators = [];
    private bool $hasReturned = false;

    /** @param string $name the guard's name, as `others()` of the other guards has it */
    public function __construct(
        protected readonly Records $records,
        private readonly LoggerInterface $logger,
        protected readonly string $name = '',
    ) {
    }

    /** Records a login that fired no event, at once instead of at the end of the request. */
    abstract public function start(): void;

    /** Call this before the login of a program that returns its cookies. The limit on devices does not count it. */
    public function markAsMachine(): void
    {
        $this->isMachine = true;
    }

    /**
     * Says that this request has verified the user's identity, as by single sign-on, so that logging this user in is no
     * impersonation. Call it before or after that login.
     */
    public function markAsAuthenticated(mixed $user): void
    {
        $this->proven = $this->identify($user);
        if ($this->proven->is($this->owner())) {
            $this->enterWithProof?->__invoke();
        }
    }

    abstract protected function request(): Request;

    /** Writes `state()` into the session. With a new secret, it also changes the session's ID. */
    abstract protected function store(bool $hasNewSecret): void;

    /** Empties the session, and leaves the request without a user. It must not run the framework's logout. */
    abstract protected function clear(): void;

    /** Leaves the request without a user after an error, while the browser keeps the login that it came with. */
    abstract protected function detach(): void;

    /** Whose records those of a user are, whom the application names. A subclass adds its own users, and tenants. */
    protected function identify(mixed $user): User
    {
        return $user instanceof User ? $user : new User(Login::userOf($user));
    }

    protected function address(): ?string
    {
        return $this->request()->getClientIp();
    }

    /** @return ?array<string, mixed> what `store` wrote, if the session still has this guard's user */
    protected function storedState(): ?array
    {
        return null;
    }

    /** Whether the browser can log in to this guard by a cookie, now or once `clear` has run. */
    protected function isRemembered(bool $afterClearing): bool
    {
        return false;
    }

    /** Whether this request moves the session's expiry, and so that of its records. */
    protected function renewsSession(): bool
    {
        return true;
    }

    /** @return array<string, mixed> only arrays and scalars, so that a session can be JSON */
    protected function state(): array
    {
        $chain = array_map(fn (Login $login) => $login->fields(), $this->chain);

        return ['chain' => $chain, 'authenticatedAt' => $this->authenticatedAt, 'ttl' => $this->coveredTtl];
    }

    /** Writes the chain and its requirements into the session. */
    protected function save(bool $hasNewSecret): void
    {
        $this->store($hasNewSecret);
        $this->saveRequired($this->required);
    }

    /** Lengthens the records of an admitted session if its TTL has grown. Otherwise it sends no command. */
    protected function outlast(int $ttl): void
    {
        if ($ttl <= $this->coveredTtl || ($this->chain[0]->secret ?? null) === null) {
            return;
        }
        foreach (self::callersIn([$this]) as [$records, $login]) {
            $this->guarded(fn () => $records->lengthen($login, $ttl));
        }
        $this->coveredTtl = $ttl;
        $this->save(false);
    }

    /**
     * Records that the request has logged in as this user.
     *
     * @param bool $isAuthenticated whether it has presented the user's credentials
     * @param int $ttl the seconds for which the framework keeps an idle session
     * @param ?int $rememberedFor the seconds of a new "remember me" cookie
     * @param ?Closure(): object $account returns the framework's user, if the function for the limit needs it
     */
    protected function enter(
        User|string $user,
        bool $isAuthenticated,
        int $ttl,
        ?int $rememberedFor,
        ?Closure $account = null,
    ): void {
        $user = User::from($user);
        $isAuthenticated = $isAuthenticated || $user->is($this->proven);
        $chain = $isAuthenticated ? ($this->chain ?: $this->suspended) : $this->held();
        // A repeated login, or the return from an impersonation, keeps its record.
        $at = $user->indexIn($chain);
        $isNew = $at === null || ($isAuthenticated && $chain[$at]->isImpersonation);
        $kept = $isNew ? ($isAuthenticated ? [] : $chain) : array_slice($chain, 0, $at + 1);
        $required = $isNew && !$isAuthenticated ? $this->requiredFor($user) : $this->required;
        $isImpersonation = $isNew && !$isAuthenticated && ($kept !== [] || $required !== []);
        // A new device without proof continues its user's logins in the other guards, and is no more recent than they.
        $continued = $isNew && !$isAuthenticated && !$isImpersonation ? $this->others() : [];
        $continued = array_filter($continued, fn (self $other) => $other->held() !== []);
        $longest = max($ttl, $rememberedFor ?? 0);

        $reason = $isNew ? Reason::REPLACED : Reason::IMPERSONATION_END;
        foreach (array_slice($chain, count($kept)) as $login) {
            $this->guarded(fn () => $this->records->logOut($login, $reason));
        }
        if ($isNew) {
            $login = new Login($user->id, isImpersonation: $isImpersonation, place: $user->place);
            $isDependent = $isImpersonation && !$this->hasDeletedAccount;
            $callers = $isDependent ? $this->callers($kept, $required) : self::callersIn($continued);
            $kept[] = $this->create($login, $isImpersonation ? $ttl : $longest, $account, $callers);
        } elseif ($rememberedFor !== null && $kept[0]->secret !== null && !$kept[0]->isImpersonation) {
            $this->guarded(fn () => $this->records->check($kept[0], $longest));
            $this->createdFor = $this->createdFor === null ? null : $longest;
        }

        if ($isAuthenticated || ($chain === [] && !$isImpersonation)) {
            $this->authenticatedAt = time();
        } elseif ($kept !== $this->chain) {
            $this->authenticatedAt = 0;
        }
        foreach ($continued as $other) {
            $this->authenticatedAt = min($this->authenticatedAt, $other->authenticatedAt);
        }
        $this->coveredTtl = $isNew && count($kept) === 1 ? $ttl : $this->coveredTtl;
        $this->required = end($kept)->isImpersonation ? $required : [];
        [$this->chain, $this->suspended, $this->ended] = [$kept, [], []];
        $again = fn () => $this->enter($user, true, $ttl, $rememberedFor, $account);
        $this->enterWithProof = $isAuthenticated ? null : $again;
        $this->noteReturn($user, $isAuthenticated);
        $this->save($isNew);
    }

    /**
     * Whether the request came with an impersonation that has ended without a return. Ask when the request ends, and
     * then remove what the session had, because it may name the administrator for a way back.
     */
    protected function hasAbandonedImpersonation(): bool
    {
        return $this->impersonators !== [] && !$this->hasReturned && !$this->last()?->isImpersonation;
    }

    protected function logOut(string $reason = Reason::LOGOUT): void
    {
        $chain = $this->chain ?: $this->suspended;
        $end = fn (Login $login) => $this->records->logOut($login, $reason);
        $existed = $this->guarded(fn () => array_map($end, $chain));
        if (in_array(false, $existed, true)) {
            $this->ended = $chain;
        }
        // A request that is dispatched within this one loads the stored session, which still has the login.
        [$this->chain, $this->suspended, $this->authenticatedAt, $this->checked] = [[], [], 0, []];
        $this->saveRequired([]);
    }

    /**
     * Ends the records of a login that has left the session without a logout, unless another guard requires them.
     *
     * @param bool $isRemembered whether the browser can still log in by a cookie, which needs the device's record
     */
    protected function abandon(bool $isRemembered): void
    {
        [$this->chain, $this->suspended] = [[], $this->chain ?: $this->suspended];
        if ($this->isRequired()) {
            return;
        }
        if ($this->suspended !== []) {
            $this->saveRequired([]);
        }
        foreach (array_splice($this->suspended, 0) as $login) {
            if ($login->isImpersonation) {
                $this->records->end($login, Reason::IMPERSONATION_END);
            } elseif ($login->secret !== null && !$isRemembered) {
                $this->records->end($login, Reason::APPLICATION);
            }
        }
    }

    protected function user(): ?string
    {
        return $this->last()?->user;
    }

    protected function owner(): ?User
    {
        return $this->last()?->owner();
    }

    protected function last(): ?Login
    {
        return $this->chain[count($this->chain) - 1] ?? null;
    }

    protected function current(): Login
    {
        $this->start();

        return $this->last() ?? throw new HttpException(401, 'Log in first.');
    }

    /**
     * @template T
     * @param Closure(): T $work
     * @return T
     */
    protected function guarded(Closure $work): mixed
    {
        try {
            return $work();
        } catch (Throwable $error) {
            $this->detach();
            throw $error;
        }
    }

    /** @param list<array{Records, Login}> $callers if one of them has ended, the request is refused */
    private function create(Login $login, int $ttl, ?Closure $account, array $callers): Login
    {
        [$agent, $address] = [$this->request()->headers->get('User-Agent'), $this->address()];
        $this->createdFor = $login->isImpersonation ? $this->createdFor : $ttl;
        $create = fn () => $this->records
            ->create($login, $ttl, $agent, $address, $this->isMachine, $account, $callers, $this->recordsAlike());
        $created = $this->guarded($create);
        if ($created === null) {
            $this->refuseRunning($this->held(), end($callers)[1]);
        }

        return $created ?? throw self::hasEnded();
    }

    /** A login without proof, in any guard, as a user behind the request's impersonation is the return from it. */
    private function noteReturn(User $user, bool $isAuthenticated): void
    {
        foreach ([$this, ...array_values($this->others())] as $impersonated) {
            foreach ($impersonated->impersonators as [$guard, $login]) {
                if ($guard === $this && $user->is($login->owner())) {
                    $impersonated->hasReturned = !$isAuthenticated;
                }
            }
        }
    }

    private function forget(): void
    {
        [$this->chain, $this->suspended, $this->authenticatedAt, $this->checked] = [[], [], 0, []];
        $this->saveRequired([]);
        $this->clear();
    }
}
