<?php
// Gives each tenant an SQLite database, in the manner that TENANCY names. `?tenant=` selects the tenant. The libraries' classes have
// only what the package calls.
namespace Stancl\Tenancy {
    if (env('TENANCY') === 'stancl') {
        class Tenancy
        {
            public ?\Tenant $tenant = null;

            public function runForMultiple($tenants, \Closure $work): void
            {
                foreach (\Tenant::all() as $tenant) $tenant->execute($work);
            }
        }
    }
}

namespace Spatie\Multitenancy {
    if (env('TENANCY') === 'spatie') {
        class Multitenancy
        {
        }
    }
}

namespace {
    use Illuminate\Support\Facades\DB;

    class Tenant
    {
        public function __construct(public readonly string $name)
        {
        }

        /** @return list<self> */
        public static function all(): array
        {
            return array_map(fn (string $name) => new self($name), explode(',', env('TENANTS')));
        }

        /** Completes the settings, before any provider is registered. */
        public static function configure(): void
        {
            foreach (self::all() as $tenant) touch($tenant->settings()['database']);
            match (env('TENANCY')) {
                'stancl' => config(['tenancy.database.central_connection' => 'sqlite']),
                'spatie' => config([
                    'database.default' => 'tenant',
                    'database.connections.tenant' => ['driver' => 'sqlite', 'database' => null],
                    'multitenancy' => ['landlord_database_connection_name' => 'sqlite', 'tenant_model' => self::class, 'current_tenant_container_key' => 'currentTenant'],
                ]),
                'connections' => array_map(fn (self $tenant) => config(["database.connections.$tenant->name" => $tenant->settings()]), self::all()),
            };
            if (env('TENANCY') === 'stancl') app()->instance(Stancl\Tenancy\Tenancy::class, new Stancl\Tenancy\Tenancy());
        }

        public static function select(?string $name): void
        {
            $tenant = $name === null ? null : new self($name);
            DB::purge('tenant');
            if (env('TENANCY') === 'stancl') {
                app(Stancl\Tenancy\Tenancy::class)->tenant = $tenant;
                config(['database.connections.tenant' => $tenant?->settings(), 'database.default' => $tenant ? 'tenant' : 'sqlite']);
            } elseif (env('TENANCY') === 'spatie') {
                $tenant ? app()->instance('currentTenant', $tenant) : app()->forgetInstance('currentTenant');
                config(['database.connections.tenant.database' => $tenant?->settings()['database']]);
            } else {
                DB::setDefaultConnection($name ?? 'sqlite');
            }
        }

        public function execute(Closure $work): void
        {
            self::select($this->name);
            $work($this);
            self::select(null);
        }

        private function settings(): array
        {
            return ['driver' => 'sqlite', 'database' => base_path($this->name)];
        }
    }

    class SelectTenant
    {
        public function handle($request, Closure $next)
        {
            Tenant::select($request->query('tenant'));
            return $next($request);
        }
    }
}
