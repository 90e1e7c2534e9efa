<?php

declare(strict_types=1);

namespace Holdfast\Logins;

use Closure;

/**
 * The keys and commands of Holdfast's specification of login records. All durations are in seconds.
 *
 * `$guards` lists the `Records` of all guards with the same users. `$callers` lists the request's own logins as pairs
 * of `Records` and `Login`. If one of them has ended, a method that writes changes nothing, and returns null.
 */
final class Records
{
    private const HEADER_LENGTH_MAX = 256;
    /** Milliseconds of TTL for each second of a login. A check skips its write until the expiry would move by 1%. */
    private const TTL_FACTOR = 1020;
    /** Allows for a record's last access being recorded late, and for clocks that differ. */
    private const ACCESS_DELAY_MS = 300_000;
    private const TRANSITION_BATCH = 100;
    /** After these replies, a record may have its new key, whose secret an error would lose. */
    private const MAY_BE_RENAMED = '/outcome unknown|repeat the command/';

    private readonly Closure|int|null $limit;
    private readonly ?int $lifetime;

    /**
     * @param mixed $limit a number of devices, or a closure that returns one for the framework's user. Null for none.
     * @param ?Closure(object): mixed $user returns the lasting ID of the framework's user
     * @param bool $keepsAddresses with false, no record gets an address
     * @param string $guard the guard's part of a key, such as `admin:`, which follows the prefix and the place
     */
    public function __construct(
        private readonly Connection $connection,
        private readonly string $prefix,
        mixed $limit = null,
        mixed $lifetime = null,
        private readonly ?Closure $user = null,
        private readonly bool $keepsAddresses = true,
        private readonly string $guard = '',
    ) {
        $this->limit = $limit instanceof Closure ? $limit : self::optional('the limit', $limit);
        $this->lifetime = self::optional('the lifetime', $lifetime);
    }

    public function isStandIn(): bool
    {
        return $this->connection instanceof StandIn;
    }

    public function hasUserFunction(): bool
    {
        return $this->user !== null;
    }

    /** The ID that the records of this account carry. `$id` is the framework's own. */
    public function userOf(object $account, mixed $id): string
    {
        return Login::userOf($this->user === null ? $id : ($this->user)($account));
    }

    /**
     * Returns the login with its new secret.
     *
     * @param ?Closure(): object $account returns the framework's user, if the function for the limit needs it
     */
    public function create(
        Login $login,
        int $ttl,
        ?string $agent,
        ?string $address,
        bool $isMachine = false,
        ?Closure $account = null,
        array $callers = [],
        array $guards = [],
    ): ?Login {
        $login = $login->withNewSecret();
        $address = $this->keepsAddresses ? $address : null;
        $details = ['agent' => self::cleaned($agent), 'address' => self::cleaned($address)];
        $value = self::value($details, $guards, $login->place);
        $words = [$this->key($login), $login->user, $value, 'PX', $ttl * self::TTL_FACTOR];
        if ($this->lifetime !== null) {
            array_push($words, 'LIFETIME', $this->lifetime * 1000);
        }
        $limit = $login->isImpersonation || $isMachine ? null : $this->limitOf($account);
        if ($limit !== null) {
            array_push($words, 'LIMIT', $limit, 'PREFIX', $this->keys($login->place) . 'd');
        }
        $state = $login->isImpersonation ? [] : [$isMachine ? 'MACHINE' : 'PENDING'];
        array_push($words, 'AGENT', $details['agent'], ...$this->addressWords($login, $address), ...$state);

        return $this->sendAs($callers, 'SESSION.CREATE', ...$words) === null ? null : $login;
    }

    /** @param ?int $ttl replaces the record's TTL. Without it, the check makes a pending login a device. */
    public function check(Login $login, ?int $ttl = null, ?string $address = null, bool $keepsExpiry = false): bool
    {
        $expiry = $ttl === null ? ($keepsExpiry ? ['KEEPTTL'] : []) : ['PX', $ttl * self::TTL_FACTOR];
        $options = [...$expiry, ...$this->addressWords($login, $address)];

        return $this->send('SESSION.CHECK', $this->key($login), $login->user, ...$options) !== 0;
    }

    /** Gives a record that was just checked this TTL, unless it has a longer one, as that of a remembered login. */
    public function lengthen(Login $login, int $ttl): void
    {
        $remainingMs = $login->secret === null ? -1 : $this->send('PTTL', $this->key($login));
        if ($remainingMs >= 0 && $remainingMs < $ttl * 1000) {
            $this->check($login, $ttl);
        }
    }

