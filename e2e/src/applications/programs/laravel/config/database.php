<?php
$server = ['host' => env('REDIS_HOST', '127.0.0.1'), 'port' => env('REDIS_PORT', 6379), 'password' => env('REDIS_PASSWORD')];
return [
    'redis' => [
        'client' => env('REDIS_CLIENT', 'phpredis'),
        'options' => ['prefix' => 'laravel_database_'],
        'default' => $server + ['database' => 0, 'read_timeout' => 10],
        'cache' => $server + ['database' => 1, 'read_timeout' => 10],
    ],
];
