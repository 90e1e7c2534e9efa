<?php
require_once __DIR__ . '/ShopTestCase.php';

use Holdfast\Laravel\Logins;
use Illuminate\Support\Facades\{Auth, Route};

class ShopTest extends ShopTestCase
{
    public function testActingAs(): void
    {
        if (env('HOLDFAST_TEST_URL')) $this->markTestSkipped('It needs the stand-in.');
        $this->actingAs(User::find(1))->get('/devices')->assertOk()->assertSee('this device');
        $this->post('/devices')->assertRedirect();
        $this->assertAuthenticated();
    }

    public function testLoginAndLogout(): void
    {
        $this->get('/login/ann?password=secret&remember=1')->assertOk();
        $this->assertAuthenticated('web');
        $this->get('/logout')->assertOk();
        $this->assertGuest('web');
    }

    public function testBasicAuthenticationIsNoDevice(): void
    {
        config(['holdfast.limit' => 1]);
        $this->visit('laptop', '/login/ann?password=secret');
        foreach (['script', 'script', 'another'] as $client) {
            $this->visit($client, '/basic', ['PHP_AUTH_USER' => 'ann', 'PHP_AUTH_PW' => 'secret'])->assertJson(['user' => 'ann']);
        }
        $this->visit('laptop', '/list')->assertJsonCount(1);
        // The stand-in admits every login without a secret.
        if (env('HOLDFAST_TEST_URL')) $this->visit('script', '/basic')->assertUnauthorized();
    }

    public function testSessionMiddlewareThatIsNotProtected(): void
    {
        $this->app->instance('own', new Illuminate\Session\Middleware\StartSession(app('session')));
        Route::get('/with/own/middleware', fn () => Auth::loginUsingId(1))->middleware('own');
        $this->assertStringContainsString('Let it extend', $this->visit('desk', '/with/own/middleware')['error']);
    }

    public function testRememberedLoginOnRouteWithoutSession(): void
    {
        Route::get('/without/a/session', fn () => ['user' => Auth::user()?->name])->middleware(Illuminate\Cookie\Middleware\EncryptCookies::class);
        $this->visit('desk', '/login/ann?password=secret&remember=1');
        $this->assertSame('ann', $this->visit('desk', '/without/a/session')->assertOk()['user']);
        Logins::endAll(1);
        $this->assertNull($this->visit('desk', '/without/a/session')->assertOk()['user']);
    }

    public function testLoginAfterEndingAllOwnLoginsUnlessTheyHadEnded(): void
    {
        Route::get('/end/all/again', function () {
            $user = Auth::user();
            if (request('deleted')) app(Holdfast\Laravel\Guards::class)->records('web')->endAll('1');
            Logins::endAll(1);
            Auth::login($user);
        })->middleware('web');
        $this->visit('desk', '/login/ann?password=secret');
        foreach (['' => 'ann', '?deleted=1' => null] as $query => $user) {
            $this->visit('desk', "/end/all/again$query")->assertOk();
            $this->assertSame($user, $this->visit('desk', '/')['user']);
        }
    }

    public function testStandInListsOldestFirstAndAppliesTheLifetime(): void
    {
        $standIn = new Holdfast\Logins\StandIn(false, null);
        foreach (['first' => [], 'second' => [], 'brief' => ['LIFETIME', '1']] as $key => $options) {
            $standIn->send(['SESSION.CREATE', $key, 'ann', '{"agent":"","address":""}', 'PX', '60000', ...$options]);
            usleep(2000);
        }
        [$first, $brief, $rows] = $standIn->send(['SESSION.CHECK', 'first', 'ann'], ['SESSION.CHECK', 'brief', 'ann'], ['SESSION.DEVICES', 'ann', 'PREFIX', '']);
        $this->assertSame([1, 0, ['first', 'second']], [$first, $brief, array_column($rows, 0)]);
    }

    public function testOnlyBrowsersThatComeBackAreDevices(): void
    {
        config(['holdfast.limit' => 1]);
        Route::get('/log/in/and/end', function () {
            Auth::loginUsingId(1);
            Logins::end('d' . str_repeat('0', 31));
        })->middleware('web');
        $rows = fn () => array_map(fn ($one) => [$one->isPending, $one->isMachine, $one->count], Logins::devicesOf(1));
        foreach (['/login/ann?password=secret', '/'] as $path) $this->visit('laptop', $path);
        $this->visit('phone', '/log/in/and/end', ['HTTP_USER_AGENT' => 'Phone'])->assertOk();
        foreach (['/machine/ann', '/'] as $path) $this->visit('renderer', $path, ['HTTP_USER_AGENT' => 'Renderer']);
        foreach (range(1, 5) as $number) $this->visit("script$number", '/login/ann?password=secret');
        $this->assertSame([[false, false, 1], [true, false, 1], [false, true, 1], [true, false, 5]], $rows());
        $this->visit('laptop', '/end/' . Logins::devicesOf(1)[3]->id)->assertOk();
        $users = array_map(fn ($browser) => $this->visit($browser, '/')['user'], ['script3', 'phone', 'laptop', 'renderer']);
        $this->assertSame([null, 'ann', null, 'ann'], $users);
    }