    /**
     * Makes the user's remembered devices end with their sessions, after the framework has revoked their cookies.
     *
     * @param int $rememberedFor the seconds of a "remember me" cookie. A record with a shorter TTL has only a session.
     * @param int $ttl the seconds for which the framework keeps an idle session
     * @param int $now in seconds since 1970
     */
    public function shorten(User $user, ?Login $except, int $rememberedFor, int $ttl, int $now): void
    {
        [$ms, $nowMs, $commands] = [$ttl * self::TTL_FACTOR, $now * 1000, []];
        $rows = $this->send('SESSION.LIST', $user->id, 'PREFIX', $this->keys($user->place) . 'd');
        $remaining = $this->sendAll(array_map(fn (array $row) => ['PTTL', $row[0]], $rows));
        foreach ($rows as $at => [$key, $created, $used]) {
            $rememberedUntil = min($used + $rememberedFor * 1000, $created + ($this->lifetime ?? INF) * 1000);
            $isRemembered = $nowMs + $remaining[$at] + self::ACCESS_DELAY_MS >= $rememberedUntil;
            if ($isRemembered && ($except === null || $key !== $this->key($except))) {
                $isIdle = $used + $ms + self::ACCESS_DELAY_MS < $nowMs;
                $commands[] = $isIdle ? ['SESSION.END', $key, 'REASON', Reason::LOGOUT] : ['PEXPIRE', $key, $ms, 'LT'];
            }
        }
        $this->sendAll($commands);
    }

    /** @return list<Device> oldest first */
    public function list(User $user, array $guards, array $callers = []): array
    {
        $rows = $this->sendAs($callers, 'SESSION.DEVICES', $user->id, ...self::prefixWords($user, $guards));

        return array_map(Device::fromRow(...), $rows);
    }

    /** Ends the login and its user's earlier logins. Returns false if somebody else had already ended it. */
    public function logOut(Login $login, string $reason = Reason::LOGOUT): bool
    {
        // The end of an impersonation ends none of the target's devices, so it leaves their old logins alone.
        $existed = $login->isImpersonation || $this->end($login->owner()->earlierLogin(), $reason);

        return $login->secret === null ? $existed : $this->end($login, $reason);
    }

    /** Deletes this record alone, and returns whether it existed. */
    public function end(Login $login, string $reason): bool
    {
        return $this->send('SESSION.END', $this->key($login), 'REASON', $reason) > 0;
    }

    /**
     * Ends what remains of a refused impersonation.
     *
     * @param list<array{Records, Login}> $chain the administrator's login first
     */
    public function abandon(array $chain): void
    {
        $words = array_merge(...array_map(fn (array $one) => [$one[0]->key($one[1]), $one[1]->user], $chain));
        if ($words !== []) {
            $this->send('SESSION.ABANDON', ...$words);
        }
    }

    /** Ends the records of a row in the list, and returns their number. */
    public function endDevice(User $user, string $id, array $guards, array $callers = []): ?int
    {
        $options = [...self::prefixWords($user, $guards), 'REASON', Reason::OTHER_DEVICE];

        return $this->sendAs($callers, 'SESSION.ENDDEVICE', $user->id, $id, ...$options);
    }

    /**
     * Moves some callers to new secrets, ends the user's records that are no callers, and returns their number.
     *
     * @param list<array{self, Login, Login}> $moves each caller that moves, followed by its new login
     */
    public function endOthers(User $user, array $guards, array $callers, array $moves, string $reason): ?int
    {
        $options = self::prefixWords($user, $guards);
        foreach ($moves as [$records, $old, $new]) {
            array_push($options, 'RENAME', $records->key($old), $records->key($new));
        }
        $send = fn () => $this->sendAs($callers, 'SESSION.ENDOTHERS', $user->id, ...$options, ...['REASON', $reason]);
        try {
            return $send();
        } catch (LoginsException $error) {
            return preg_match(self::MAY_BE_RENAMED, $error->getMessage()) ? $send() : throw $error;
        }
    }

    public function endAll(User|string $user, ?Login $except = null, string $reason = Reason::APPLICATION): int
    {
        $user = User::from($user);
        $options = [...($except === null ? [] : ['EXCEPT', $this->key($except)]), 'REASON', $reason];

        return $this->send('SESSION.DELUSER', $user->id, 'PREFIX', $this->keys($user->place), ...$options);
    }

    /** @param ?string $tenant as for `beginTransition` */
    public function hasRunTransition(?string $tenant = null, string $place = ''): bool
    {
        return $this->sendAll([['EXISTS', $this->marker()], ['EXISTS', $this->marker($tenant, $place)]]) !== [0, 0];
    }

    public function requireFirstTransition(?string $tenant = null, string $place = ''): void
    {
        if ($this->hasRunTransition($tenant, $place)) {
            throw new LoginsException(
                'the transition has already run, or the package is already in use. Running it now would revive '
                . 'ended logins, so let the remaining users log in again.',
            );
        }
    }

    /** Makes every later transition fail, also for single tenants. */
    public function closeTransition(): void
    {
        $this->send('SET', $this->marker(), date(DATE_ATOM));
    }

