<?php
// An application's own tests. They run on the stand-in, unless HOLDFAST_TEST_URL names a server.
require_once 'Illuminate/autoload.php';

use Holdfast\Laravel\Logins;
use Illuminate\Auth\Events\PasswordReset;
use Illuminate\Support\Facades\{Auth, Route};
use Illuminate\Testing\TestResponse;

class ShopTest extends Illuminate\Foundation\Testing\TestCase
{
    /** For each browser, its cookies. */
    private array $jars = [];

    public function createApplication()
    {
        $app = require __DIR__ . '/app.php';
        $app->make(Illuminate\Contracts\Console\Kernel::class)->bootstrap();
        config(['holdfast.prefix' => uniqid('shop') . ':']);
        User::open(1, 'ann');
        Admin::open(1, 'root');
        return $app;
    }

    /** A request that shares no guard, session or queued cookie with the previous one. */
    private function visit(string $browser, string $path, array $server = []): TestResponse
    {
        Auth::forgetGuards();
        Auth::shouldUse('web');
        session()->flush();
        app('cookie')->flushQueuedCookies();
        $response = $this->call('GET', $path, cookies: $this->jars[$browser] ?? [], server: $server);
        foreach ($response->headers->getCookies() as $cookie) {
            $this->jars[$browser][$cookie->getName()] = $cookie->getValue();
            if ($cookie->isCleared()) unset($this->jars[$browser][$cookie->getName()]);
        }
        return $response;
    }

    private function usersOf(string $browser): array
    {
        return [$this->visit($browser, '/')->assertOk()['user'], $this->visit($browser, '/?guard=admin')->assertOk()['user']];
    }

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

    public function testTwoGuardsWithTheSameId(): void
    {
        config(['holdfast.limit' => 2]);
        foreach (['desk', 'laptop'] as $browser) {
            $this->visit($browser, '/login/ann?password=secret&remember=1')->assertOk();
            $this->visit($browser, '/login/root?password=secret&remember=1&guard=admin')->assertOk();
        }
        $this->assertSame([['ann', 'root'], ['ann', 'root']], [$this->usersOf('desk'), $this->usersOf('laptop')]);
        [$own, $foreign] = array_map(fn ($guard) => $this->visit('desk', "/list?guard=$guard")->assertJsonCount(2)->json('*.id'), ['web', 'admin']);
        $this->assertSame([], array_intersect($own, $foreign));
        foreach ($foreign as $id) $this->visit('desk', "/end/$id")->assertOk();
        $this->visit('desk', '/others')->assertOk();
        $this->assertSame([['ann', 'root'], [null, 'root']], [$this->usersOf('desk'), $this->usersOf('laptop')]);
        event(new PasswordReset(Admin::find(1)));
        $this->assertSame([['ann', null], [null, null]], [$this->usersOf('desk'), $this->usersOf('laptop')]);
    }

