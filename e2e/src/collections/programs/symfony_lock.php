<?php
// Reads "acquire NAME" or "release NAME" lines, and prints 1, 0 or an error for each.
require 'Symfony/Component/Lock/autoload.php';

use Symfony\Component\Lock\{Key, LockFactory, Store\RedisStore};

$keys = [];
$factory = null;
while ($line = fgets(STDIN)) {
    [$action, $name] = explode(' ', trim($line));
    try {
        if ($factory === null) {
            $redis = new Redis();
            $redis->connect('127.0.0.1', (int) $argv[1]);
            $factory = new LockFactory(new RedisStore($redis));
        }
        $lock = $factory->createLockFromKey($keys[$name] ??= new Key($name), 3600, false);
        echo (int) $lock->$action(), "\n";
    } catch (Throwable $error) {
        $factory = null;
        echo json_encode(($error->getPrevious() ?? $error)->getMessage()), "\n";
    }
}
