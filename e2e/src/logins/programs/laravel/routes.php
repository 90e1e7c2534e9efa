<?php
// The routes of ../../README.md. With `?guard=admin`, they use the second guard.
use Holdfast\Laravel\Logins;
use Illuminate\Auth\Events\{PasswordReset, Registered};
use Illuminate\Support\Facades\{Artisan, Auth, Cache, Route};

if (env('TENANCY')) {
    // The libraries select the tenant before the session starts. An application's own middleware often follows it.
    $kernel = app(Illuminate\Contracts\Http\Kernel::class);
    env('TENANCY') === 'connections' ? $kernel->appendMiddlewareToGroup('web', SelectTenant::class) : $kernel->pushMiddleware(SelectTenant::class);
    // One process serves several tenants, as a queue's worker does.
    Artisan::command('new-password {id} {tenants*}', function () {
        foreach ($this->argument('tenants') as $name) {
            (new Tenant($name))->execute(fn () => User::find($this->argument('id'))->update(['password' => bcrypt('secret')]));
        }
    });
}

Route::get('/register/{name}', fn (string $name) => [
    'id' => (request('guard') ? Admin::class : User::class)::open(request('id', random_int(1, 2 ** 48)), $name)->id,
])->middleware(env('TENANCY') ? SelectTenant::class : []);
Route::get('/count/{name}', fn (string $name) => (string) Cache::increment($name));
Route::get('/lock', fn () => Cache::lock(getenv('HELD_URL'), 10)->block(60, fn () => file_get_contents(getenv('HELD_URL'))));
Route::get('/outside', function () {
    session()->setId(request()->cookie(session()->getName()));
    session()->start();
    return ['user' => Auth::user()?->name];
})->middleware(Illuminate\Cookie\Middleware\EncryptCookies::class);

// As route model binding does, this loads another instance of the user.
$updateProfile = fn () => [User::find(Auth::id())->update(request('password') ? ['password' => bcrypt(request('password'))] : ['remember_token' => uniqid()])];
Auth::viaRequest('bearer', fn () => User::named(request()->bearerToken()));
Route::get('/api/profile', $updateProfile)->middleware('auth:api');
Route::post('/profile', $updateProfile)->middleware(['web', 'auth']);

Route::middleware('web')->group(function () {
    if (file_exists('devices.php')) require getcwd() . '/devices.php';
    Route::get('/basic', fn () => ['user' => Auth::user()->name])->middleware('auth.basic:web,name');
    Route::get('/token', fn () => ['user' => Auth::onceUsingId(User::named(request()->bearerToken())->id)->name]);

    Route::get('/{action?}/{word?}', function (string $action = '', string $word = '') {
        Auth::shouldUse(request('guard', 'web'));
        if (request('days')) config(['session.lifetime' => request('days') * 1440]);
        $user = $action === 'keep' ? null : Auth::user();
        $page = ['user' => $user?->name, 'cart' => session('cart'), 'values' => [session('cart')], 'message' => session('message')];
        if (request('gate')) file_get_contents(request('gate'));
        abort_if($user === null && in_array($action, ['again', 'relogin', 'password', 'impersonate', 'return', 'age', 'confirm']), 401);
        switch ($action) {
            case 'login':
                if (!request()->has('password')) User::open($word, $word);
                abort_unless(Auth::attempt(['name' => $word, 'password' => request('password', 'secret')], request()->boolean('remember')), 401);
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
            case 'again':
                Auth::login($user);
                break;
            case 'relogin':
                Auth::logout();
                session()->invalidate();
                Auth::login($user);
                break;
            case 'start':
                session([Auth::getName() => User::named($word)->id]);
                Logins::start();
                break;
            case 'first-factor':
                session(['awaited' => User::named($word)->id]);
                break;
            case 'second-factor':
                Auth::loginUsingId(session()->pull('awaited'));
                break;
            case 'password':
                $user->update(['password' => bcrypt($word)]);
                // Laravel's manual has both ways. The new login replaces a "remember me" cookie that depends on the password.
                env('LOGS_OUT_OTHERS') ? Auth::logoutOtherDevices($word) : Auth::login($user, request()->hasCookie(Auth::getRecallerName()));
                break;
            case 'sso':
                Auth::login($user = User::named($word));
                require getcwd() . '/authenticated.php';
                break;
            case 'sign-up':
                event(new Registered($user = User::named($word)));
                Auth::login($user);
                break;
            case 'streamed':
                Auth::login(User::named($word));
                return response()->stream(function () {
                    echo 'start';
                    flush();
                    echo 'end';
                });
            case 'reset':
                event(new PasswordReset(tap(User::named($word))->updateQuietly(['password' => bcrypt('another')])));
                break;
            case 'drop-password':
                User::named($word)->updateQuietly(['password' => null]);
                break;
            case 'reset-admin':
                Admin::named($word)->update(['password' => bcrypt('another')]);
                break;
            case 'remove':
                User::named($word)->delete();
                break;
            case 'invalidate':
                session()->invalidate();
                break;
            case 'become':
                session(['administrator' => auth('admin')->id() ?? abort(401)]);
                if (!request('quiet')) return [Auth::login(User::named($word), request()->boolean('remember'))];
                session()->forget(auth('admin')->getName());
                session([Auth::getName() => User::named($word)->id]);
                break;
            case 'leave':
                $id = session()->pull('administrator') ?? abort(401);
                if (!request('quiet')) return [Auth::logoutCurrentDevice(), auth('admin')->loginUsingId($id)->name];
                session()->forget(Auth::getName());
                session([auth('admin')->getName() => $id]);
                break;
            case 'impersonate':
                abort_if(request('password') && !Auth::validate(['name' => $user->name, 'password' => request('password')]), 403);
                session(['administrator' => $user->id]);
                Auth::login(User::named($word));
                break;
            case 'return':
                Auth::loginUsingId(session()->pull('administrator'));
                break;
            case 'odd-user':
                Auth::login(new Illuminate\Auth\GenericUser(['id' => ['odd'], 'name' => 'odd']));
                break;
            case 'machine':
                Logins::markAsMachine();
                Auth::login(User::named($word));
                break;
            case 'list':
            case 'list-of':
                return array_map(fn ($device) => (array) $device + [
                    'createdMs' => $device->createdAt->getTimestamp() * 1000,
                    'lastUsedMs' => $device->lastUsedAt->getTimestamp() * 1000,
                ], $action === 'list' ? Logins::devices() : Logins::devicesOf($word));
            case 'end':
                Logins::end($word);
                break;
            case 'others':
                Logins::endOthers();
                break;
            case 'end-all':
                Logins::endAll($word);
                break;
            case 'age':
                session()->decrement('holdfast_web.authenticatedAt', 660);
                break;
            case 'confirm':
                session()->passwordConfirmed();
                break;
            case 'reuse':
                $use = fn () => Cache::lock($word, 10)->get(fn () => Cache::put($word, 1, 60) && Cache::pull($word));
                return json_encode($use() && $use());
        }
        // As the middleware auth:sanctum does.
        Auth::shouldUse('sanctum');
        return $page;
    });
});
