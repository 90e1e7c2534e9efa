<?php
// Returns a Laravel application in the working directory, which has the manual's files. Debian has the framework without a new
// project's files, so these settings read the same variables. The package is discovered if Composer has installed it in `vendor`.
require_once 'Illuminate/autoload.php';
require_once __DIR__ . '/classes.php';
require_once __DIR__ . '/tenancy.php';
if (env('REDIS_CLIENT') === 'predis' || !extension_loaded('redis')) require_once 'Predis/autoload.php';
if (file_exists('vendor/autoload.php')) require_once getcwd() . '/vendor/autoload.php';

use Illuminate\Contracts;
use Illuminate\Foundation\Bootstrap\LoadConfiguration;
use Illuminate\Support\Facades\View;

foreach (['bootstrap/cache', 'storage/views', 'storage/sessions'] as $folder) is_dir($folder) || @mkdir($folder, recursive: true);
$entries = fn (string $file) => file_exists($file) ? eval('return [' . file_get_contents($file) . '];') : [];

$app = new Illuminate\Foundation\Application(getcwd());
$app->useConfigPath(__DIR__ . '/config');
$app->singleton(Contracts\Http\Kernel::class, Kernel::class);
$app->singleton(Contracts\Console\Kernel::class, Illuminate\Foundation\Console\Kernel::class);
$app->singleton(Contracts\Debug\ExceptionHandler::class, Handler::class);
$app->afterBootstrapping(LoadConfiguration::class, function () use ($entries) {
    $server = ['host' => env('REDIS_HOST'), 'port' => env('REDIS_PORT', 6379), 'password' => env('REDIS_PASSWORD'), 'read_timeout' => 10];
    config([
        'auth' => [
            'defaults' => ['guard' => 'web'],
            'guards' => [
                'web' => ['driver' => 'session', 'provider' => 'users'],
                'admin' => ['driver' => 'session', 'provider' => 'admins'],
                'api' => ['driver' => 'bearer'],
            ],
            'providers' => [
                'users' => ['driver' => 'eloquent', 'model' => User::class],
                'admins' => ['driver' => 'eloquent', 'model' => Admin::class],
            ],
        ],
        'cache' => [
            'default' => env('CACHE_STORE', env('CACHE_DRIVER', 'array')),
            'stores' => $entries('store.txt') + [
                'array' => ['driver' => 'array'],
                'redis' => ['driver' => 'redis', 'connection' => 'cache', 'lock_connection' => 'default'],
            ],
            'prefix' => 'laravel_cache',
        ],
        'database' => $entries('redis.txt') + [
            'default' => 'sqlite',
            'connections' => ['sqlite' => ['driver' => 'sqlite', 'database' => env('DB_DATABASE', dirname(getcwd()) . '/laravel.sqlite')]],
            'redis' => [
                'client' => env('REDIS_CLIENT', 'phpredis'),
                'options' => ['prefix' => 'laravel_database_'],
                'default' => $server + ['database' => 0],
                'cache' => $server + ['database' => 1],
            ],
        ],
        'hashing' => ['driver' => 'bcrypt', 'bcrypt' => ['rounds' => 4]],
        'logging' => ['default' => 'errors', 'channels' => ['errors' => ['driver' => 'errorlog']]],
        'session' => [
            'driver' => env('SESSION_DRIVER', 'file'),
            'files' => getcwd() . '/storage/sessions',
            'store' => env('SESSION_STORE'),
            'lifetime' => env('LIFETIME_S', 7200) / 60,
            'expire_on_close' => false,
            'lottery' => [2, 100],
            'cookie' => 'laravel_session',
            'path' => '/',
            'domain' => null,
            'secure' => false,
        ],
        'view' => ['paths' => [getcwd()], 'compiled' => getcwd() . '/storage/views'],
    ]);
    if (env('TENANCY')) Tenant::configure();
    // A request from before the package was installed.
    if (isset($_GET['unprotected'])) config(['holdfast.logins' => false]);
});
$app->booted(function () {
    // A package can create the session driver before the application boots.
    app('session.store');
    if (env('TENANT')) {
        require getcwd() . '/tenants.php';
        Holdfast\Laravel\Logins::limitUsing(fn (User $user) => env('LIMIT'));
    }
    View::addExtension('html', 'blade');
    require __DIR__ . (env('FIRST_SCREEN') ? '/first-screen.php' : '/routes.php');
});
return $app;
