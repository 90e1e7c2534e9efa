<?php

declare(strict_types=1);

namespace Holdfast\Logins;

use Closure;
use Psr\Log\LoggerInterface;
use Stringable;
use Symfony\Component\HttpFoundation\Request;
use Symfony\Component\HttpKernel\Exception\HttpException;

/** One request's logins in one guard or firewall. A subclass connects them to its framework's session and cookies. */
abstract class SessionLogins
{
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
    private bool $isMachine = false;

    public function __construct(protected readonly Records $records, private readonly LoggerInterface $logger)
    {
    }

    /** Records a login that fired no event, at once instead of at the end of the request. */
    abstract public function start(): void;

    /**
     * @return list<Device> the user's devices, oldest first
     * @throws HttpException with the status 401 if nobody is logged in, as do the other methods on devices
     */
    public function devices(): array
    {
        return $this->records->list($this->current());
    }

    /** @return list<Device> any user's devices, as for an administrator's page. It needs no request. */
    public function devicesOf(mixed $user): array
    {
        return $this->records->list(Login::userOf($user));
    }

    /** Call this before the login of a program that returns its cookies. The limit on devices does not count it. */
    public function markAsMachine(): void
    {
        $this->isMachine = true;
    }

    /** Whether the user has authenticated in the last ten minutes, which `end` and `endOthers` require. */
    public function isConfirmed(): bool
    {
        return time() - $this->authenticatedAt < self::CONFIRMATION_SECONDS;
    }

    /** Call this when the user has entered the password again. */
    public function confirm(): void
    {
        $this->current();
        $this->authenticatedAt = time();
        $this->store(false);
    }

    /**
     * Ends one device, and returns whether the user had it.
     *
     * @throws HttpException with the status 403 unless `isConfirmed`, as does `endOthers`
     */
    public function end(string|Stringable $id): bool
    {
        $id = (string) $id;
        $login = $this->confirmed();
        if (!$this->recheck($this->chain)) {
            throw new HttpException(401, 'This login has ended.');
        }
        $hasEnded = $this->records->endDevice($login->user, $id, $login);
        if ($id === $login->id()) {
            $this->forget();
        }

        return $hasEnded;
    }

    /** Ends the other devices, and returns their number. This one gets new cookies, since a thief may have a copy. */
    public function endOthers(): int
    {
        $this->confirmed();

        return $this->renewAndEndOthers() ?? throw new HttpException(401, 'This login has ended.');
    }

    /** Ends all logins of any user, and returns their number. It needs no request. */
    public function endAll(mixed $user): int
    {
        $user = Login::userOf($user);
        // The request may log in again afterwards, unless somebody else had already ended its login.
        $isOwn = in_array($user, array_column($this->chain, 'user'), true) && $this->recheck($this->chain);
        $count = $this->records->endAll($user);
        if ($isOwn) {
            $this->forget();
        }

        return $count;
    }

    abstract protected function request(): Request;

    /** Writes `state()` into the session. With a new secret, it also changes the session's ID. */
    abstract protected function store(bool $hasNewSecret): void;

    /** Empties the session, and leaves the request without a user. It must not run the framework's logout. */
    abstract protected function clear(): void;

    /** Leaves the request without a user after an error, while the browser keeps the login that it came with. */
    abstract protected function detach(): void;

    /** @return array<string, mixed> only arrays and scalars, so that a session can be JSON */
    protected function state(): array
    {
        $chain = array_map(fn (Login $login) => [$login->user, $login->secret, $login->isImpersonation], $this->chain);

        return ['chain' => $chain, 'authenticatedAt' => $this->authenticatedAt];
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
            return $this->admit($chain, $state['authenticatedAt']);
        }