    public function testOneGuardsPasswordDoesNotConfirmAnother(): void
    {
        $this->visit('desk', '/login/ann?password=secret');
        $this->visit('desk', '/age');
        $this->visit('desk', '/login/root?password=secret&guard=admin');
        $this->visit('desk', '/confirm?guard=admin')->assertOk();
        $this->visit('desk', '/others')->assertForbidden();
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

    public function testGuardThatIsNotProtected(): void
    {
        Auth::extend('own', fn ($app, $name, $config) => $app['auth']->createSessionDriver($name, $config));
        config(['auth.guards.admin.driver' => 'own']);
        $this->assertStringContainsString('holdfast.guards', $this->visit('desk', '/login/root?password=secret&guard=admin')['error']);
        config(['holdfast.guards' => ['web', 'admin']]);
        $this->visit('desk', '/login/root?password=secret&guard=admin')->assertOk();
        $this->visit('desk', '/list?guard=admin')->assertJsonCount(1);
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

    public function testUnsavedPasswordEndsNoDevice(): void
    {
        Route::get('/hide/the/password', function () {
            unset(Auth::user()->password);
        })->middleware('web');
        foreach (['desk', 'laptop'] as $browser) $this->visit($browser, '/login/ann?password=secret');
        $this->visit('desk', '/hide/the/password')->assertOk();
        $this->assertSame('ann', $this->visit('laptop', '/')['user']);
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

    public function testTransitionWithoutAccounts(): void
    {
        User::query()->delete();
        $this->artisan('holdfast:transition')->expectsOutputToContain('has not run')->assertFailed();
    }

    public function testStandInListsOldestFirstAndAppliesTheLifetime(): void
    {
        $standIn = new Holdfast\Logins\StandIn(false, null);
        foreach (['first' => [], 'second' => [], 'brief' => ['LIFETIME', '1']] as $key => $options) {
            $standIn->send(['SESSION.CREATE', $key, 'ann', '{}', 'PX', '60000', ...$options]);
            usleep(2000);
        }
        [$first, $brief, $rows] = $standIn->send(['SESSION.CHECK', 'first', 'ann'], ['SESSION.CHECK', 'brief', 'ann'], ['SESSION.LIST', 'ann', 'PREFIX', '']);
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
        foreach (range(1, 101) as $number) $this->visit("script$number", '/login/ann?password=secret');
        $this->assertSame([[false, false, 1], [true, false, 1], [false, true, 1], [true, false, 98]], $rows());
        $this->visit('laptop', '/end/' . Logins::devicesOf(1)[3]->id)->assertOk();
        $users = array_map(fn ($browser) => $this->visit($browser, '/')['user'], ['script50', 'phone', 'laptop', 'renderer']);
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

    public function testSecondFactorOfFortifyIsProof(): void
    {
        Route::get('/the/second/factor', function () {
            event('Laravel\Fortify\Events\ValidTwoFactorAuthenticationCodeProvided', (object) ['user' => User::find(1)]);
            Auth::loginUsingId(1);
        })->middleware('web');
        $this->visit('desk', '/login/root?password=secret&guard=admin');
        $this->visit('desk', '/the/second/factor')->assertOk();
        $this->visit('laptop', '/end-all/1?guard=admin')->assertOk();
        $this->assertSame(['ann', null], $this->usersOf('desk'));
    }

    public function testSameUserInTwoGuardsIsNoImpersonation(): void
    {
        config(['auth.guards.admin.provider' => 'users']);
        $this->visit('desk', '/login/ann?password=secret&guard=admin');
        $this->visit('desk', '/become/ann')->assertOk();
        $this->assertSame(['device'], array_column(Logins::guard('web')->devicesOf(1), 'kind'));
    }

    public function testImpersonationFollowsItsAdministratorsNewSecretAndLogout(): void
    {
        $this->visit('desk', '/login/root?password=secret&guard=admin');
        $this->visit('desk', '/become/ann');
        $this->visit('desk', '/others?guard=admin')->assertOk();
        $this->assertSame(['ann', 'root'], $this->usersOf('desk'));
        Route::get('/log/out/admin', fn () => auth('admin')->logout())->middleware('web');
        $this->visit('desk', '/log/out/admin')->assertOk();
        $this->assertSame([null, null], $this->usersOf('desk'));
    }

    public function testLogoutFromImpersonationEndsItsAbsentAdministrator(): void
    {
        $this->visit('desk', '/login/root?password=secret&guard=admin');
        $this->visit('desk', '/become/ann?quiet=1');
        $this->visit('desk', '/logout');
        $this->assertSame([[], []], [Logins::devicesOf(User::find(1)), Logins::devicesOf(Admin::find(1))]);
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

    public function testTenantLibraryWithoutFunctionIsReported(): void
    {
        class_alias(Admin::class, 'Stancl\Tenancy\Tenancy');
        $warnings = [];
        app('log')->listen(function ($event) use (&$warnings) {
            $warnings[] = strtok(substr($event->message, strlen('Holdfast: ')), ' ');
        });
        $this->visit('desk', '/login/ann?password=secret');
        Logins::userUsing(fn (User $user) => "north:$user->id");
        $this->visit('laptop', '/login/ann?password=secret');
        $this->assertSame(['stancl/tenancy'], $warnings);
    }

    public function testPasswordThatIsSavedThroughAnotherInstance(): void
    {
        Route::get('/save/a/copy', fn () => [User::find(Auth::id())->update(['password' => bcrypt('another')])])->middleware('web');
        foreach (['desk', 'laptop'] as $browser) $this->visit($browser, '/login/ann?password=secret');
        $this->visit('desk', '/save/a/copy')->assertOk();
        $this->assertSame(['ann', null], [$this->visit('desk', '/')['user'], $this->visit('laptop', '/')['user']]);
    }

    public function testRehashAtARepeatedLoginEndsNoDevice(): void
    {
        foreach (['desk', 'laptop'] as $browser) $this->visit($browser, '/login/ann?password=secret');
        // Laravel 11 and later do this by themselves when the cost of hashes has changed.
        app('events')->listen(fn (Illuminate\Auth\Events\Validated $event) => $event->user->update(['password' => bcrypt('secret')]));
        $this->visit('desk', '/login/ann?password=secret')->assertOk();
        $this->assertSame('ann', $this->visit('laptop', '/')['user']);
    }

    public function testPasswordChangeBetweenAProofAndALogin(): void
    {
        Route::get('/change/and/log/in/{way}', function (string $way) {
            $user = Auth::user();
            if ($way === 'validate') Auth::validate(['name' => 'ann', 'password' => 'secret']);
            $user->update(['password' => bcrypt('secret')]);
            $way === 'validate' ? Auth::login($user) : Auth::attempt(['name' => 'ann', 'password' => 'secret']);
        })->middleware('web');
        foreach (['validate', 'attempt'] as $way) {
            foreach (['desk', 'laptop'] as $browser) $this->visit($browser, '/login/ann?password=secret');
            $this->visit('desk', "/change/and/log/in/$way")->assertOk();
            $this->assertSame(['ann', null], [$this->visit('desk', '/')['user'], $this->visit('laptop', '/')['user']], $way);
        }
    }

    public function testPasswordChangeBeforeALogout(): void
    {
        Route::get('/change/and/log/out', function () {
            tap($user = Auth::user())->update(['password' => bcrypt('secret')]);
            Auth::logout();
            if (request('again')) Auth::login($user);
        })->middleware('web');
        foreach (['' => null, '?again=1' => 'ann'] as $query => $user) {
            foreach (['desk', 'laptop'] as $browser) $this->visit($browser, '/login/ann?password=secret');
            $this->visit('desk', "/change/and/log/out$query")->assertOk();
            $this->assertSame([$user, null], [$this->visit('desk', '/')['user'], $this->visit('laptop', '/')['user']]);
        }
    }

    public function testPasswordChangeAfterALogout(): void
    {
        Route::get('/log/out/and/change', function () {
            $user = Auth::user();
            Auth::logout();
            $user->update(['password' => bcrypt('secret')]);
        })->middleware('web');
        foreach (['desk', 'laptop'] as $browser) $this->visit($browser, '/login/ann?password=secret');
        $this->visit('desk', '/log/out/and/change')->assertOk();
        $this->assertNull($this->visit('laptop', '/')['user']);
    }

    public function testPasswordChangeAfterALogoutFromEveryGuard(): void
    {
        Route::get('/log/out/and/change', function () {
            $user = Auth::user();
            foreach (['web', 'admin'] as $guard) Auth::guard($guard)->logout();
            $user->update(['password' => bcrypt('secret')]);
        })->middleware('web');
        foreach (['desk', 'laptop'] as $browser) $this->visit($browser, '/login/ann?password=secret');
        $this->visit('desk', '/log/out/and/change')->assertOk();
        $this->assertNull($this->visit('laptop', '/')['user']);
    }

    public function testPasswordChangeAfterALogoutAndAnInnerRequest(): void
    {
        Route::get('/an/inner/request', fn () => '')->middleware('web');
        Route::get('/log/out/and/{cookies}', function (string $cookies) {
            $user = Auth::user();
            Auth::logout();
            $jar = $cookies === 'cookies' ? $this->jars['desk'] : [];
            Route::dispatch(Illuminate\Http\Request::create('/an/inner/request', 'GET', [], $jar));
            $user->update(['password' => bcrypt('secret')]);
        })->middleware('web');
        foreach (['no-cookies', 'cookies'] as $cookies) {
            foreach (['desk', 'laptop'] as $browser) $this->visit($browser, '/login/ann?password=secret');
            $this->visit('desk', "/log/out/and/$cookies")->assertOk();
            $this->assertSame([], app(Holdfast\Laravel\Guards::class)->loggedOutUsers());
            $this->assertNull($this->visit('laptop', '/')['user'], $cookies);
        }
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

    public function testPasswordChangeOfTheValidatedUser(): void
    {
        Route::get('/validate/and/change', function () {
            Auth::validate(['name' => 'ann', 'password' => 'secret']);
            Auth::getLastAttempted()->update(['password' => bcrypt('secret')]);
        })->middleware(['web', 'auth']);
        foreach (['desk', 'laptop'] as $browser) $this->visit($browser, '/login/ann?password=secret');
        $this->visit('desk', '/validate/and/change')->assertOk();
        $this->assertSame(['ann', null], [$this->visit('desk', '/')['user'], $this->visit('laptop', '/')['user']]);
    }

    public function testRehashInASecondGuardEndsNoDevice(): void
    {
        config(['auth.guards.admin.provider' => 'users']);
        Route::get('/also/log/in', fn () => [auth('admin')->attempt(['name' => 'ann', 'password' => 'secret'])])->middleware(['web', 'auth']);
        foreach (['desk', 'laptop'] as $browser) $this->visit($browser, '/login/ann?password=secret');
        app('events')->listen(fn (Illuminate\Auth\Events\Validated $event) => $event->user->update(['password' => bcrypt('secret')]));
        $this->visit('desk', '/also/log/in')->assertOk();
        $this->assertSame('ann', $this->visit('laptop', '/')['user']);
    }

    public function testReturnThroughThreeGuardsStillRequiresTheFirst(): void
    {
        config(['auth.guards.staff' => ['driver' => 'session', 'provider' => 'admins']]);
        Admin::open(2, 'sam');
        Admin::open(3, 'own');
        Route::get('/log/in/root', fn () => [auth('admin')->loginUsingId(1)])->middleware('web');
        foreach (['with' => '/login/own?password=secret&guard=admin', 'without' => '/'] as $browser => $ownLogin) {
            $paths = [$ownLogin, '/login/sam?password=secret&guard=staff', '/log/in/root', '/become/ann?quiet=1', '/leave?quiet=1'];
            foreach ($paths as $path) $this->visit($browser, $path)->assertOk();
            $this->assertSame([null, 'root'], $this->usersOf($browser), $browser);
            $this->visit('laptop', '/end-all/2?guard=staff')->assertOk();
            $this->assertSame([null, null], $this->usersOf($browser), $browser);
        }
    }

    public function testEndedLoginDoesNotMoveToAGuardOfTheSameUsers(): void
    {
        config(['auth.guards.admin.provider' => 'users']);
        Route::get('/move/to/web', function () {
            $user = auth('admin')->user();
            app(Holdfast\Laravel\Guards::class)->records('admin')->endAll('1');
            if (request('out')) auth('admin')->logout();
            Auth::login($user, true);
        })->middleware('web');
        foreach (['', '?out=1'] as $query) {
            $this->visit('desk', '/login/ann?password=secret&guard=admin');
            $this->visit('desk', "/move/to/web$query")->assertOk();
            $this->assertSame([null, null], $this->usersOf('desk'));
        }
    }

    public function testLoginInAGuardOfTheSameUsersConfirmsNoPassword(): void
    {
        config(['auth.guards.admin.provider' => 'users']);
        foreach (['/login/ann?password=secret', '/age', '/streamed/ann?guard=admin'] as $path) $this->visit('desk', $path)->assertOk();
        $this->visit('desk', '/others?guard=admin')->assertForbidden();
    }

    public function testUnusedGuardWithoutItsModel(): void
    {
        config(['auth.providers.admins.model' => 'App\Models\Removed']);
        $this->visit('desk', '/sign-up/ann')->assertOk();
    }

    public function testWrongLimit(): void
    {
        config(['holdfast.limit' => 'two']);
        $this->expectExceptionMessage('the limit must be a positive whole number, not "two"');
        Logins::endAll(1);
    }
}
