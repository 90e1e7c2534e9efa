<?php
// Serves one request after another from copies of one application, as Octane does.
use Illuminate\Container\Container;
use Illuminate\Support\Facades\Facade;

$app = require __DIR__ . '/app.php';
$app->instance('request', Illuminate\Http\Request::create('/'));
($kernel = $app->make(Illuminate\Contracts\Http\Kernel::class))->bootstrap();
// With a cache on Redis, Octane also shares the Redis connections between requests.
foreach (['auth', 'cookie', 'redis', 'session'] as $service) $app->make($service);

$server = stream_socket_server('tcp://127.0.0.1:' . getenv('PORT'));
while ($socket = stream_socket_accept($server, -1)) {
    $head = stream_get_line($socket, 65536, "\r\n\r\n");
    parse_str(strtr(preg_match('/^cookie: (.*?)\r?$/mi', $head, $match) ? $match[1] : '', ';', '&'), $cookies);
    Container::setInstance($sandbox = clone $app);
    Facade::clearResolvedInstances();
    Facade::setFacadeApplication($sandbox);
    $app['cookie']->flushQueuedCookies();
    $app['session.store']->flush();
    $app['auth']->setApplication($sandbox)->forgetGuards()->shouldUse('web');
    $response = $kernel->setApplication($sandbox)->handle(Illuminate\Http\Request::create(explode(' ', $head)[1], cookies: $cookies));
    fwrite($socket, "$response");
    fclose($socket);
    $app->forgetScopedInstances();
    // Octane gives each request a copy of the settings.
    if (env('TENANCY')) Tenant::select(null);
}
