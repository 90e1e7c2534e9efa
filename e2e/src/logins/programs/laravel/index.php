<?php
// Serves every path, as in `php -S HOST:PORT index.php`. With a command, as in `php index.php list`, it is artisan.
$app = require __DIR__ . '/app.php';
if (PHP_SAPI === 'cli') exit($app->make(Illuminate\Contracts\Console\Kernel::class)->handle(
    new Symfony\Component\Console\Input\ArgvInput(),
    new Symfony\Component\Console\Output\ConsoleOutput(),
));

$kernel = $app->make(Illuminate\Contracts\Http\Kernel::class);
$request = Illuminate\Http\Request::capture();
$response = $kernel->handle($request)->send();
$kernel->terminate($request, $response);
