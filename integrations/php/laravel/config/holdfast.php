<?php

return [
    // Begins the keys of this application, and of no other.
    'prefix' => env('HOLDFAST_PREFIX'),

    // The proxy's URL, or memory://. Without one, the package uses the Redis connection below.
    'url' => env('HOLDFAST_URL'),

    // A Redis connection of config/database.php. The default is that of the sessions.
    'connection' => env('HOLDFAST_CONNECTION'),

    // Replaces both settings above while tests run.
    'test_url' => env('HOLDFAST_TEST_URL', 'memory://'),

    // How many devices a user may have. Logins::limitUsing() replaces it with a function.
    'limit' => env('HOLDFAST_LIMIT'),

    // The seconds after which a login ends, even if it is in use.
    'lifetime' => env('HOLDFAST_LIFETIME'),

    // With false, no device's IP address is stored.
    'addresses' => env('HOLDFAST_ADDRESSES', true),

    // The names of the protected guards. The default is all guards with the driver "session".
    'guards' => null,

    // With false, the package neither records nor checks logins.
    'logins' => !in_array(env('HOLDFAST_LOGINS'), [false, '0'], true),

    // With false, phpredis again returns false for a failed command, and Laravel's own session handler is used.
    'strict_redis' => env('HOLDFAST_STRICT_REDIS', true),
];
