<?php
use Illuminate\Auth\AuthenticationException;
use Illuminate\Auth\Middleware as Auth;
use Symfony\Component\HttpKernel\Exception\HttpExceptionInterface;

/** As in stancl/tenancy. */
function tenant(string $field): string
{
    return env('TENANT');
}

class User extends Illuminate\Foundation\Auth\User
{
    public $incrementing = false;
    public $timestamps = false;
    protected $guarded = [];

    /** The ID is a number, except in the accounts that a first login creates, where it is the name. */
    public static function open(int|string $id, string $name): static
    {
        $table = (new static())->getTable();
        $database = (new static())->getConnection();
        $database->statement('PRAGMA synchronous = OFF');
        $database->statement("CREATE TABLE IF NOT EXISTS $table (id INT PRIMARY KEY, name TEXT UNIQUE, password TEXT, remember_token TEXT)");
        // With a token from the start, simultaneous first logins do not replace each other's.
        static::insertOrIgnore(['id' => $id, 'name' => $name, 'password' => bcrypt('secret'), 'remember_token' => "token-$id"]);
        return static::named($name);
    }

    public static function named(string $name): static
    {
        return static::where('name', $name)->firstOrFail();
    }
}

class Admin extends User
{
    /** All tenants share the administrators, as with the libraries' traits. */
    public function getConnectionName()
    {
        return 'sqlite';
    }
}

class TrustProxies extends Illuminate\Http\Middleware\TrustProxies
{
    protected $proxies = ['127.0.0.1'];
}

class Kernel extends Illuminate\Foundation\Http\Kernel
{
    protected $middleware = [TrustProxies::class];
    protected $middlewareGroups = [
        'web' => [
            Illuminate\Cookie\Middleware\EncryptCookies::class,
            Illuminate\Cookie\Middleware\AddQueuedCookiesToResponse::class,
            Illuminate\Session\Middleware\StartSession::class,
            Illuminate\View\Middleware\ShareErrorsFromSession::class,
            Illuminate\Foundation\Http\Middleware\VerifyCsrfToken::class,
        ],
    ];
    protected $middlewareAliases = [
        'auth' => Auth\Authenticate::class,
        'auth.basic' => Auth\AuthenticateWithBasicAuth::class,
        'throttle' => Illuminate\Routing\Middleware\ThrottleRequests::class,
    ];
}

class Handler extends Illuminate\Foundation\Exceptions\Handler
{
    public function render($request, Throwable $error)
    {
        if ($error instanceof Illuminate\Validation\ValidationException) return parent::render($request, $error);
        $status = match (true) {
            $error instanceof HttpExceptionInterface => $error->getStatusCode(),
            $error instanceof AuthenticationException => 401,
            $error instanceof Illuminate\Session\TokenMismatchException => 419,
            default => 500,
        };
        $user = rescue(fn () => auth('web')->user()?->name, report: false);
        return new Illuminate\Http\JsonResponse(['user' => $user, 'error' => $error->getMessage()], $status);
    }
}
