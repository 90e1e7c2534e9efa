<?php

declare(strict_types=1);

namespace Holdfast\Laravel;

use Closure;

/** @internal What the package knows about the libraries for tenants. */
final class Tenants
{
    private const STANCL = 'Stancl\Tenancy\Tenancy';
    private const SPATIE = 'Spatie\Multitenancy\Multitenancy';

    /** The name of the installed library, if any. */
    public static function library(): ?string
    {
        $classes = ['stancl/tenancy' => self::STANCL, 'spatie/laravel-multitenancy' => self::SPATIE];

        return key(array_filter($classes, class_exists(...)));
    }

    /** The connection of the data that all tenants share, if a library names one. */
    public static function centralConnection(): ?string
    {
        return config('tenancy.database.central_connection')
            ?? config('multitenancy.landlord_database_connection_name');
    }

    /** The ID of the tenant that the library has made current, if any. */
    public static function current(): ?string
    {
        $spatie = (string) config('multitenancy.current_tenant_container_key');
        $id = match (true) {
            app()->bound(self::STANCL) => app(self::STANCL)->tenant?->getTenantKey(),
            app()->bound($spatie) => app($spatie)->getKey(),
            default => null,
        };

        return $id === null ? null : (string) $id;
    }

    /** Runs the work once for each of the library's tenants, while that tenant is current. */
    public static function each(Closure $work): void
    {
        if (app()->bound(self::STANCL)) {
            app(self::STANCL)->runForMultiple(null, $work);
        } elseif (config('multitenancy.tenant_model') !== null) {
            foreach (config('multitenancy.tenant_model')::all() as $tenant) {
                $tenant->execute($work);
            }
        }
    }
}
