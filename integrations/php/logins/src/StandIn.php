<?php

declare(strict_types=1);

namespace Holdfast\Logins;

use Psr\Log\LoggerInterface;

/** Runs the commands of `Records` in this process. It admits every login that it has not ended itself. */
final class StandIn implements Connection
{
    public const URL = 'memory://';

    /** @var array<string, array{user: string, value: string, created: int, used: int, ends: float}> by last use */
    private array $records = [];
    /** @var array<string, true> */
    private array $ended = [];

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
        $options = array_column(array_chunk(array_slice($rest, 1), 2), 1, 0);

        return match ($command) {
            'SESSION.CREATE' => $this->create($first, $second, $rest[0], $options),
            'SESSION.CHECK' => $this->check($first, $second),
            'SESSION.RENAME' => $this->rename($first, $second, $rest[0]),
            'SESSION.LIST' => $this->rows($first, $rest[0]),
            'SESSION.DELUSER' => $this->end(...array_diff($this->keys($first, $rest[0]), [$options['EXCEPT'] ?? ''])),
            'DEL' => $this->end($first),
            // The transition's marker, which the stand-in does not need.
            default => 0,
        };
    }

    /** @param array<string, string> $options */
    private function create(string $key, string $user, string $value, array $options): string
    {
        $this->logger?->warning('Holdfast: the URL is memory://, so this login is not protected.');
        $this->records[$key] = self::record($user, $value, (float) ($options['LIFETIME'] ?? INF));
        if (isset($options['LIMIT'])) {
            $this->end(...array_slice($this->keys($user, $options['PREFIX']), 0, -(int) $options['LIMIT']));
        }

        return 'OK';
    }

    private function check(string $key, string $user): int
    {
        $record = $this->records[$key] ?? self::record($user);
        $hasSecret = !preg_match('/login:t[0-9a-f]{31}$/', $key);
        if (($hasSecret && isset($this->ended[$key])) || $record['user'] !== $user) {
            return 0;
        }
        unset($this->records[$key]);
        $this->records[$key] = [...$record, 'used' => self::now()];

        return 1;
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
        $rows = [];
        foreach ($this->keys($user, $prefix) as $key) {
            ['created' => $created, 'used' => $used, 'value' => $value] = $this->records[$key];
            $rows[] = [$key, $created, $used, $value, null];
        }
        usort($rows, fn (array $left, array $right) => $left[1] <=> $right[1]);

        return $rows;
    }

    /** @return list<string> */
    private function keys(string $user, string $prefix): array
    {
        $matches = fn (string $key) => $this->records[$key]['user'] === $user && str_starts_with($key, $prefix);

        return array_values(array_filter(array_keys($this->records), $matches));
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

    /** @return array<string, mixed> */
    private static function record(string $user, string $value = '{}', float $lifetime = INF): array
    {
        $now = self::now();

        return ['user' => $user, 'value' => $value, 'created' => $now, 'used' => $now, 'ends' => $now + $lifetime];
    }

    /** In milliseconds. */
    private static function now(): int
    {
        return (int) (microtime(true) * 1000);
    }
}
