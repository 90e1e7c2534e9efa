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
    use DeviceCalls;

    protected const CONFIRMATION_SECONDS = 600;

    /** @var list<Login> the device's own login, followed by any impersonations. All of their records must exist. */
    protected array $chain = [];
    protected int $authenticatedAt = 0;
    /** @var list<Login> the chain that somebody else ended while this request ran. Only credentials replace it. */
    private array $ended = [];
    /** @var array<string, bool> the replies of this request's checks */
    private array $checked = [];
    /** The TTL of the device's record, if this request has created it. A check with a TTL leaves it pending. */
    private ?int $createdFor = null;
    /** The session's TTL that the records are known to outlast. */
    private int $coveredTtl = 0;
    private bool $isMachine = false;
    /** The user whom the application has authenticated in this request. */
    private ?string $proven = null;
    /** Repeats this request's last login with proof, if it had none. */
    private ?Closure $enterWithProof = null;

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
        $this->proven = $this->idOf($user);
        if ($this->proven === $this->user()) {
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

    /** The ID that the records of a user carry, whom the application names. A subclass also accepts its own users. */
    protected function idOf(mixed $user): string
    {
        return Login::userOf($user);
    }

    protected function address(): ?string
    {
        return $this->request()->getClientIp();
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
        $this->saveRequired();
    }

    /**
     * Checks the logins of a session.
     *
     * @param ?array<string, mixed> $state what `store` wrote
     * @param Login ...$found the users that the framework has in the session, without secrets
     */
    protected function admitSession(?array $state, Login ...$found): bool
    {
        $chain = array_map(fn (array $fields) => new Login(...$fields), $state['chain'] ?? []);
        if ($chain !== [] && end($chain)->user === end($found)->user) {
            $this->coveredTtl = $state['ttl'] ?? 0;

            return $this->admit($chain, $state['authenticatedAt']);
        }

        // A test helper's login stands for a fresh one.
        return $this->admit($found, $this->records->isStandIn() ? time() : 0);
    }

    /**
     * Checks the login of a "remember me" cookie.
     *
     * @param int $ttl the seconds for which the framework keeps an idle session, which such a login outlasts
     */
    protected function admitRemembered(string $user, string $cookie, int $ttl = 0): bool
    {
        $secret = $this->request()->cookies->all()[$cookie] ?? null;
        $this->coveredTtl = $ttl;

        return $this->admit([new Login($user, is_string($secret) ? $secret : null)], 0);
    }

    /** Lengthens the records of an admitted session if its TTL has grown. Otherwise it sends no command. */
    protected function outlast(int $ttl): void
    {
        if ($ttl <= $this->coveredTtl || ($this->chain[0]->secret ?? null) === null) {
            return;
        }
        foreach ($this->withRequired($this->chain) as [$guard, $login]) {
            $this->guarded(fn () => $guard->records->lengthen($login, $ttl));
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
        string $user,
        bool $isAuthenticated,
        int $ttl,
        ?int $rememberedFor,
        ?Closure $account = null,
    ): void {
        $isAuthenticated = $isAuthenticated || $user === $this->proven;
        $chain = $isAuthenticated ? ($this->chain ?: $this->suspended) : $this->held();
        // A repeated login, or the return from an impersonation, keeps its record.
        $at = array_search($user, array_column($chain, 'user'), true);
        $isNew = $at === false || ($isAuthenticated && $chain[$at]->isImpersonation);
        $kept = $isNew ? ($isAuthenticated ? [] : $chain) : array_slice($chain, 0, $at + 1);
        $required = $isNew && !$isAuthenticated ? $this->requiredFor($user) : $this->required;
        $isImpersonation = $isNew && !$isAuthenticated && ($kept !== [] || $required !== []);
        $longest = max($ttl, $rememberedFor ?? 0);

        $reason = $isNew ? Reason::REPLACED : Reason::IMPERSONATION_END;
        foreach (array_slice($chain, count($kept)) as $login) {
            $this->guarded(fn () => $this->records->logOut($login, $reason));
        }
        if ($isNew) {
            $login = new Login($user, isImpersonation: $isImpersonation);
            $kept[] = $this->create($login, $isImpersonation ? $ttl : $longest, $account);
        } elseif ($rememberedFor !== null && $kept[0]->secret !== null && !$kept[0]->isImpersonation) {
            $this->guarded(fn () => $this->records->check($kept[0], $longest));
            $this->createdFor = $this->createdFor === null ? null : $longest;
        }

        if ($isAuthenticated || ($chain === [] && !$isImpersonation)) {
            $this->authenticatedAt = time();
        } elseif ($kept !== $this->chain) {
            $this->authenticatedAt = 0;
        }
        if ($isNew && !$isAuthenticated && !$isImpersonation) {
            $this->guarded(fn () => $this->continueOthers($kept[0]));
        }
        $this->coveredTtl = $isNew && count($kept) === 1 ? $ttl : $this->coveredTtl;
        $this->required = end($kept)->isImpersonation ? $required : [];
        [$this->chain, $this->suspended, $this->ended] = [$kept, [], []];
        $again = fn () => $this->enter($user, true, $ttl, $rememberedFor, $account);
        $this->enterWithProof = $isAuthenticated ? null : $again;
        $this->save($isNew);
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
        return $this->chain === [] ? null : $this->chain[count($this->chain) - 1]->user;
    }

    protected function current(): Login
    {
        $this->start();

        return $this->chain[count($this->chain) - 1] ?? throw new HttpException(401, 'Log in first.');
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

    private function create(Login $login, int $ttl, ?Closure $account): Login
    {
        [$agent, $address] = [$this->request()->headers->get('User-Agent'), $this->address()];
        $this->createdFor = $login->isImpersonation ? $this->createdFor : $ttl;
        $create = fn () => $this->records->create($login, $ttl, $agent, $address, $this->isMachine, $account);

        return $this->guarded($create);
    }

    /** @param list<Login> $chain */
    private function admit(array $chain, int $authenticatedAt): bool
    {
        if (!$this->loadRequired($chain)) {
            $this->refuse($chain[0]);

            return false;
        }
        foreach ($this->withRequired($chain) as [$guard, $login]) {
            $check = fn () => $guard->exists($login);
            if (!($guard->checked[$login->id() . $login->user] ??= $this->guarded($check))) {
                $this->refuse($login);

                return false;
            }
        }
        [$this->chain, $this->authenticatedAt] = [$chain, $authenticatedAt];
        $this->suspendRequired();

        return true;
    }

    /**
     * Whether these records of the request, and those that they require, still exist. Otherwise the request is refused.
     *
     * @param list<Login> $logins
     */
    private function recheck(array $logins): bool
    {
        foreach ($this->withRequired($logins) as [$guard, $login]) {
            if (!$guard->exists($login)) {
                $this->refuse($login);

                return false;
            }
        }

        return true;
    }

    private function exists(Login $login): bool
    {
        $ttl = $login->secret !== null && !$login->isImpersonation ? $this->createdFor : null;

        return $this->records->check($login, $ttl, $this->address(), !$this->renewsSession());
    }

    private function refuse(Login $login): void
    {
        $reason = $login->secret === null ? 'it is from before the package was installed' : 'it has ended or expired';
        $user = json_encode($login->user, JSON_INVALID_UTF8_SUBSTITUTE);
        $this->logger->warning("Holdfast: refused a login of user $user: $reason.");
        $this->ended = $this->chain ?: $this->ended;
        $this->forget();
    }

    private function forget(): void
    {
        [$this->chain, $this->suspended, $this->authenticatedAt, $this->checked] = [[], [], 0, []];
        $this->clear();
    }
}
