<?php
require_once __DIR__ . '/ShopTestCase.php';

use Holdfast\Laravel\Logins;
use Illuminate\Auth\Events\PasswordReset;
use Illuminate\Support\Facades\{Auth, Route};

class GuardsTest extends ShopTestCase
{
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

    public function testGuardThatIsNotProtected(): void
    {
        Auth::extend('own', fn ($app, $name, $config) => $app['auth']->createSessionDriver($name, $config));
        config(['auth.guards.admin.driver' => 'own']);
        $this->assertStringContainsString('holdfast.guards', $this->visit('desk', '/login/root?password=secret&guard=admin')['error']);
        config(['holdfast.guards' => ['web', 'admin']]);
        $this->visit('desk', '/login/root?password=secret&guard=admin')->assertOk();
        $this->visit('desk', '/list?guard=admin')->assertJsonCount(1);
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
        $this->assertSame(['device', 'device'], array_column(Logins::guard('web')->devicesOf(1), 'kind'));
    }

    public function testRecordsNameOnlyTheGuardsWithTheirUsers(): void
    {
        $this->requireServer();
        config(['auth.guards.staff' => ['driver' => 'session', 'provider' => 'admins']]);
        $this->artisan('holdfast:transition --guard=staff')->assertSuccessful();
        $this->logIn('laptop');
        $this->visit('desk', '/login/root?password=secret&guard=admin')->assertOk();
        [$prefix, $redis] = [config('holdfast.prefix'), new Redis()];
        $redis->connect('127.0.0.1', parse_url(env('HOLDFAST_TEST_URL'), PHP_URL_PORT));
        $rows = $redis->rawCommand('SESSION.LIST', '1', 'PREFIX', $prefix, 'WITHVALUES');
        $this->assertSame(
            [["{$prefix}staff:", "{$prefix}admin:"], null, ["{$prefix}admin:", "{$prefix}staff:"]],
            array_map(fn (array $row) => json_decode($row[3])->guards ?? null, $rows),
        );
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

    public function testRefusedImpersonationEndsOnlyAnAdministratorWhomTheBrowserHasLost(): void
    {
        foreach (['quiet=1' => null, '' => 'root'] as $query => $admin) {
            $this->visit('desk', '/login/root?password=secret&guard=admin');
            $this->visit('desk', "/become/ann?$query");
            $this->visit('laptop', '/end-all/1')->assertOk();
            $this->assertSame([null, $admin], $this->usersOf('desk'));
            $this->assertCount($admin === null ? 0 : 1, Logins::devicesOf(Admin::find(1)));
        }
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
            $this->visit('desk', "/move/to/web$query")->assertUnauthorized();
            $this->assertSame([null, null], $this->usersOf('desk'));
        }
    }

    public function testEndedAdministratorOfAnotherGuardCreatesNoRecord(): void
    {
        Route::get('/become/ann/late', function () {
            app(Holdfast\Laravel\Guards::class)->records('admin')->endAll('1');
            auth('web')->loginUsingId(1, true);
        })->middleware('web');
        $this->visit('desk', '/login/root?password=secret&guard=admin');
        $this->visit('desk', '/become/ann/late')->assertUnauthorized();
        $this->assertSame([[], [null, null]], [Logins::devicesOf(User::find(1)), $this->usersOf('desk')]);
    }

    public function testEndingOthersSparesNoRecordBehindTheUsersOwnImpersonation(): void
    {
        config(['auth.guards.admin.provider' => 'users']);
        User::open(2, 'bob');
        Route::get('/become/in/{guard}/{id}', fn ($guard, $id) => [auth($guard)->loginUsingId((int) $id)])->middleware('web');
        $this->visit('desk', '/login/ann?password=secret&guard=admin');
        Route::get('/confirm/and/end', fn () => [Logins::confirm(), Logins::endOthers()])->middleware('web');
        foreach (['/become/in/admin/2', '/become/in/web/1', '/confirm/and/end'] as $path) $this->visit('desk', $path)->assertOk();
        $this->assertSame(['impersonation'], array_column(Logins::devicesOf(1), 'kind'));
    }

    public function testRefusedEndingLeavesNoRecordInAnotherGuard(): void
    {
        config(['auth.guards.admin.provider' => 'users']);
        Route::get('/end/late/{guard}/{id?}', function (string $guard, ?string $id = null) {
            Logins::devices();
            app(Holdfast\Laravel\Guards::class)->records($guard)->endAll('1');
            return [$id === null ? Logins::endOthers() : Logins::end($id)];
        })->middleware('web');
        foreach (['web' => 'admin', 'admin' => 'web'] as $ended => $other) {
            Logins::endAll(1);
            $this->visit("phone-$other", "/login/ann?password=secret&guard=$other");
            [$phone] = array_column(Logins::devicesOf(1), 'id');
            foreach (["/end/late/$ended", "/end/late/$ended/$phone"] as $path) {
                foreach (['web', 'admin'] as $guard) $this->visit('desk', "/login/ann?password=secret&guard=$guard");
                $this->visit('desk', $path)->assertUnauthorized();
                $this->assertSame([[null, null], [$phone]], [$this->usersOf('desk'), array_column(Logins::devicesOf(1), 'id')], $path);
            }
        }
    }

