<?php

declare(strict_types=1);

namespace Holdfast\Logins;

use Predis\CommunicationException;
use RedisClusterException;
use RedisException;
use RuntimeException;
use Throwable;

/** A wrong setting, or a command that failed. It never means that a user is logged out. */
final class LoginsException extends RuntimeException
{
    /** What clients and frameworks say about the network in exceptions of a general class. */
    private const NETWORK = '/connection (failed|refused|reset)|no connections|getaddrinfo|timed out|pipe|SSL|stream/i';

    /** @param bool $isNoLogin the server has replied NOLOGIN, which `Records` keeps from the application */
    public function __construct(
        string $problem,
        public readonly bool $isNetworkError = false,
        public readonly bool $isNoLogin = false,
    ) {
        parent::__construct("Holdfast: $problem");
    }

    /** Names the remedy for a client's error. The error is not attached, because its trace can contain the token. */
    public static function explaining(Throwable $cause): self
    {
        $secrets = '~(?<=://)[^/\s]*@|(?<=auth=|password=)[^&\s"\]]+~';
        $error = trim((string) preg_replace($secrets, '', $cause->getMessage()));

        return match (true) {
            str_starts_with($error, 'NOLOGIN') => new self('this login has ended.', isNoLogin: true),
            (bool) preg_match('/unknown command|ERR syntax error/i', $error) => new self(
                'the server lacks a command. Upgrade the proxies first, or correct a URL that leads to Redis.',
            ),
            (bool) preg_match('/WRONGPASS|NOAUTH/', $error) =>
                new self('the token was refused. Use one from `holdfast token create NAME --role app`.'),
            str_contains($error, 'NOPERM') =>
                new self('the token may not do this. It needs the role app, and a scope that includes the prefix.'),
            (bool) preg_match('/^(?!SSL )[A-Z]{3,} /', $error) => new self("the server replied $error"),
            $cause instanceof RedisException,
            $cause instanceof RedisClusterException,
            $cause instanceof CommunicationException,
            (bool) preg_match(self::NETWORK, $error) => new self(
                "cannot reach the server ($error). Check the URL and its token, and that the proxy is running.",
                isNetworkError: true,
            ),
            default => new self("the Redis client failed ($error). Check that it is installed, and its settings."),
        };
    }
}
