<?php
// Connects for every request, as PHP applications do.
require 'Predis/Autoloader.php';
Predis\Autoloader::register();

function predis(array $ports, string $key): string
{
    $sentinels = array_map(fn ($port) => "tcp://127.0.0.1:$port?read_write_timeout=1", $ports);
    $options = ['replication' => 'sentinel', 'service' => 'mymaster', 'parameters' => ['read_write_timeout' => 3]];
    $client = new Predis\Client($sentinels, $options);
    $client->set($key, '1');
    return $client->getConnection()->getCurrent()->getParameters()->port;
}

// phpredis leaves it to the application to try each Sentinel.
function phpredis(array $ports, string $key): string
{
    foreach ($ports as $port) {
        try {
            [$host, $masterPort] = (new RedisSentinel('127.0.0.1', $port, 1, null, 0, 1))->getMasterAddrByName('mymaster');
        } catch (RedisException) {
            continue;
        }
        $client = new Redis();
        $client->connect($host, $masterPort, 1, null, 0, 3);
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
