<?php
// Laravel with its session guard, and the recipe's files in the working directory. Serves every path: php -S HOST:PORT laravel.php
require 'Illuminate/autoload.php';
if (file_exists('users.php')) require getcwd() . '/users.php';

use Illuminate\Auth\GenericUser;
use Illuminate\Foundation\Bootstrap\{LoadConfiguration, RegisterProviders};
use Illuminate\Http\Request;
use Illuminate\Support\Facades\{Auth, Cache, Route};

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

class Accounts extends Illuminate\Auth\DatabaseUserProvider
{
    public function __construct() {}

    public function retrieveById($id)
    {
        return new GenericUser(['id' => $id, 'remember_token' => null]);
    }
}

function serve(string $action = '', string $word = '')
{
    $page = ['user' => Auth::user()?->id, 'cart' => session('cart'), 'message' => session('message')];
    if (request('gate')) file_get_contents(request('gate'));
    switch ($action) {
        case 'login':
            Auth::loginUsingId($word);
            break;
        case 'logout':
            Auth::logout();
            session()->invalidate();
            if ($word) session()->flash('message', $word);
            break;
        case 'keep':
            session(['cart' => $word]);
            break;
        case 'renew':
            session()->regenerate(true);
            break;
        case 'others':
            App\SessionUsers::logOutOtherDevices();
            break;
        case 'reuse':
            $use = fn () => Cache::lock($word, 10)->get(fn () => Cache::put($word, 1, 60) && Cache::pull($word));
            return json_encode($use() && $use());
    }
    // As the middleware auth:sanctum does.
    Auth::shouldUse('api');
    return $page;
}

$app = new Illuminate\Foundation\Application(getcwd());
$app->singleton(Illuminate\Contracts\Debug\ExceptionHandler::class, Handler::class);
$app->afterBootstrapping(LoadConfiguration::class, fn () => config([
    'app.providers' => [...config('app.providers'), Illuminate\Auth\AuthServiceProvider::class],
    'auth.defaults.guard' => 'web',
    'auth.guards.web' => ['driver' => 'session', 'provider' => 'accounts'],
    'auth.guards.api' => ['driver' => 'token', 'provider' => 'accounts'],
    'auth.providers.accounts.driver' => 'accounts',
    'cache.stores' => config('cache.stores') + eval('return [' . file_get_contents('store.txt') . '];'),
    'session.store' => env('SESSION_STORE'),
    'session.secure' => false,
]));
$app->afterBootstrapping(RegisterProviders::class, fn () => require getcwd() . '/register.php');
$app->booted(function () {
    Auth::provider('accounts', fn () => new Accounts());
    require getcwd() . '/boot.php';
    Route::middleware('web')->get('/{action?}/{word?}', serve(...));
});

$kernel = $app->make(Kernel::class);
$request = Request::capture();
$response = $kernel->handle($request)->send();
$kernel->terminate($request, $response);
