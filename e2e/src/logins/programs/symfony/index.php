<?php
// Serves every path, as in `php -S HOST:PORT index.php`. With a command, as in `php index.php list`, it is bin/console.
require __DIR__ . '/kernel.php';

Symfony\Component\ErrorHandler\ErrorHandler::register();
$kernel = new Kernel(getenv('PRODUCTION') ? 'prod' : 'staging', false);
if (PHP_SAPI === 'cli') exit((new Symfony\Bundle\FrameworkBundle\Console\Application($kernel))->run());

// The firewall serves these routes, and has its own names for their arguments.
[, $action, $word] = explode('/', parse_url($_SERVER['REQUEST_URI'], PHP_URL_PATH) . '//');
$_GET += match ($action) {
    'login' => ['_username' => $word, '_password' => $_GET['password'] ?? 'secret', '_remember_me' => $_GET['remember'] ?? '0'],
    'impersonate' => ['_switch_user' => $word],
    'return' => ['_switch_user' => '_exit'],
    default => [],
};
$request = Symfony\Component\HttpFoundation\Request::createFromGlobals();
$response = $kernel->handle($request)->send();
$kernel->terminate($request, $response);
