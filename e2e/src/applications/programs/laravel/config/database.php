<?php
$server = ['host' => env('REDIS_HOST', '127.0.0.1'), 'port' => env('REDIS_PORT', 6379), 'password' => env('REDIS_PASSWORD')];
return [
    'redis' => [
        'client' => env('REDIS_CLIENT', 'phpredis'),
        'options' => ['prefix' => 'laravel_database_'],
        // With the manual's optional read timeout, without which a request can hang for a minute after a lost write.
        'default' => $server + ['database' => 0, 'read_timeout' => 10],
        'cache' => $server + ['database' => 1],
    ],
];
