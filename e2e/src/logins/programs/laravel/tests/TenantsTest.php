<?php
require_once __DIR__ . '/ShopTestCase.php';

use Holdfast\Laravel\{Databases, Logins};
use Illuminate\Database\Eloquent\Attributes;
use Illuminate\Support\Facades\DB;

enum ConnectionName: string
{
    case Accounts = 'accounts';
}

/** The case `tenants` has whole applications. These connections are never opened. */
class TenantsTest extends ShopTestCase
{
    private const SHOP = ['driver' => 'pgsql', 'host' => '127.0.0.1', 'port' => 5432, 'database' => 'shop', 'search_path' => 'public'];

    /** The part of a key for a site with these settings, after `$change` has returned the user's connection. */
    private function placeOf(array $settings, Closure $change): string
    {
        DB::purge('main');
        DB::purge('other');
        config(['database.default' => 'main', 'database.connections.main' => $settings]);
        $databases = new Databases();
        return Databases::placeOf($databases->locationOf($change()), $databases->homeOf(null));
    }

    public function testOneDatabaseAddsNothingWhereverItIs(): void
    {
        $sites = [
            self::SHOP,
            ['host' => '127.0.0.2', 'database' => 'renamed', 'prefix' => 'app_', 'search_path' => ['app', 'public']] + self::SHOP,
            ['url' => 'postgres://ann:secret@127.0.0.3:6000/moved'] + self::SHOP,
            ['read' => ['host' => ['127.0.0.4', '127.0.0.5'], 'database' => 'copy'], 'write' => ['host' => ['127.0.0.6', '127.0.0.7']]] + self::SHOP,
            ['read' => ['host' => '127.0.0.4'], 'write' => array_map(fn ($last) => ['host' => "127.0.1.$last"], range(1, 50))] + self::SHOP,
        ];
        foreach ($sites as $settings) {
            config(['database.connections.other' => ['username' => 'another'] + $settings]);
            foreach (['main', 'other'] as $name) $this->assertSame('', $this->placeOf($settings, fn () => DB::connection($name)), json_encode($settings));
        }
    }

    public function testEveryWayToSelectADatabase(): void
    {
        $changes = [
            'acme' => ['database' => 'acme'],
            'a%2Fb%3A%C3%A9%7E' => ['database' => 'a/b:é~'],
            'database%2Facme.sqlite' => ['database' => base_path('database/acme.sqlite')],
            'shop/acme' => ['search_path' => 'acme'],
            'shop//acme_' => ['prefix' => 'acme_'],
            'shop///127.0.0.2%3A5432' => ['host' => '127.0.0.2'],
        ];
        foreach ($changes as $place => $change) {
            $ways = [
                'settings' => fn () => [config(['database.connections.main' => $change + self::SHOP]), DB::connection()][1],
                'reconnect' => fn () => [DB::connection(), config(['database.connections.main' => $change + self::SHOP])][0],
                'factory' => fn () => app('db.factory')->make($change + self::SHOP, 'main'),
                'unnamed' => fn () => app('db.factory')->make($change + self::SHOP, 'built'),
            ];
            foreach ($ways as $way => $select) $this->assertSame($place, $this->placeOf(self::SHOP, $select), $way);
        }
    }

    public function testModelThatDeclaresItsConnectionKeepsItsKeys(): void
    {
        config(['database.connections.accounts' => self::SHOP]);
        app()->instance(Databases::class, new Databases());
        $models = [
            'name' => new class () extends User {
                protected $connection = 'accounts';
            },
            'for writing' => new class () extends User {
                protected $connection = 'sqlite::write';
            },
        ];
        if (class_exists(Attributes\Connection::class)) {
            $models['attribute'] = new #[Attributes\Connection('accounts')] class () extends User {};
            $models['enum'] = new class () extends User {
                protected $connection = ConnectionName::Accounts;
            };
        }
        $placeOf = function (User $model) {
            config(['auth.providers.admins.model' => $model::class]);
            auth()->forgetGuards();
            return Logins::guard('admin')->users->identify(1)->place;
        };
        $this->assertSame([], array_filter(array_map($placeOf, $models)));
    }

    public function testEarlierLoginIsRefusedIfItsConnectionIsOnlyDefinedLater(): void
    {
        $this->requireServer();
        $this->logIn('desk');
        session()->forget('holdfast_web');
        session()->save();
        config(['auth.providers.users.model' => get_class(new class () extends User {
            protected $connection = 'defined-by-a-later-middleware';
        })]);
        $this->assertSame([null], $this->usersAt('desk'));
    }

    public function testTenantLibraryNeedsTheFunctionIfTheDatabaseIsUnknown(): void
    {
        class_alias(Admin::class, 'Spatie\Multitenancy\Multitenancy');
        $provider = Mockery::mock(Illuminate\Contracts\Auth\UserProvider::class);
        $provider->allows('retrieveById')->andReturn(new Illuminate\Auth\GenericUser(['id' => 1, 'name' => 'ann']));
        auth()->provider('directory', fn () => $provider);
        config(['auth.providers.users' => ['driver' => 'directory']]);
        Illuminate\Support\Facades\Route::get('/by/the/directory', fn () => [auth()->loginUsingId(1)->name])->middleware('web');
        $this->assertStringContainsString('Logins::userUsing()', $this->visit('desk', '/by/the/directory')['error']);
        $this->assertSame([null], $this->usersAt('desk'));
        Logins::userUsing(fn ($user) => "north:$user->id");
        $this->visit('desk', '/by/the/directory')->assertOk();
        $this->assertSame(['ann'], $this->usersAt('desk'));
    }
}