    public function testNewSecretKeepsTheCsrfTokenOfAnOpenPage(): void
    {
        $this->visit('desk', '/login/ann?password=secret');
        Route::get('/change/the/password', fn () => [Auth::user()->update(['password' => bcrypt('another')])])->middleware('web');
        foreach (['/change/the/password', '/others'] as $path) {
            [$id, $token] = [session()->getId(), session()->token()];
            $this->visit('desk', $path)->assertOk();
            $this->assertSame([false, $token], [session()->getId() === $id, session()->token()], $path);
        }
    }

    public function testDeletedGuestDoesNotEndTheLoginThatReplacesIt(): void
    {
        Route::get('/replace/the/guest', function () {
            $guest = Auth::user();
            if (request('first')) $guest->delete();
            Auth::loginUsingId(1);
            if (!request('first')) $guest->delete();
        })->middleware('web');
        foreach (['', '?first=1'] as $query) {
            User::open(2, 'guest');
            $this->visit('desk', '/logout');
            $this->visit('desk', '/login/guest?password=secret');
            $this->visit('desk', "/replace/the/guest$query")->assertOk();
            $this->assertSame('ann', $this->visit('desk', '/')['user']);
        }
    }

    public function testTenantThatIsSelectedAfterTheSessionHasStarted(): void
    {
        Logins::userUsing(fn (User $user) => (config('tenant') ?? throw new LogicException('no tenant')) . ":$user->id");
        Route::get('/of/tenant/{name}', function (string $name) {
            config(['tenant' => $name]);
            if (request('in')) Auth::loginUsingId(1, true);
            return ['user' => Auth::user()?->name];
        })->middleware('web');
        $userAt = function (string $path) {
            config(['tenant' => null]);
            return $this->visit('desk', "/of/tenant/$path")->assertOk()['user'];
        };
        $this->assertSame(['ann', 'ann'], [$userAt('north?in=1'), $userAt('north')]);
        unset($this->jars['desk']['laravel_session']);
        $this->assertSame('ann', $userAt('north'));
        // The stand-in admits every login without a secret.
        if (env('HOLDFAST_TEST_URL')) $this->assertNull($userAt('south'));
    }

    public function testAnInnerRequestDoesNotLetARevokedLoginReturn(): void
    {
        Route::get('/an/inner/request', fn () => '')->middleware('web');
        Route::get('/log/out/and/in', function () {
            app(Holdfast\Laravel\Guards::class)->records('web')->endAll('1'); // as an administrator would, meanwhile
            Auth::logout();
            Route::dispatch(Illuminate\Http\Request::create('/an/inner/request', 'GET', [], $this->jars['desk']));
            Auth::loginUsingId(1);
        })->middleware('web');
        $this->visit('desk', '/login/ann?password=secret');
        $this->visit('desk', '/log/out/and/in')->assertOk();
        $this->assertNull($this->visit('desk', '/')['user']);
    }

    public function testAnInnerRequestSeesThatTheOuterOneEndedItsLogin(): void
    {
        Route::get('/an/inner/request', fn () => ['user' => Auth::id()])->middleware('web');
        Route::get('/end/all/and/ask', function () {
            Logins::endAll(Auth::user());

            return app()->handle(Illuminate\Http\Request::create('/an/inner/request', 'GET', [], $this->jars['desk']));
        })->middleware('web');
        $this->visit('desk', '/login/ann?password=secret&remember=1');
        $this->assertNull($this->visit('desk', '/end/all/and/ask')->assertOk()['user']);
    }

    public function testWrongLimit(): void
    {
        config(['holdfast.limit' => 'two']);
        $this->expectExceptionMessage('the limit must be a positive whole number, not "two"');
        Logins::endAll(1);
    }

