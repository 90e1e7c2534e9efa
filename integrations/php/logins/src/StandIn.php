<?php

declare(strict_types=1);

namespace Holdfast\Logins;

use Psr\Log\LoggerInterface;

/** Runs the commands of `Records` in this process. It admits every login that it has not ended itself. */
final class StandIn implements Connection
{
    public const URL = 'memory://';

    /** How many words follow these commands and options. Any other takes one. */
    private const WORDS = [
        'SESSION.CREATE' => 3, 'SESSION.CHECK' => 2, 'SESSION.ENDDEVICE' => 2,
        'CALLER' => 2, 'RENAME' => 2, 'PENDING' => 0, 'MACHINE' => 0, 'KEEPTTL' => 0,
    ];
    private const KINDS = ['t' => 'transition', 'i' => 'impersonation'];
    private const ADDRESSES_MAX = 3;

    /** @var array<string, array<string, mixed>> what `record` returns, in the order of their last use */
    private array $records = [];
    /** @var array<string, true> */
    private array $ended = [];
    /** @var array<string, true> the keys that their own browsers have ended or renamed */
    private array $left = [];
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

    private function run(string $command, string ...$words): mixed
    {
        $this->end(...array_keys(array_filter($this->records, fn (array $record) => $record['ends'] <= self::now())));
        if ($command === 'SESSION.ABANDON') {
            return $this->abandon(array_column(array_chunk($words, 2), 0));
        }
        [$first, $second, $value] = array_splice($words, 0, self::WORDS[$command] ?? 1) + ['', '', ''];
        $options = ['CALLER' => [], 'RENAME' => []];
        while (($name = array_shift($words)) !== null) {
            $values = array_splice($words, 0, self::WORDS[$name] ?? 1);
            $options[$name][] = count($values) === 1 ? $values[0] : $values;
        }
        foreach ($command === 'SESSION.DEVICES' ? [] : $options['CALLER'] as [$key, $user]) {
            $this->admit($key, $user) || throw new LoginsException('this login has ended.', isNoLogin: true);
        }

        return match ($command) {
            'SESSION.CREATE' => $this->create($first, $second, $value, $options),
            'SESSION.CHECK' => $this->check($first, $second, $options),
            'SESSION.DEVICES' => array_map(fn ($keys) => $this->row($keys, $options), $this->rows($first, $options)),
            'SESSION.ENDDEVICE' => $this->endDevice($first, $second, $options),
            'SESSION.ENDOTHERS', 'SESSION.DELUSER' => $this->endUser($first, $options),
            'SESSION.END' => $this->leave($first),
            'SESSION.LIST' => array_map(
                fn (string $key) => [$key, $this->records[$key]['created'], $this->records[$key]['used']],
                array_keys($this->matching($first, $options)),
            ),
            // Only the lifetime ends a record here.
            'PTTL' => PHP_INT_MAX,
            // The transition's marker, which the stand-in does not need.
            default => 0,
        };
    }

    private function create(string $key, string $user, string $value, array $options): string
    {
        $this->logger?->warning('Holdfast: the URL is memory://, so this login is not protected.');
        $this->records[$key] = $this->record($user, $value, $options);

        return 'OK';
    }

    private function admit(string $key, string $user): bool
    {
        $record = $this->records[$key] ?? $this->record($user);
        if ((isset($this->ended[$key]) && self::kindOf($key) !== 'transition') || $record['user'] !== $user) {
            return false;
        }
        unset($this->records[$key]);
        $this->records[$key] = [...$record, 'used' => self::now()];

        return true;
    }

    private function check(string $key, string $user, array $options): int
    {
        if (!$this->admit($key, $user)) {
            return 0;
        }
        $addresses = array_unique([...$options['ADDRESS'] ?? [], ...$this->records[$key]['addresses']]);
        $this->records[$key]['addresses'] = array_slice($addresses, 0, self::ADDRESSES_MAX);
        if (!isset($options['PX']) && $this->records[$key]['state'] === 'pending') {
            $this->promote($key);
        }

        return 1;
    }