    /**
     * Creates a record for each user's logins from before the package, and returns their number.
     *
     * @param iterable<mixed> $users the IDs that the records carry, as `userOf` returns them
     * @param ?string $tenant the tenant of these users, if a function names them. The transition runs once for each.
     * @param string $place where these users are stored, if no function names them. It also runs once for each.
     */
    public function beginTransition(
        iterable $users,
        mixed $days,
        ?string $tenant = null,
        string $place = '',
        array $guards = [],
    ): int {
        $ms = (string) (self::positive('the number of days', $days) * 86_400_000);
        if ($tenant === '') {
            throw new LoginsException("the tenant's name is empty. Name the tenant whose users these are.");
        }
        if ($tenant !== null && $this->user === null) {
            throw new LoginsException("a tenant's transition needs the setting `user`, which tells users apart.");
        }
        $this->requireFirstTransition($tenant, $place);
        $rest = [self::value(['agent' => '', 'address' => ''], $guards, $place), 'PX', $ms, 'LIFETIME', $ms];
        [$count, $batch] = [0, []];
        foreach ($users as $id) {
            $login = new Login(Login::userOf($id), place: $place);
            if (count($batch) === self::TRANSITION_BATCH) {
                $this->sendAll(array_splice($batch, 0));
            }
            $batch[] = ['SESSION.CREATE', $this->key($login), $login->user, ...$rest];
            $count++;
        }
        // An empty list is probably a mistake, which must not use up the only run.
        if ($count > 0) {
            $this->sendAll($batch);
            $this->send('SET', $this->marker($tenant, $place), date(DATE_ATOM));
        }

        return $count;
    }

    private function sendAs(array $callers, string|int ...$words): mixed
    {
        foreach ($callers as [$records, $login]) {
            array_push($words, 'CALLER', $records->key($login), $login->user);
        }
        try {
            return $this->send(...$words);
        } catch (LoginsException $error) {
            return $error->isNoLogin ? null : throw $error;
        }
    }

    private function send(string|int ...$words): mixed
    {
        return $this->sendAll([$words])[0];
    }

    /**
     * @param list<list<string|int>> $commands
     * @return list<mixed>
     */
    private function sendAll(array $commands): array
    {
        $texts = array_map(fn (array $words) => array_map(strval(...), $words), $commands);
        $replies = $texts === [] ? [] : $this->connection->send(...$texts);

        return in_array(null, $replies, true)
            ? throw new LoginsException("{$texts[0][0]} got no reply. Check that the proxy is running.")
            : $replies;
    }

    private function prefixOf(string $place): string
    {
        return $this->prefix . ($place === '' ? '' : "@$place:") . $this->guard;
    }

    private function marker(?string $tenant = null, string $place = ''): string
    {
        return $this->prefixOf($place) . 'transition' . ($tenant === null ? '' : ":$tenant");
    }

    private function keys(string $place): string
    {
        return $this->prefixOf($place) . 'login:';
    }

    private function key(Login $login): string
    {
        return $this->keys($login->place) . $login->id();
    }

    private function limitOf(?Closure $account): ?int
    {
        return $this->limit instanceof Closure ? self::optional('the limit', ($this->limit)($account())) : $this->limit;
    }

    /** @return list<string> */
    private function addressWords(Login $login, ?string $address): array
    {
        return $this->keepsAddresses && $login->secret !== null && $address ? ['ADDRESS', $address] : [];
    }

    /** @return list<string> */
    private static function prefixWords(User $user, array $guards): array
    {
        return array_merge(...array_map(fn (self $records) => ['PREFIX', $records->keys($user->place)], $guards));
    }

    /** The field `guards` tells `holdfast delete --user` in which guards the user's ID is the same person. */
    private static function value(array $details, array $guards, string $place): string
    {
        $prefixes = array_map(fn (self $records) => $records->prefixOf($place), $guards);

        return json_encode(count($prefixes) > 1 ? [...$details, 'guards' => $prefixes] : $details);
    }

    private static function cleaned(?string $header): string
    {
        $start = substr($header ?? '', 0, 4 * self::HEADER_LENGTH_MAX);
        $valid = json_decode(json_encode($start, JSON_INVALID_UTF8_IGNORE));
        preg_match('/^.{0,' . self::HEADER_LENGTH_MAX . '}/su', preg_replace('/\p{Cc}/u', '', $valid), $match);

        return $match[0];
    }

    private static function optional(string $name, mixed $value): ?int
    {
        return in_array($value, [null, ''], true) ? null : self::positive($name, $value);
    }

    private static function positive(string $name, mixed $value): int
    {
        return filter_var($value, FILTER_VALIDATE_INT, ['options' => ['min_range' => 1, 'max_range' => 2 ** 31 - 1]])
            ?: throw new LoginsException("$name must be a positive whole number, not " . json_encode($value) . '.');
    }
}
