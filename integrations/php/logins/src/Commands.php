<?php

declare(strict_types=1);

namespace Holdfast\Logins;

use WeakMap;

/** @internal Sends commands, and repeats them in their older form if a proxy of 0.10.0 refuses them. */
final class Commands
{
    private const REFUSAL_SECONDS = 60;

    /** @var ?WeakMap<Connection, int> when each connection's proxy last refused a newer form */
    private static ?WeakMap $refusals = null;

    public function __construct(private readonly Connection $connection)
    {
    }

    public function send(string|int ...$words): mixed
    {
        return $this->sendAll([$words])[0];
    }

    /**
     * @param list<list<string|int>> $commands
     * @return list<mixed>
     */
    public function sendAll(array $commands): array
    {
        $texts = array_map(fn (array $words) => array_map(strval(...), $words), $commands);
        $replies = $texts === [] ? [] : $this->connection->send(...$texts);

        return in_array(null, $replies, true)
            ? throw new LoginsException("{$texts[0][0]} got no reply. Check that the proxy is running.")
            : $replies;
    }

    /**
     * A proxy that refuses the newer commands has done nothing.
     *
     * @param list<list<string|int>> $newer
     * @param list<list<string|int>> $older
     * @param bool $trustsRefusal whether a refusal from the last minute spares the attempt
     * @return list<mixed>
     */
    public function sendEither(array $newer, array $older, bool $trustsRefusal): array
    {
        self::$refusals ??= new WeakMap();
        $wasRefused = time() - (self::$refusals[$this->connection] ?? 0) < self::REFUSAL_SECONDS;
        if ($newer !== $older && !($trustsRefusal && $wasRefused)) {
            try {
                return $this->sendAll($newer);
            } catch (LoginsException $error) {
                self::$refusals[$this->connection] = $error->isUnknownForm ? time() : throw $error;
            }
        }

        return $this->sendAll($older);
    }

    /**
     * @param list<string|int> $words
     * @param list<string> $newerWords
     */
    public function sendWith(array $words, array $newerWords, bool $trustsRefusal = false): mixed
    {
        return $this->sendEither([[...$words, ...$newerWords]], [$words], $trustsRefusal)[0];
    }
}
