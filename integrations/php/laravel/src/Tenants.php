<?php

declare(strict_types=1);

namespace Holdfast\Laravel;

/** @internal What the package knows about the libraries for tenants. */
final class Tenants
{
    private const STANCL = 'Stancl\Tenancy\Tenancy';
    private const LIBRARIES = [
        'stancl/tenancy' => self::STANCL,
        'spatie/laravel-multitenancy' => 'Spatie\Multitenancy\Multitenancy',
    ];

    /** Warns if such a library is installed, and the application has not named its users. */
    public static function report(): void
    {
        $library = app(Settings::class)->user === null ? key(array_filter(self::LIBRARIES, class_exists(...))) : null;
        if ($library !== null) {
            app('log')->warning("Holdfast: $library is installed, so two tenants' users with the same ID would see "
                . "and end each other's devices. Tell them apart with Logins::userUsing().");
        }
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
}