    /** Makes a pending login a device. Its limit evicts the older pending logins, and then the least recently used. */
    private function promote(string $key): void
    {
        ['user' => $user, 'number' => $number, 'options' => $options] = $this->records[$key];
        if (isset($options['LIMIT'])) {
            $all = $this->matching($user, $options);
            $older = array_filter($all, fn (array $one) => $one['state'] === 'pending' && $one['number'] < $number);
            $keys = array_keys($older + array_filter($all, fn (array $one) => $one['state'] === ''));
            $this->end(...array_slice(array_reverse($keys), $options['LIMIT'][0] - 1));
        }
        $this->records[$key]['state'] = '';
    }

    /** @return list<list<string>> the keys of each row of devices, all oldest first */
    private function rows(string $user, array $options): array
    {
        [$records, $rows] = [$this->matching($user, $options), []];
        uasort($records, fn (array $left, array $right) => $left['number'] <=> $right['number']);
        foreach ($records as $key => ['state' => $state, 'value' => $value]) {
            $name = $state === '' || in_array([$key, $user], $options['CALLER'], true) ? $key : $state . $value;
            $rows = [...array_diff_key($rows, [$name => true]), $name => [...$rows[$name] ?? [], $key]];
        }

        return array_values($rows);
    }

    /** @param list<string> $keys */
    private function row(array $keys, array $options): array
    {
        $one = $this->records[$key = end($keys)];
        ['agent' => $agent, 'address' => $address] = json_decode($one['value'], true);
        $isCurrent = (int) in_array($key, array_column($options['CALLER'], 0), true);
        $rest = [count($keys), $one['created'], $one['used'], '', $agent, $address, $one['addresses']];

        return [substr($key, -32), self::kindOf($key), $one['state'], $isCurrent, ...$rest];
    }

    private function endDevice(string $user, string $id, array $options): int
    {
        $hasId = fn (array $keys) => array_filter($keys, fn (string $key) => substr($key, -32) === $id);

        return $this->end(...array_merge(...array_filter($this->rows($user, $options), $hasId)));
    }

    private function endUser(string $user, array $options): int
    {
        $kept = [...$options['EXCEPT'] ?? [], ...array_column($options['CALLER'], 0)];
        $count = $this->end(...array_diff(array_keys($this->matching($user, $options)), $kept));
        foreach ($options['RENAME'] as [$key, $newKey]) {
            $this->records[$newKey] = $this->records[$key];
            $this->leave($key);
        }

        return $count;
    }

    /** @return array<string, array<string, mixed>> the user's records under any PREFIX */
    private function matching(string $user, array $options): array
    {
        $matches = fn (array $record, string $key) => $record['user'] === $user
            && array_filter($options['PREFIX'], fn (string $prefix) => str_starts_with($key, $prefix));

        return array_filter($this->records, $matches, ARRAY_FILTER_USE_BOTH);
    }

    private function leave(string $key): int
    {
        if (!isset($this->ended[$key]) || self::kindOf($key) === 'impersonation') {
            $this->left[$key] = true;
        }

        return $this->end($key);
    }

    /** @param list<string> $keys */
    private function abandon(array $keys): int
    {
        $left = array_filter($keys, fn (string $key) => isset($this->left[$key]));

        return $this->end(...array_slice($keys, (array_key_last($left) ?? -1) + 1));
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

    private function record(string $user, string $value = '{"agent":"","address":""}', array $options = []): array
    {
        $created = $used = self::now();
        [$number, $ends] = [++$this->created, $created + ($options['LIFETIME'][0] ?? INF)];
        $state = isset($options['PENDING']) ? 'pending' : (isset($options['MACHINE']) ? 'machine' : '');
        $addresses = $options['ADDRESS'] ?? [];

        return compact('user', 'value', 'options', 'state', 'number', 'created', 'used', 'ends', 'addresses');
    }

    private static function kindOf(string $key): string
    {
        return self::KINDS[substr($key, -32, 1)] ?? 'device';
    }

    /** In milliseconds. */
    private static function now(): int
    {
        return (int) (microtime(true) * 1000);
    }
}
