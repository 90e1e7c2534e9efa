<?php
// Connects for every request, as PHP applications do.
require 'Predis/Autoloader.php';
Predis\Autoloader::register();

function predis(array $ports, string $key): string
{
    $sentinels = array_map(fn ($port) => "tcp://127.0.0.1:$port", $ports);
    $client = new Predis\Client($sentinels, ['replication' => 'sentinel', 'service' => 'mymaster']);
    $client->set($key, '1');
    return $client->getConnection()->getCurrent()->getParameters()->port;
}

// phpredis leaves it to the application to try each Sentinel.
function phpredis(array $ports, string $key): string
{
    foreach ($ports as $port) {
        try {
            [$host, $masterPort] = (new RedisSentinel('127.0.0.1', $port))->getMasterAddrByName('mymaster');
        } catch (RedisException) {
            continue;
        }
        $client = new Redis();
        $client->connect($host, $masterPort);
        return $client->set($key, '1') ? $masterPort : throw new Exception($client->getLastError());
    }
    throw new Exception('no Sentinel is available');
}

while ($line = fgets(STDIN)) {
    try {
        echo 'ok ' . $argv[1](array_slice($argv, 2), trim($line)) . "\n";
    } catch (Throwable $error) {
        echo "error {$error->getMessage()}\n";
    }
}
