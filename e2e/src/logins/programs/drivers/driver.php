<?php

// The transcripts' driver of the PHP core, whose folder is its argument. transcripts/driver.ts describes its calls.

declare(strict_types=1);

use Holdfast\Logins\{Device, Login, Records, RedisConnection, SessionLogins, User};
use Psr\Log\AbstractLogger;
use Symfony\Component\HttpFoundation\Request;
use Symfony\Component\HttpKernel\Exception\HttpException;

require 'Symfony/Component/HttpKernel/autoload.php';
spl_autoload_register(function (string $class) use ($argv): void {
    if (str_starts_with($class, 'Holdfast\\')) {
        require "$argv[1]/src/" . basename(strtr($class, '\\', '/')) . '.php';
    }
});

final class Log extends AbstractLogger
{
    public static string $text = '';

    public function log($level, $message, array $context = []): void
    {
        self::$text .= $message;
    }
}

final class RequestLogins extends SessionLogins
{
    public array $session = ['user' => null, 'state' => null];

    public function __construct(Records $records, private Request $request = new Request(), private int $ttl = 0)
    {
        parent::__construct($records, new Log());
    }

    public function admitRequest(array $session): void
    {
        $this->session = $session;
        if ($session['user'] !== null) {
            $this->admitSession($session['state'], new Login($this->idOf($session['user'])));
        }
    }

    public function logIn(mixed $user, bool $isAuthenticated): void
    {
        $id = $this->guarded(fn () => $this->idOf($user));
        $this->session['user'] = $user;
        $this->enter(new User($id), $isAuthenticated, $this->ttl, null, fn () => (object) ['id' => $user]);
    }

    public function logOut(string $reason = 'logout'): void
    {
        parent::logOut($reason);
        $this->clear();
    }

    public function logOutAndIn(): void
    {
        $user = $this->session['user'];
        $this->logOut();
        $this->logIn($user, false);
    }

    public function lengthen(int $ttl): void
    {
        $this->outlast($ttl);
    }

    public function transition(array $users, int $days, ?string $tenant): int
    {
        return $this->records->beginTransition(array_map($this->idOf(...), $users), $days, $tenant)
            ?: throw new RuntimeException('the commands of Laravel and Symfony fail without an account');
    }

    public function aged(array $state, int $duration): array
    {
        return ['authenticatedAt' => $state['authenticatedAt'] - $duration] + $state;
    }

    public function start(): void
    {
    }

    protected function identify(mixed $user): User
    {
        return new User($this->idOf($user));
    }

    private function idOf(mixed $user): string
    {
        return $this->records->userOf((object) ['id' => $user], $user);
    }

    protected function request(): Request
    {
        return $this->request;
    }

    protected function store(bool $hasNewSecret): void
    {
        $this->session['state'] = $this->state();
    }

    protected function clear(): void
    {
        $this->session = ['user' => null, 'state' => null];
    }

    protected function detach(): void
    {
        $this->clear();
    }
}

function recordsOf(array $settings): Records
{
    ['tenant' => $tenant, 'limit' => $limit] = $settings;
    $connect = function () use ($settings): Redis {
        $redis = new Redis();
        $redis->connect(parse_url($settings['url'], PHP_URL_HOST), parse_url($settings['url'], PHP_URL_PORT));

        return $redis;
    };

    return new Records(
        new RedisConnection($connect),
        $settings['prefix'],
        $tenant === null ? $limit : fn () => $limit,
        $settings['lifetime'],
        $tenant === null ? null : fn (object $account) => "$tenant:$account->id",
        $settings['addresses'],
    );
}

$listed = fn (Device $one) => (array) $one + [
    'createdMs' => $one->createdAt->getTimestamp() * 1000,
    'lastUsedMs' => $one->lastUsedAt->getTimestamp() * 1000,
];
while (($line = fgets(STDIN)) !== false) {
    $words = json_decode($line, true);
    [$name, Log::$text] = [array_shift($words), ''];
    if ($name === 'configure') {
        [$records, $tenant] = [recordsOf($words[0]), $words[0]['tenant']];
        $logins = new RequestLogins($records);
    } elseif ($name === 'request') {
        $server = ['HTTP_USER_AGENT' => mb_convert_encoding($words[1], 'ISO-8859-1'), 'REMOTE_ADDR' => $words[2]];
        $logins = new RequestLogins($records, new Request(server: array_filter($server)), $words[3]);
    }
    try {
        $reply = ['result' => match ($name) {
            'configure' => null,
            'request' => $logins->admitRequest($words[0]),
            'devices', 'devicesOf' => array_map($listed, $logins->$name(...$words)),
            'endDevice' => $logins->end(...$words),
            'transition' => $logins->transition(...$words, tenant: $tenant),
            default => $logins->$name(...$words),
        }];
    } catch (Throwable $error) {
        $reply = ['error' => ['isRefusal' => $error instanceof HttpException, 'message' => $error->getMessage()]];
    }
    echo json_encode($reply + ['session' => $logins->session, 'log' => Log::$text]), "\n";
}
