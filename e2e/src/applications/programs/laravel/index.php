<?php
// Laravel, with the recipe's .env, register.php and boot.php in the working directory. Serves every path: php -S HOST:PORT index.php
require 'Illuminate/autoload.php';

use Illuminate\Http\Request;
use Illuminate\Support\Facades\Cache;
use Illuminate\Support\Facades\Route;

class Kernel extends Illuminate\Foundation\Http\Kernel
{
    protected $middlewareGroups = ['web' => [Illuminate\Session\Middleware\StartSession::class]];
}

class Handler extends Illuminate\Foundation\Exceptions\Handler
{
    public function render($request, Throwable $error)
    {
        return new Illuminate\Http\Response($error->getMessage(), 500);
    }
}

$app = new Illuminate\Foundation\Application(getcwd());
$app->singleton(Illuminate\Contracts\Debug\ExceptionHandler::class, Handler::class);
$app->afterBootstrapping(Illuminate\Foundation\Bootstrap\RegisterProviders::class, fn () => require getcwd() . '/register.php');
$app->booted(function () {
    // A package can create the session driver before the application boots.
    app('session.store');
    require getcwd() . '/boot.php';
    Route::middleware('web')->group(function () {
        Route::get('/login/{user}', fn (string $user) => [session(['user' => $user]), session()->migrate(true)]);
        Route::get('/keep/{value}', fn (string $value) => session(['value' => $value]));
        Route::get('/logout', fn () => [session()->invalidate()]);
        Route::get('/', fn () => ['user' => session('user'), 'values' => [session('value')]]);
    });
    Route::get('/count/{name}', fn (string $name) => (string) Cache::increment($name));
    Route::get('/lock', fn () => Cache::lock(getenv('HELD_URL'), 10)->block(60, fn () => file_get_contents(getenv('HELD_URL'))));
});

$kernel = $app->make(Kernel::class);
$request = Request::capture();
$response = $kernel->handle($request)->send();
$kernel->terminate($request, $response);