    public function testLogoutLeavesNoDeviceWhoseCookieItHasRevoked(): void
    {
        foreach ([null, 30 * 86400] as $lifetime) {
            config(['holdfast.lifetime' => $lifetime]);
            $this->travelBack();
            foreach (['desk', 'phone'] as $browser) $this->visit($browser, '/login/ann?password=secret&remember=1');
            $this->visit('desk', '/logout');
            $this->assertSame(['ann'], $this->usersAt('phone'), 'its session still works');
            Logins::endAll(1);
            $this->visit('phone', '/login/ann?password=secret&remember=1');
            $this->travel(3)->hours();
            $this->logIn('desk');
            $this->visit('desk', '/logout');
            $this->assertSame([], Logins::devicesOf(1));
        }
    }

    public function testLogoutLeavesAnotherDevicesLongerSessionAlone(): void
    {
        $this->requireServer();
        $this->visit('phone', '/login/ann?password=secret&days=3');
        config(['session.lifetime' => 120]);
        $this->travel(3)->hours();
        $this->logIn('desk');
        $this->visit('desk', '/logout');
        $this->assertCount(1, Logins::devicesOf(1));
    }

    public function testLogoutThatKeepsTheTokenLeavesRememberedDevicesAlone(): void
    {
        Route::get('/log/out/only/here', function () {
            $token = ($user = Auth::user())->getRememberToken();
            Auth::logout();
            Auth::getProvider()->updateRememberToken($user, $token);
        })->middleware('web');
        $this->visit('phone', '/login/ann?password=secret&remember=1');
        $this->travel(3)->hours();
        $this->logIn('desk');
        $this->visit('desk', '/log/out/only/here')->assertOk();
        $this->assertSame([null, 'ann'], $this->usersAt('desk', 'phone'));
    }

    public function testRememberedLoginRightAfterALogoutOutlastsItsSession(): void
    {
        Route::get('/log/out/and/be/remembered', function () {
            $user = Auth::user();
            Auth::logout();
            Auth::login($user, true);
            $this->travel(3)->hours();
        })->middleware('web');
        $this->logIn('desk');
        $this->visit('desk', '/log/out/and/be/remembered')->assertOk();
        $this->assertSame(['ann'], $this->usersAt('desk'));
    }

    public function testLoginOverAnUnreadRememberedOneReplacesItsDevice(): void
    {
        Route::get('/only/log/in', fn () => [Auth::attempt(['name' => 'ann', 'password' => 'secret'])])->middleware('web');
        $this->visit('desk', '/login/ann?password=secret&remember=1');
        unset($this->jars['desk']['laravel_session']);
        $this->visit('desk', '/only/log/in')->assertOk();
        $this->assertSame([true], $this->visit('desk', '/list')->json('*.isCurrent'));
    }

    public function testEndedRememberedLoginReachesNoListener(): void
    {
        $this->visit('thief', '/login/ann?password=secret&remember=1');
        unset($this->jars['thief']['laravel_session']);
        Logins::endAll(1);
        app('events')->listen(fn (Illuminate\Auth\Events\Login $event) => session(['cart' => 'of the user']));
        $this->visit('thief', '/')->assertJson(['user' => null, 'cart' => null]);
    }

    /** Sanctum's route for the CSRF cookie and Socialite's redirect never read the user. */
    public function testRememberMeCookieSpoilsNoCsrfToken(): void
    {
        Route::get('/a/public/form', fn () => ['token' => csrf_token(), 'user' => request('layout') ? Auth::id() : null])->middleware('web');
        // Newer versions of Laravel themselves replace the token when they read the cookie.
        $queries = version_compare(app()->version(), '11', '<') ? ['', '?layout=1'] : [''];
        foreach (Illuminate\Support\Arr::crossJoin([false, true], $queries) as [$isEnded, $query]) {
            $this->jars = [];
            $this->visit('desk', '/login/ann?password=secret&remember=1');
            unset($this->jars['desk']['laravel_session']);
            if ($isEnded) Logins::endAll(1);
            $this->assertSame($this->visit('desk', "/a/public/form$query")['token'], session()->token(), "$isEnded$query");
            $this->assertSame([$isEnded ? null : 'ann'], $this->usersAt('desk'));
        }
    }

    public function testRememberedLoginInAStreamedResponse(): void
    {
        Route::get('/a/streamed/page', fn () => response()->stream(fn () => print Auth::id() ?? 'guest'))->middleware('web');
        $this->visit('desk', '/login/ann?password=secret&remember=1');
        foreach (['1', 'guest'] as $user) {
            unset($this->jars['desk']['laravel_session']);
            $this->assertSame($user, $this->visit('desk', '/a/streamed/page')->streamedContent());
            Logins::endAll(1);
        }
    }

    public function testSessionOfAHundredYears(): void
    {
        config(['session.lifetime' => 100 * 365 * 1440]);
        $this->logIn('desk');
        $this->assertSame(['ann'], $this->usersAt('desk'));
    }
}
