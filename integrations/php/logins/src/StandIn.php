<?php

declare(strict_types=1);

namespace Holdfast\Logins;

use Psr\Log\LoggerInterface;

/** Runs the commands of `Records` in this process. It admits every login that it has not ended itself. */
final class StandIn implements Connection
{
    public const URL = 'memory://';

    /** @var array<string, array{user: string, value: string, created: int}> in the order of their last use */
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
        $options = array_column(array_chunk(array_slice($rest, 1), 2), 1, 0);

        return match ($command) {
            'SESSION.CREATE' => $this->create($first, $second, $rest[0], $options),
            'SESSION.CHECK' => $this->check($first, $second),
            'SESSION.RENAME' => $this->rename($first, $second, $rest[0]),
            'SESSION.LIST' => array_map($this->row(...), $this->keys($first, $rest[0])),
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
        $this->records[$key] = ['user' => $user, 'value' => $value, 'created' => time() * 1000];
        if (isset($options['LIMIT'])) {
            $this->end(...array_slice($this->keys($user, $options['PREFIX']), 0, -(int) $options['LIMIT']));
        }

        return 'OK';
    }

    private function check(string $key, string $user): int
    {
        $record = $this->records[$key] ?? ['user' => $user, 'value' => '{}', 'created' => time() * 1000];
        $hasSecret = !preg_match('/login:t[0-9a-f]{31}$/', $key);
        if (($hasSecret && isset($this->ended[$key])) || $record['user'] !== $user) {
            return 0;
        }
        unset($this->records[$key]);
        $this->records[$key] = $record;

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

    /** @return list<mixed> */
    private function row(string $key): array
    {
        return [$key, $this->records[$key]['created'], time() * 1000, $this->records[$key]['value'], null];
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
}