    public function testRefusedEndingLeavesNoRenamedRecord(): void
    {
        config(['auth.guards.admin.provider' => 'users']);
        foreach (['web', 'admin'] as $guard) $this->visit('desk', "/login/ann?password=secret&guard=$guard");
        $refusing = fn ($connection) => new class ($connection) implements Holdfast\Logins\Connection {
            public function __construct(private $connection) {}

            public function send(array ...$commands): array
            {
                $replies = $this->connection->send(...$commands);
                return $commands[0][0] === 'SESSION.ENDOTHERS' ? throw new Holdfast\Logins\LoginsException('', isNoLogin: true) : $replies;
            }
        };
        (fn () => $this->connections = array_map($refusing, $this->connections))->call(app(Holdfast\Laravel\Settings::class));
        $this->visit('desk', '/others')->assertUnauthorized();
        $this->assertSame([[null, null], []], [$this->usersOf('desk'), Logins::devicesOf(1)]);
    }

    public function testLongChainOfImpersonations(): void
    {
        foreach (range(2, 35) as $id) User::open($id, "user$id");
        Route::get('/become/them/all', fn () => array_map(Auth::loginUsingId(...), range(2, 35)))->middleware('web');
        $this->logIn('desk');
        $this->visit('desk', '/become/them/all')->assertOk();
        $this->assertSame([true], $this->visit('desk', '/list')->assertOk()->json('*.isCurrent'));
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

    public function testDevicesInAllGuardsOfTheSameUsers(): void
    {
        // Another provider and another model, for the same table.
        config(['auth.providers.admins.model' => get_class(new class () extends User {
            protected $table = 'users';
        })]);
        Route::get('/change/the/password', fn () => [Auth::user()->update(['password' => bcrypt('secret')])])->middleware('web');
        $this->logIn('desk');
        $this->visit('desk', '/login/ann?password=secret&guard=admin');
        $endings = [fn (string $id) => "/end/$id", fn () => '/others', fn () => '/change/the/password'];
        foreach ($endings as $path) {
            $this->visit('thief', '/login/ann?password=secret&guard=admin&remember=1');
            $devices = $this->visit('desk', '/list')->json();
            $this->assertSame([[true, true, false], 3], [array_column($devices, 'isCurrent'), count(Logins::devicesOf(1))]);
            $this->visit('desk', $path($devices[2]['id']))->assertOk();
            $this->assertSame([['ann', 'ann'], [null, null]], [$this->usersOf('desk'), $this->usersOf('thief')]);
        }
        $this->assertSame([2, [null, null]], [Logins::endAll(1), $this->usersOf('desk')]);
    }

    public function testImpersonationThatEndsWithoutAReturnLeavesNoWayBack(): void
    {
        User::open(2, 'bob');
        User::open(3, 'sam');
        Route::get('/end/it/{way}', function (string $way) {
            session(['before' => 'kept', 'nested.new' => 'kept']);
            match ($way) {
                'logout' => Auth::logout(),
                'forget' => session()->forget(Auth::getName()),
                'password' => Auth::attempt(['name' => 'bob', 'password' => 'secret']),
                'sso' => [Auth::loginUsingId(2), Logins::markAsAuthenticated(2)],
            };
            if (Auth::id() === 2) session(['theme' => 'dark']);
            session()->flash('message', 'bye');
        })->middleware('web');
        Route::get('/keep/some/more', fn () => session(['nested.administrator' => 3, 'theme' => 'dark']))->middleware('web');
        $beginnings = [
            ['/login/sam?password=secret', '/impersonate/ann'],
            ['/login/root?password=secret&guard=admin', '/become/ann'],
            ['/login/root?password=secret&guard=admin', '/become/ann?quiet=1'],
        ];
        foreach ($beginnings as $at => $paths) {
            foreach (['logout' => null, 'forget' => null, 'password' => 'bob', 'sso' => 'bob'] as $way => $user) {
                foreach ([...$paths, '/keep/some/more', "/end/it/$way"] as $path) $this->visit("$way$at", $path)->assertOk();
                $values = array_map(fn ($key) => session($key), ['administrator', 'nested', 'before', 'message', 'theme']);
                $this->assertSame([null, ['new' => 'kept'], 'kept', 'bye', $user ? 'dark' : null], $values, "$way $paths[1]");
                $this->assertSame([$user, $at === 1 ? 'root' : null], $this->usersOf("$way$at"), "$way $paths[1]");
            }
        }
    }

    public function testReturnAndUnmarkedMomentKeepTheSession(): void
    {
        User::open(3, 'sam');
        $journeys = [
            ['/login/sam?password=secret', '/keep/book', '/impersonate/ann', '/return'],
            ['/login/root?password=secret&guard=admin', '/keep/book', '/become/ann', '/leave'],
            ['/login/root?password=secret&guard=admin', '/keep/book', '/become/ann?quiet=1', '/leave?quiet=1'],
            ['/login/sam?password=secret', '/keep/book', '/sso/ann'],
        ];
        foreach ($journeys as $at => $paths) {
            foreach ($paths as $path) $this->visit("desk$at", $path)->assertOk();
            $this->assertSame('book', $this->visit("desk$at", '/')['cart'], end($paths));
        }
    }

    public function testImpersonationAcrossGuardsGivesTheAdministratorNoAddress(): void
    {
        $this->visit('desk', '/login/root?password=secret&guard=admin');
        $this->visit('desk', '/become/ann');
        $records = Mockery::mock(Holdfast\Logins\Connection::class);
        $addressed = [];
        $records->allows('send')->andReturnUsing(function (array $words) use (&$addressed) {
            $addressed[str_contains($words[1], ':admin:') ? 'root' : 'ann'] = in_array('ADDRESS', $words, true);
            return [1];
        });
        (fn () => $this->connections = array_map(fn () => $records, $this->connections))->call(app(Holdfast\Laravel\Settings::class));
        $this->visit('desk', '/')->assertOk();
        $this->assertSame(['root' => false, 'ann' => true], $addressed);
    }
}
