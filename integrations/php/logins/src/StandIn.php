<?php

declare(strict_types=1);

namespace Holdfast\Logins;

use Closure;
use Psr\Log\LoggerInterface;

/** Runs the commands of `Records` in this process. It admits every login that it has not ended itself. */
final class StandIn implements Connection
{
    public const URL = 'memory://';

    /** A user's pending logins and machines together. */
    private const NON_DEVICES_MAX = 100;
    private const ADDRESSES_MAX = 3;
    private const ADDRESS_INTERVAL_MS = 60_000;

    /** @var array<string, array<string, mixed>> what `record` returns, in the order of their last use */
    private array $records = [];
    /** @var array<string, true> */
    private array $ended = [];
    private int $created = 0;

    /** @param ?LoggerInterface $logger gets a warning at each login. Tests pass none. */
    public function __construct(bool $isProduction, private readonly ?LoggerInterface $logger)
    {
        if ($isProduction) {
            throw new LoginsException("the URL memory:// protects no login. In production, use the proxy's URL.");
        }
    }

    public function send(array ...$commands): array
    {
        return array_map(fn (array $words) => $this->run(...$words), $commands);
    }

    private function run(string $command, string $first, string $second = '', string ...$rest): mixed
    {
        $this->end(...array_keys(array_filter($this->records, fn (array $record) => $record['ends'] <= self::now())));
        // The options come in pairs, except for a last word such as PENDING.
        $options = array_column(array_chunk(array_slice($rest, 1), 2), 1, 0);
        $state = count($rest) % 2 === 0 ? strtolower((string) end($rest)) : null;

        return match ($command) {
            'SESSION.CREATE' => $this->create($first, $second, $rest[0], $options, $state),
            'SESSION.CHECK' => $this->check($first, $second, $rest),
            'SESSION.RENAME' => $this->rename($first, $second, $rest[0]),
            'SESSION.LIST' => $this->rows($first, $rest[0]),
            'SESSION.DELUSER' => $this->endUser($first, $rest[0], $options['EXCEPT'] ?? ''),
            'SESSION.END' => $this->end($first),
            // Only the lifetime ends a record here.
            'PTTL' => PHP_INT_MAX,
            // The transition's marker, which the stand-in does not need.
            default => 0,
        };
    }

    /** @param array<string, string> $options */
    private function create(string $key, string $user, string $value, array $options, ?string $state): string
    {
        $this->logger?->warning('Holdfast: the URL is memory://, so this login is not protected.');
        if ($state !== null) {
            $others = $this->matching($user, substr($key, 0, -31), fn (array $other) => $other['state'] !== null);
            $isAlike = fn (array $other) => $other['options']['AGENT'] === $options['AGENT'];
            $this->evict($others, self::NON_DEVICES_MAX - 1, $isAlike);
        }
        $this->records[$key] = $this->record($user, $value, $options, $state);

        return 'OK';
    }

    /** @param ?list<string> $words the options of SESSION.CHECK. Null if another command looks for the record. */
    private function check(string $key, string $user, ?array $words = null): int
    {
        $record = $this->records[$key] ?? $this->record($user);
        $hasSecret = !preg_match('/login:t[0-9a-f]{31}$/', $key);
        if (($hasSecret && isset($this->ended[$key])) || $record['user'] !== $user) {
            return 0;
        }
        unset($this->records[$key]);
        $this->records[$key] = [...$record, 'used' => self::now()];
        if ($hasSecret && in_array('ADDRESS', $words ?? [], true)) {
            $this->noteAddress($key, end($words));
        }
        if ($words !== null && !in_array('PX', $words, true) && $record['state'] === 'pending') {
            $this->promote($key);
        }

        return 1;
    }

    private function noteAddress(string $key, string $address): void
    {
        $record = &$this->records[$key];
        $isDue = self::now() - ($record['noted'] ?? 0) >= self::ADDRESS_INTERVAL_MS;
        if ($isDue && filter_var($address, FILTER_VALIDATE_IP) && !in_array($address, $record['addresses'], true)) {
            $record['addresses'] = array_slice([$address, ...$record['addresses']], 0, self::ADDRESSES_MAX);
            $record['noted'] = self::now();
        }
    }

    /** Makes a pending login a device. Its limit counts the devices and the older pending logins. */
    private function promote(string $key): void
    {
        ['user' => $user, 'number' => $number, 'options' => $options] = $this->records[$key];
        if (isset($options['LIMIT'])) {
            $counted = $this->matching($user, $options['PREFIX'], fn (array $other) =>
                $other['state'] === null || ($other['state'] === 'pending' && $other['number'] < $number));
            $this->evict($counted, $options['LIMIT'] - 1, fn (array $other) => $other['state'] === 'pending');
        }
        $this->records[$key]['state'] = null;
    }

    /**
     * Among the records that go first, and among the others, the least recently used one is the first to go.
     *
     * @param array<string, array<string, mixed>> $records
     */
    private function evict(array $records, int $kept, Closure $goesFirst): void
    {
        $keys = array_keys(array_filter($records, $goesFirst) + $records);
        $this->end(...array_slice($keys, 0, max(0, count($keys) - $kept)));
    }

    private function rename(string $key, string $newKey, string $user): int
    {
        if ($this->check($key, $user) === 0) {
            return 0;
        }
        $this->records[$newKey] = $this->records[$key];

        return $this->end($key);
    }

    /** @return list<list<mixed>> oldest first */
    private function rows(string $user, string $prefix): array
    {
        $records = $this->matching($user, $prefix);
        uasort($records, fn (array $left, array $right) => $left['number'] <=> $right['number']);
        $row = fn (string $key, array $record) =>
            [$key, $record['created'], $record['used'], $record['value'], null, $record['state'], $record['addresses']];

        return array_map($row, array_keys($records), $records);
    }

    /** @return array<string, array<string, mixed>> */
    private function matching(string $user, string $prefix, ?Closure $isWanted = null): array
    {
        $matches = fn (array $record, string $key) => $record['user'] === $user && str_starts_with($key, $prefix);

        return array_filter(array_filter($this->records, $matches, ARRAY_FILTER_USE_BOTH), $isWanted);
    }

    private function endUser(string $user, string $prefix, string $except): int
    {
        return $this->end(...array_diff(array_keys($this->matching($user, $prefix)), [$except]));
    }

    private function end(string ...$keys): int
    {
        $before = count($this->records);
        foreach ($keys as $key) {
            $this->ended[$key] = true;
            unset($this->records[$key]);
        }

        return $before - count($this->records);
    }

    /**
     * @param array<string, string> $options
     * @param null|'pending'|'machine' $state
     * @return array<string, mixed>
     */
    private function record(string $user, string $value = '{}', array $options = [], ?string $state = null): array
    {
        $created = $used = self::now();
        [$number, $ends] = [++$this->created, $created + ($options['LIFETIME'] ?? INF)];
        $addresses = array_filter([filter_var($options['ADDRESS'] ?? '', FILTER_VALIDATE_IP)]);

        return compact('user', 'value', 'options', 'state', 'number', 'created', 'used', 'ends', 'addresses');
    }

    /** In milliseconds. */
    private static function now(): int
    {
        return (int) (microtime(true) * 1000);
    }
}
