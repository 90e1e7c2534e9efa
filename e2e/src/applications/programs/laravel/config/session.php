<?php
return [
    'driver' => env('SESSION_DRIVER', 'file'),
    'lifetime' => getenv('LIFETIME_S') / 60,
    'expire_on_close' => false,
    'lottery' => [2, 100],
    'cookie' => 'laravel_session',
    'path' => '/',
    'domain' => null,
];
