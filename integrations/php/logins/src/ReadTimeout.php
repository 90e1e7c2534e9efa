<?php

declare(strict_types=1);

namespace Holdfast\Logins;

use Closure;
use Predis\ClientInterface;
use Predis\Connection\NodeConnectionInterface;
use Redis;

/** @internal Gives the package's commands its own timeout on a client that belongs to the application. */
final class ReadTimeout
{
    /**
     * A cluster client keeps its own timeout, because it does not expose its sockets.
     *
     * @return Closure(): mixed restores the application's timeout
     */
    public static function set(object $client, int $seconds): Closure
    {
        $default = (float) ini_get('default_socket_timeout');
        if ($client instanceof Redis) {
            // phpredis reports its default as 0, but takes a 0 literally.
            $before = $client->getOption(Redis::OPT_READ_TIMEOUT) ?: $default;
            $client->setOption(Redis::OPT_READ_TIMEOUT, $seconds);

            return fn () => $client->setOption(Redis::OPT_READ_TIMEOUT, $before);
        }
        $connection = $client instanceof ClientInterface ? $client->getConnection() : null;
        $stream = $connection instanceof NodeConnectionInterface ? $connection->getResource() : null;
        if (!is_resource($stream)) {
            return fn () => null;
        }
        $before = (float) ($connection->getParameters()->read_write_timeout ?? $default);
        $before = $before > 0 ? $before : -1;
        stream_set_timeout($stream, $seconds);

        return fn () => stream_set_timeout($stream, (int) $before, (int) (fmod($before, 1) * 1_000_000));
    }
}
