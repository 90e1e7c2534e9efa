<?php

declare(strict_types=1);

namespace Holdfast\Logins;

use Closure;
use Predis\ClientInterface;
use Predis\Command\RawCommand;
use Predis\Connection\Cluster\RedisCluster as PredisCluster;
use Predis\Response\ErrorInterface;
use RedisCluster;
use RedisException;
use RuntimeException;
use Throwable;

/** Sends raw commands through phpredis or Predis, so the client's own prefix and serializer do not apply. */
final class RedisConnection implements Connection
{
    /** In seconds. It outlasts the proxy's timeout. */
    public const TIMEOUT = 10;
    /** The commands with which a request or a job can begin. A second run can at worst count fewer deletions. */
    private const REPEATABLE = ['SESSION.CHECK', 'SESSION.CREATE', 'SESSION.DEVICES', 'SESSION.DELUSER'];

    private ?object $client = null;

    /**
     * @param Closure(): object $connect is called at the first command, and at the first one after a failure
     * @param ?Closure(): mixed $discard is called after a failure, if `$connect` would return the same dead client
     * @param bool $isShared the application also uses the client, and has chosen its timeout
     */
    public function __construct(
        private readonly Closure $connect,
        private readonly ?Closure $discard = null,
        private readonly bool $isShared = false,
    ) {
    }

    /** @throws LoginsException unless a Redis client can use the URL */
    public static function checkUrl(#[\SensitiveParameter] string $url): void
    {
        if (!preg_match('~^rediss?://.~', $url)) {
            throw new LoginsException('the URL must look like redis://:TOKEN@127.0.0.1:6379, or be memory://.');
        }
    }

    public function send(array ...$commands): array
    {
        [$isReused, $start] = [$this->client !== null, microtime(true)];
        try {
            $client = $this->client ??= ($this->connect)();
            $restore = $this->isShared ? ReadTimeout::set($client, self::TIMEOUT) : null;
            $replies = $client instanceof ClientInterface
                ? array_map(fn (array $words) => self::throughPredis($client, $words), $commands)
                : self::throughPhpRedis($client, $commands);
            $restore?->__invoke();

            return $replies;
        } catch (LoginsException $error) {
            throw $error;
        } catch (Throwable $error) {
            $explained = LoginsException::explaining($error);
            $this->client = null;
            $this->discard?->__invoke();
            // A worker that outlives its requests learns only now that the proxy has closed its idle connection.
            $wasClosed = $isReused && $explained->isNetworkError && microtime(true) - $start < 1;

            return $wasClosed && in_array($commands[0][0], self::REPEATABLE, true)
                ? $this->send(...$commands)
                : throw $explained;
        }
    }

    /** @param list<string> $words */
    private static function throughPredis(ClientInterface $client, array $words): mixed
    {
        $connection = $client->getConnection();
        $command = RawCommand::create(...$words);
        if ($connection instanceof PredisCluster) {
            $command->setSlot($connection->getClusterStrategy()->getSlotByKey($words[1]));
        }
        $reply = $connection->executeCommand($command);

        return $reply instanceof ErrorInterface ? throw new RuntimeException($reply->getMessage()) : $reply;
    }

    /**
     * phpredis returns false both for nil and for most errors, so this asks it for the last error.
     *
     * @param list<list<string>> $commands
     * @return list<mixed>
     */
    private static function throughPhpRedis(object $client, array $commands): array
    {
        $isCluster = $client instanceof RedisCluster;
        $checked = function (mixed $reply) use ($client): mixed {
            $error = $client->getLastError();
            $client->clearLastError();

            return $error ? throw new RuntimeException($error) : ($reply === false ? null : $reply);
        };
        $client->clearLastError();
        if ($isCluster || count($commands) === 1) {
            // A cluster client's first argument selects the node.
            $send = fn (array $words) => $checked($client->rawCommand(...($isCluster ? [$words[1]] : []), ...$words));

            return array_map($send, $commands);
        }
        $client->pipeline();
        foreach ($commands as $words) {
            $client->rawCommand(...$words);
        }

        return array_map($checked, $checked($client->exec()) ?? throw new RedisException('no reply'));
    }
}
