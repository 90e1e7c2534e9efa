<?php

declare(strict_types=1);

namespace Holdfast\Logins;

use RuntimeException;

/** A wrong setting, or a command that failed. It never means that a user is logged out. */
final class LoginsException extends RuntimeException
{
    /** @param bool $isUnknownForm the server knows neither this command nor one of its words, and has done nothing */
    public function __construct(string $problem, public readonly bool $isUnknownForm = false)
    {
        parent::__construct("Holdfast: $problem");
    }

    /** Names the remedy for a client's error. The error is not attached, because its trace can contain the token. */
    public static function explaining(string $error): self
    {
        $error = trim((string) preg_replace('~(?<=://)[^/\s]*@|(?<=auth=|password=)[^&\s"\]]+~', '', $error));

        return new self(match (true) {
            stripos($error, 'unknown command') !== false =>
                'the server does not know login records. Upgrade the proxy, or correct a URL that leads to Redis.',
            (bool) preg_match('/WRONGPASS|NOAUTH/', $error) =>
                'the token was refused. Use one from `holdfast token create NAME --role app`.',
            str_contains($error, 'NOPERM') =>
                'the token may not do this. It needs the role app, and a scope that includes the prefix.',
            (bool) preg_match('/^[A-Z]{3,} /', $error) => "the server replied $error",
            default => "cannot reach the server ($error). Check the URL and its token, and that the proxy is running.",
        }, (bool) preg_match('/ERR (syntax error|unknown command)/i', $error));
    }
}
