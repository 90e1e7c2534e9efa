<?php
require_once __DIR__ . '/ShopTestCase.php';

use Holdfast\Laravel\Logins;
use Illuminate\Auth\Events\Validated;
use Illuminate\Support\Facades\{Auth, DB, Hash, Route};

class PasswordsTest extends ShopTestCase
{
    public function testUnsavedPasswordEndsNoDevice(): void
    {
        Route::get('/hide/the/password', function () {
            unset(Auth::user()->password);
        })->middleware('web');
        foreach (['desk', 'laptop'] as $browser) $this->visit($browser, '/login/ann?password=secret');
        $this->visit('desk', '/hide/the/password')->assertOk();
        $this->assertSame('ann', $this->visit('laptop', '/')['user']);
    }

    public function testPasswordThatIsSavedThroughAnotherInstance(): void
    {
        Route::get('/save/a/copy', fn () => [User::find(Auth::id())->update(['password' => bcrypt('another')])])->middleware('web');
        foreach (['desk', 'laptop'] as $browser) $this->visit($browser, '/login/ann?password=secret');
        $this->visit('desk', '/save/a/copy')->assertOk();
        $this->assertSame(['ann', null], [$this->visit('desk', '/')['user'], $this->visit('laptop', '/')['user']]);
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
            $this->assertNull($this->visit('laptop', '/')['user'], $cookies);
        }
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

    public function testPasswordThatSupportOrAJobSaves(): void
    {
        Route::get('/set/anns/password', fn () => [User::select('id')->find(1)->update(['password' => bcrypt('secret')])])->middleware('web');
        $this->visit('support', '/login/root?password=secret&guard=admin');
        $savers = [
            fn () => $this->visit('support', '/set/anns/password')->assertOk(),
            fn () => User::find(1)->update(['password' => bcrypt('secret')]),
        ];
        foreach ($savers as $save) {
            $this->visit('thief', '/login/ann?password=secret&remember=1');
            $save();
            $this->assertSame([[null, null], [null, 'root']], [$this->usersOf('thief'), $this->usersOf('support')]);
        }
    }

    public function testPasswordThatIsSavedAfterTheResponse(): void
    {
        Route::get('/change/it/later', function () {
            $user = Auth::user();
            app()->terminating(fn () => $user->update(['password' => 'fixed']));
        })->middleware('web');
        $this->logIn('desk', 'thief');
        $this->visit('desk', '/change/it/later')->assertOk();
        $this->assertSame([null], $this->usersAt('thief'));
    }

    public function testPasswordCountsFromItsCommit(): void
    {
        $this->logIn('desk');
        foreach (['rollBack' => 'ann', 'commit' => null] as $end => $user) {
            DB::beginTransaction();
            User::find(1)->update(['password' => bcrypt('another')]);
            DB::$end();
            $this->assertSame([$user], $this->usersAt('desk'), $end);
        }
    }

    private static function endElsewhere(string $id): void
    {
        $records = app(Holdfast\Laravel\Guards::class)->records('web');
        $records->endDevice(new Holdfast\Logins\User('1'), $id, [$records]);
    }

    public function testPasswordChangeAfterTheRequestsOwnLoginHasEnded(): void
    {
        Route::get('/end/and/change', function () {
            $user = Auth::user();
            $own = collect(Logins::devices())->firstWhere('isCurrent')->id;
            request('elsewhere') ? self::endElsewhere($own) : Logins::end($own);
            $user->update(['password' => bcrypt('secret')]);
        })->middleware('web');
        foreach (['', '?elsewhere=1'] as $query) {
            $this->logIn('desk', 'thief');
            $this->visit('desk', "/end/and/change$query")->assertOk();
            $this->assertSame([null, null], $this->usersAt('desk', 'thief'), $query);
        }
    }

    public function testPasswordChangeBeforeLoggingOutOthersFromAnEndedLogin(): void
    {
        Route::get('/change/and/end/others', function () {
            $own = collect(Logins::devices())->firstWhere('isCurrent')->id;
            self::endElsewhere($own);
            if (request('change')) Auth::user()->update(['password' => bcrypt('secret')]);
            Auth::logoutOtherDevices('secret');
        })->middleware('web');
        foreach (['' => 'ann', '?change=1' => null] as $query => $user) {
            $this->logIn('desk', 'laptop');
            $this->visit('desk', "/change/and/end/others$query")->assertUnauthorized();
            $this->assertSame([null, $user], $this->usersAt('desk', 'laptop'), $query);
        }
    }

    public function testRehashEndsNoDevice(): void
    {
        config(['auth.guards.admin.provider' => 'users']);
        // Laravel 11 and later do this by themselves.
        $rehash = fn (User $user) => Hash::needsRehash($user->password) && $user->update(['password' => bcrypt('secret')]);
        if (version_compare(app()->version(), '11', '<')) app('events')->listen(fn (Validated $event) => [$rehash($event->user)]);
        $ann = ['name' => 'ann', 'password' => 'secret'];
        Route::get('/log/in/{way}', fn (string $way) => [match ($way) {
            'attempt', 'once' => Auth::$way($ann),
            'guard' => auth('admin')->attempt($ann),
            'fortify' => $rehash(User::find(1)),
        }])->middleware('web');
        $this->logIn('desk', 'laptop');
        foreach (['attempt', 'once', 'guard', 'fortify?password=secret'] as $way) {
            foreach (['desk', "new-$way"] as $browser) {
                User::query()->update(['password' => $outdated = bcrypt('secret', ['rounds' => 5])]);
                auth('web')->attempt(['name' => 'ann', 'password' => 'wrong']);
                $this->visit($browser, "/log/in/$way")->assertOk();
                $this->assertNotSame($outdated, User::find(1)->password);
                $this->assertSame(['ann', 'ann'], $this->usersAt('desk', 'laptop'), $way);
            }
        }
    }

    public function testNewPasswordOverAnOutdatedHashIsNoRehash(): void
    {
        Route::get('/set/a/password', fn () => [User::find(1)->update(['password' => bcrypt('another')])])->middleware('web');
        foreach (['secret', 'another'] as $presented) {
            User::query()->update(['password' => bcrypt('secret')]);
            $this->logIn('thief');
            User::query()->update(['password' => bcrypt('secret', ['rounds' => 5])]);
            $this->visit('support', "/set/a/password?password=$presented")->assertOk();
            $this->assertSame([null], $this->usersAt('thief'), $presented);
        }
    }
}