        // A test helper's login stands for a fresh one.
        return $this->admit($found, $this->records->isStandIn() ? time() : 0);
    }

    /** Checks the login of a "remember me" cookie. */
    protected function admitRemembered(string $user, string $cookie): bool
    {
        $secret = $this->request()->cookies->all()[$cookie] ?? null;

        return $this->admit([new Login($user, is_string($secret) ? $secret : null)], 0);
    }

    /**
     * Records that the request has logged in as this user.
     *
     * @param bool $isAuthenticated whether it has presented the user's credentials
     * @param int $ttl the seconds for which the framework keeps an idle session
     * @param ?int $rememberedFor the seconds of a new "remember me" cookie
     */
    protected function enter(string $user, bool $isAuthenticated, int $ttl, ?int $rememberedFor): void
    {
        $chain = $this->chain ?: ($isAuthenticated ? [] : $this->ended);
        // A repeated login, or the return from an impersonation, keeps its record.
        $at = array_search($user, array_column($chain, 'user'), true);
        $isNew = $at === false;
        $kept = $isNew ? ($isAuthenticated ? [] : $chain) : array_slice($chain, 0, $at + 1);
        $ttl = max($ttl, $rememberedFor ?? 0);
        $this->guarded(function () use ($user, $chain, &$kept, $isNew, $ttl, $rememberedFor): void {
            array_map($this->records->logOut(...), array_slice($chain, count($kept)));
            if ($isNew) {
                $request = $this->request();
                $login = new Login($user, isImpersonation: $kept !== []);
                $agent = $request->headers->get('User-Agent');
                $kept[] = $this->records->create($login, $ttl, $agent, $request->getClientIp(), $this->isMachine);
                $this->createdFor = $login->isImpersonation ? $this->createdFor : $ttl;
            } elseif ($rememberedFor !== null && $kept[0]->secret !== null) {
                $this->records->check($kept[0], $ttl);
                $this->createdFor = $this->createdFor === null ? null : $ttl;
            }
        });
        if ($isAuthenticated || $chain === []) {
            $this->authenticatedAt = time();
        } elseif ($kept !== $chain) {
            $this->authenticatedAt = 0;
        }
        [$this->chain, $this->ended] = [$kept, []];
        $this->store($isNew);
    }

    protected function logOut(): void
    {
        $existed = $this->guarded(fn () => array_map($this->records->logOut(...), $this->chain));
        if (in_array(false, $existed, true)) {
            $this->ended = $this->chain;
        }
        [$this->chain, $this->authenticatedAt] = [[], 0];
    }

    /** Returns null, and ends nothing, if this device's record is gone. */
    protected function renewAndEndOthers(): ?int
    {
        $login = $this->current();
        if (!$this->recheck(array_slice($this->chain, 0, -1))) {
            return null;
        }
        $renewed = $this->records->renew($login);
        if ($renewed === null) {
            $this->refuse($login);

            return null;
        }
        $this->chain = [...array_slice($this->chain, 0, -1), $renewed];
        $this->store(true);

        return $this->records->endAll($login->user, $renewed);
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
        } catch (LoginsException $error) {
            $this->detach();
            throw $error;
        }
    }

    /** @param list<Login> $chain */
    private function admit(array $chain, int $authenticatedAt): bool
    {
        foreach ($chain as $login) {
            $check = fn () => $this->exists($login);
            if (!($this->checked[$login->id() . $login->user] ??= $this->guarded($check))) {
                $this->refuse($login);

                return false;
            }
        }
        [$this->chain, $this->authenticatedAt] = [$chain, $authenticatedAt];

        return true;
    }

    /**
     * Whether these records of the request still exist. Otherwise the request is refused.
     *
     * @param list<Login> $logins
     */
    private function recheck(array $logins): bool
    {
        foreach ($logins as $login) {
            if (!$this->exists($login)) {
                $this->refuse($login);

                return false;
            }
        }

        return true;
    }

    private function exists(Login $login): bool
    {
        $isDevice = $login->secret !== null && !$login->isImpersonation;

        return $this->records->check($login, $isDevice ? $this->createdFor : null);
    }

    private function confirmed(): Login
    {
        $login = $this->current();

        return $this->isConfirmed() ? $login : throw new HttpException(403, 'Confirm your password to end a device.');
    }

    private function refuse(Login $login): void
    {
        $reason = $login->secret === null ? 'it is from before the package was installed' : 'it has ended or expired';
        $user = json_encode($login->user, JSON_INVALID_UTF8_SUBSTITUTE);
        $this->logger->warning("Holdfast: refused a login of user $user: $reason.");
        $this->ended = $this->chain;
        $this->forget();
    }

    private function forget(): void
    {
        [$this->chain, $this->authenticatedAt] = [[], 0];
        $this->clear();
    }
}
