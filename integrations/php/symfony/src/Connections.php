<?php

declare(strict_types=1);

namespace Holdfast\Symfony;

use Closure;
use Holdfast\Logins\Connection;
use Holdfast\Logins\LoginsException;
use Holdfast\Logins\Records;
use Holdfast\Logins\RedisConnection;
use Holdfast\Logins\StandIn;
use Psr\Log\LoggerInterface;
use Symfony\Component\Cache\Adapter\RedisAdapter;

/** @internal Opens one connection for each URL, so that sessions and records usually share theirs. */
final class Connections
{
    /** @var array<string, Connection> */
    private array $connections = [];
    private readonly bool $isTest;

    /**
     * @param array<string, mixed> $config
     * @param ?Closure(): callable $user returns the service that `holdfast.user` names, and `$userLimit` likewise
     */
    public function __construct(
        #[\SensitiveParameter] private readonly array $config,
        private readonly string $environment,
        private readonly LoggerInterface $logger,
        private readonly ?Closure $user = null,
        private readonly ?Closure $userLimit = null,
    ) {
        $this->isTest = $environment === 'test' && PHP_SAPI === 'cli';
    }

    /** @param string $context is the firewall's name, unless firewalls share their logins */
    public function records(string $context): Records
    {
        $prefix = (string) $this->config['prefix'];
        if ($prefix === '' && !$this->isTest) {
            throw new LoginsException('set holdfast.prefix to a prefix that only this application uses, as in shop:');
        }

        return new Records(
            $this->to((string) $this->config[$this->isTest ? 'test_url' : 'url']),
            $prefix,
            $this->userLimit === null ? $this->config['limit'] : fn (object $user) => ($this->userLimit)()($user),
            $this->config['lifetime'],
            $this->user === null ? null : fn (object $user) => ($this->user)()($user),
            (bool) $this->config['addresses'],
            $context === 'main' ? '' : "$context:",
        );
    }

    public function sessions(): Connection
    {
        $url = (string) ($this->config['sessions']['url'] ?? $this->config['url']);
        if ($url === StandIn::URL) {
            throw new LoginsException('memory:// cannot keep sessions. Set framework.session.handler_id to null.');
        }

        return $this->to($url);
    }

    private function to(#[\SensitiveParameter] string $url): Connection
    {
        if ($url === StandIn::URL) {
            $logger = $this->isTest ? null : $this->logger;

            return $this->connections[$url] ??= new StandIn($this->environment === 'prod', $logger);
        }
        RedisConnection::checkUrl($url);
        $timeouts = array_fill_keys(['timeout', 'read_timeout'], RedisConnection::TIMEOUT);
        $connect = fn () => RedisAdapter::createConnection($url, $timeouts);

        return $this->connections[$url] ??= new RedisConnection($connect);
    }
}
