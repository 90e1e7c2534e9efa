<?php

declare(strict_types=1);

namespace Holdfast\Laravel;

use Holdfast\Logins\User;
use Illuminate\Database\Connection;
use Illuminate\Support\Arr;
use Illuminate\Support\ConfigurationUrlParser;
use Illuminate\Support\Str;

/**
 * @internal Tells a tenant's database from the one that the settings name for the users. The latter adds nothing to a
 * key, so a site can rename or move it.
 */
final class Databases
{
    /** @var array<string, array<string, mixed>> the connections before any tenant has been selected */
    private readonly array $configured;
    private readonly string $central;

    public function __construct()
    {
        $this->configured = config('database.connections') ?? [];
        $central = (string) Tenants::centralConnection();
        $this->central = isset($this->configured[$central]) ? $central : (string) config('database.default');
    }

    /**
     * @param ?string $name the connection that the users' model or provider declares, as in `mysql::write`
     * @return list<string> where the settings put these users
     */
    public function homeOf(?string $name): array
    {
        return self::locate($this->configured[Str::before($name ?: $this->central, '::')] ?? []);
    }

    /** @return list<string> where this connection writes now */
    public function locationOf(Connection $connection): array
    {
        $name = (string) $connection->getName();
        $settings = config('database.connections')[$name] ?? [];
        // DB::reconnect() follows new settings, but the connection goes on reporting its first ones.
        $hasMoved = $settings !== [] && self::locate($settings) !== self::locate($this->configured[$name] ?? []);
        $own = ['database' => $connection->getDatabaseName(), 'prefix' => $connection->getTablePrefix()];
        // Of several servers for writing, the connection has picked one at random.
        $picked = isset($settings['write'][0]) ? self::flattened($settings) : $connection->getConfig();

        return self::locate($hasMoved ? $settings : $own + $picked);
    }

    /**
     * @param list<string> $location
     * @param list<string> $home
     */
    public static function placeOf(array $location, array $home): string
    {
        if ($location === $home) {
            return '';
        }
        [$database, $schema, $prefix, $server] = $location;
        $place = User::placeOf($database, $schema, $prefix, $server === $home[3] ? '' : $server);

        return rtrim($place, '/') ?: $place;
    }

    /**
     * @param array<string, mixed> $settings
     * @return array{string, string, string, string} the database, its schema, its tables' prefix and its server
     */
    private static function locate(array $settings): array
    {
        $settings = self::flattened($settings);
        $text = fn (string $name) => implode(',', Arr::wrap($settings[$name] ?? null));
        // A deployment can give each release its own folder, which the path of an SQLite file includes.
        $database = Str::after($text('database'), base_path() . DIRECTORY_SEPARATOR);
        $schema = $text('search_path') ?: $text('schema');
        $server = $text('unix_socket') ?: $text('host') . ':' . $text('port');

        return [$database, $schema === 'public' ? '' : $schema, $text('prefix'), $server];
    }

    /**
     * @param array<string, mixed> $settings
     * @return array<string, mixed> with the parts of a URL, and the settings for writing, in place of the others
     */
    private static function flattened(array $settings): array
    {
        $settings = (new ConfigurationUrlParser())->parseConfiguration($settings);

        return Arr::except([...$settings, ...($settings['write'][0] ?? $settings['write'] ?? [])], 'write');
    }
}
