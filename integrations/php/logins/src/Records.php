<?php

declare(strict_types=1);

namespace Holdfast\Logins;

/** The keys and commands of Holdfast's specification of login records. All durations are in seconds. */
final class Records
{
    private const HEADER_LENGTH_MAX = 256;
    /** Milliseconds of TTL for each second of a login. A check skips its write until the expiry would move by 1%. */
    private const TTL_FACTOR = 1020;
    private const TRANSITION_BATCH = 100;

    private readonly string $keys;
    private readonly ?int $limit;
    private readonly ?int $lifetime;

    public function __construct(
        private readonly Connection $connection,
        private readonly string $prefix,
        mixed $limit = null,
        mixed $lifetime = null,
    ) {
        $this->keys = "{$prefix}login:";
        $this->limit = in_array($limit, [null, ''], true) ? null : self::positive('the limit', $limit);
        $this->lifetime = in_array($lifetime, [null, ''], true) ? null : self::positive('the lifetime', $lifetime);
    }

    public function isStandIn(): bool
    {
        return $this->connection instanceof StandIn;
    }

    /** Returns the login with its new secret. */
    public function create(Login $login, int $ttl, ?string $agent, ?string $address, bool $isMachine = false): Login
    {
        $login = $login->withNewSecret();
        $details = ['agent' => self::cleaned($agent), 'address' => self::cleaned($address)];
        $words = [$this->key($login), $login->user, json_encode($details), 'PX', $ttl * self::TTL_FACTOR];
        if ($this->lifetime !== null) {
            array_push($words, 'LIFETIME', $this->lifetime * 1000);
        }
        if ($this->limit !== null && !$login->isImpersonation && !$isMachine) {
            array_push($words, 'LIMIT', $this->limit, 'PREFIX', "{$this->keys}d");
        }
        $state = $login->isImpersonation ? null : ($isMachine ? 'MACHINE' : 'PENDING');
        $this->sendWithOption(['SESSION.CREATE', ...$words, 'AGENT', $details['agent']], $state);

        return $login;
    }

    /** @param ?int $ttl replaces the record's TTL. Without it, the check makes a pending login a device. */
    public function check(Login $login, ?int $ttl = null): bool
    {
        $growth = $ttl === null ? [] : ['PX', $ttl * self::TTL_FACTOR];

        return $this->send('SESSION.CHECK', $this->key($login), $login->user, ...$growth) !== 0;
    }

    /** Moves the record to a new secret. Returns null if it is gone. */
    public function renew(Login $login): ?Login
    {
        $renewed = $login->withNewSecret();
        $reply = $this->send('SESSION.RENAME', $this->key($login), $this->key($renewed), $login->user);

        return $reply === 0 ? null : $renewed;
    }

    /**
     * @param Login|string $of the request's login, or any user
     * @return list<Device>
     */
    public function list(Login|string $of): array
    {
        return ($of instanceof Login ? $this->listOf($of->user, $of) : $this->listOf($of, null))->devices();
    }

    /** Returns false if somebody else had already ended the login. */
    public function logOut(Login $login): bool
    {
        // The end of an impersonation ends none of the target's devices, so it leaves their old logins alone.
        $existed = $login->isImpersonation || $this->endTransition($login->user);

        return $login->secret === null ? $existed : $this->send('DEL', $this->key($login)) > 0;
    }

    /** Ends every record that the device stands for in the list, and returns whether the user had this device. */
    public function endDevice(string $user, string $id, ?Login $current = null): bool
    {
        if (!preg_match('/^[dit][0-9a-f]{31}$/D', $id)) {
            return false;
        }
        $hadTransition = $this->endTransition($user);
        if ($id === (new Login($user))->id()) {
            return $hadTransition;
        }
        // A cluster client cannot delete keys of several slots with one command.
        $ids = $this->listOf($user, $current)->idsWith($id);
        $commands = array_map(fn (string $one) => ['DEL', $this->keys . $one], $ids);

        return $ids !== [] && array_sum($this->connection->send(...$commands)) > 0;
    }

    public function endAll(string $user, ?Login $except = null): int
    {
        $kept = $except === null ? [] : ['EXCEPT', $this->key($except)];

        return $this->send('SESSION.DELUSER', $user, 'PREFIX', $this->keys, ...$kept);
    }

    /**
     * Creates a record for each user's logins from before the package, and returns their number.
     *
     * @param iterable<mixed> $users
     */
    public function beginTransition(iterable $users, mixed $days): int
    {
        $ms = (string) (self::positive('the number of days', $days) * 86_400_000);
        $marker = "{$this->prefix}transition";
        if ($this->send('EXISTS', $marker) !== 0) {
            throw new LoginsException('the transition has run already. A second run would revive ended logins.');
        }
        $rest = ['{"agent":"","address":""}', 'PX', $ms, 'LIFETIME', $ms];
        [$count, $batch] = [0, []];
        foreach ($users as $id) {
            $login = new Login(Login::userOf($id));
            if (count($batch) === self::TRANSITION_BATCH) {
                $this->connection->send(...array_splice($batch, 0));
            }
            $batch[] = ['SESSION.CREATE', $this->key($login), $login->user, ...$rest];
            $count++;
        }
        // An empty list is probably a mistake, which must not use up the only run.
        if ($count > 0) {
            $this->connection->send(...$batch);
            $this->send('SET', $marker, date(DATE_ATOM));
        }

        return $count;
    }

    private function listOf(string $user, ?Login $current): DeviceList
    {
        $rows = $this->sendWithOption(['SESSION.LIST', $user, 'PREFIX', $this->keys, 'WITHVALUES'], 'WITHSTATE');

        return new DeviceList($rows, $this->keys, $current?->id());
    }

    private function endTransition(string $user): bool
    {
        return $this->send('DEL', $this->key(new Login($user))) > 0;
    }

    private function key(Login $login): string
    {
        return $this->keys . $login->id();
    }

    private function send(string|int ...$words): mixed
    {
        return $this->connection->send(array_map(strval(...), $words))[0]
            ?? throw new LoginsException("$words[0] got no reply. Check that the proxy is running.");
    }

    /**
     * A proxy of 0.10.0 refuses the option, and has then done nothing, so this repeats the command without it.
     *
     * @param list<string|int> $words
     */
    private function sendWithOption(array $words, ?string $option): mixed
    {
        try {
            return $this->send(...$words, ...(array) $option);
        } catch (LoginsException $error) {
            $isRefused = $option !== null && str_contains($error->getMessage(), 'ERR syntax error');

            return $isRefused ? $this->send(...$words) : throw $error;
        }
    }

    private static function cleaned(?string $header): string
    {
        $start = substr($header ?? '', 0, 4 * self::HEADER_LENGTH_MAX);
        $valid = json_decode(json_encode($start, JSON_INVALID_UTF8_IGNORE));
        preg_match('/^.{0,' . self::HEADER_LENGTH_MAX . '}/su', preg_replace('/\p{Cc}/u', '', $valid), $match);

        return $match[0];
    }

    private static function positive(string $name, mixed $value): int
    {
        return filter_var($value, FILTER_VALIDATE_INT, ['options' => ['min_range' => 1, 'max_range' => 2 ** 31 - 1]])
            ?: throw new LoginsException("$name must be a positive whole number, not " . json_encode($value) . '.');
    }
}
