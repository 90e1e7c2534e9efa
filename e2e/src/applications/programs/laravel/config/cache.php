<?php
return [
    'default' => env('CACHE_DRIVER', 'file'),
    'stores' => ['redis' => ['driver' => 'redis', 'connection' => 'cache', 'lock_connection' => 'default']],
    'prefix' => 'laravel_cache',
];
