<?php

declare(strict_types=1);

namespace Holdfast\Laravel;

use Holdfast\Logins\Login;
use Holdfast\Logins\LoginsException;
use Holdfast\Logins\Records;
use Holdfast\Logins\User;
use Illuminate\Auth\DatabaseUserProvider;
use Illuminate\Auth\EloquentUserProvider;
use Illuminate\Contracts\Auth\Authenticatable;
use Illuminate\Contracts\Auth\UserProvider;
use Illuminate\Database\Connection;
use Illuminate\Database\Eloquent\Model;
use Illuminate\Support\Facades\DB;
use ReflectionClass;
use ReflectionMethod;

/** @internal Who one guard's users are: their IDs, and the database that has them. */
final class GuardUsers
{
    private readonly Databases $databases;

    public function __construct(private readonly string $guard, private readonly Records $records)
    {
        $this->databases = app(Databases::class);
    }

    /** @param mixed $user an account, or Laravel's ID of one in the current database */
    public function identify(mixed $user): User
    {
        if ($this->records->hasUserFunction()) {
            $account = $user instanceof Authenticatable ? $user : $this->accountOf($user);

            return new User($this->records->userOf($account, $account->getAuthIdentifier()));
        }
        $id = Login::userOf($user instanceof Authenticatable ? $user->getAuthIdentifier() : $user);
        // Only its accounts tell whether a provider of the application's own uses Eloquent.
        $account = $user instanceof Authenticatable ? $user : $this->model() ?? $this->provider()->retrieveById($user);
        $model = $account instanceof Model ? $account : $this->model();
        $library = Tenants::library();
        if ($library !== null && $this->databaseOf($model) === '') {
            throw new LoginsException("$library is installed, and the database of the guard \"$this->guard\" is "
                . "unknown. Make the user's tenant current, or tell the users apart with Logins::userUsing().");
        }

        return new User($id, $this->placeOf($model));
    }

    /** Where the guard would find its users now. */
    public function currentPlace(): string
    {
        return $this->records->hasUserFunction() ? '' : $this->placeOf($this->model());
    }

    /** Whether the guard's table exists now. A site with tenants may have none outside their databases. */
    public function hasTable(): bool
    {
        $model = $this->model();

        return $model !== null && $this->databaseOf($model) !== ''
            && $model->getConnection()->getSchemaBuilder()->hasTable($model->getTable());
    }

    /** Is equal for guards in which the same `User` is the same account. */
    public function kind(): string
    {
        $model = $this->model();
        $table = $model?->getTable() ?? $this->setting('table');
        if ($table === null) {
            return config("auth.guards.$this->guard.provider") ?? $this->guard;
        }
        // Without a place in the keys, only its connection tells a central table from a tenant's of the same name.
        $connection = $this->records->hasUserFunction() ? $model?->getConnectionName() : null;

        return serialize([$table, $model?->getAuthIdentifierName() ?? 'id', $this->homeOf($model), $connection]);
    }

    /** Another guard may have a different user with the same ID. */
    public function includes(Authenticatable $user): bool
    {
        $provider = $this->provider();
        if (!$provider instanceof EloquentUserProvider) {
            return get_debug_type($provider->retrieveById($user->getAuthIdentifier())) === get_debug_type($user);
        }
        $model = $provider->getModel();

        return $user instanceof $model && $user->getTable() === $provider->createModel()->getTable();
    }

    public function accountOf(mixed $id): Authenticatable
    {
        return $this->provider()->retrieveById($id)
            ?? throw new LoginsException("the guard \"$this->guard\" has no user with this ID. Pass the user instead.");
    }

    public function provider(): UserProvider
    {
        return auth($this->guard)->getProvider();
    }

    /** Null unless the provider has an Eloquent model. An unused guard may name a class that no longer exists. */
    public function model(): ?Model
    {
        $provider = $this->provider();
        $class = $provider instanceof EloquentUserProvider ? $provider->getModel() : $this->setting('model');

        return is_string($class) && is_subclass_of($class, Model::class) ? new $class() : null;
    }

    private function placeOf(?Model $model): string
    {
        $connection = $this->connectionOf($model);

        return $connection === null
            ? ''
            : Databases::placeOf($this->databases->locationOf($connection), $this->homeOf($this->model() ?? $model));
    }

    private function databaseOf(?Model $model): string
    {
        $connection = $this->connectionOf($model);

        return $connection === null ? '' : $this->databases->locationOf($connection)[0];
    }

    private function connectionOf(?Model $model): ?Connection
    {
        $hasTable = $this->provider() instanceof DatabaseUserProvider;

        return $model?->getConnection() ?? ($hasTable ? DB::connection($this->setting('connection')) : null);
    }

    /** @return list<string> */
    private function homeOf(?Model $model): array
    {
        return $this->databases->homeOf($model === null ? $this->setting('connection') : self::declaredBy($model));
    }

    /** The connection in the class's property or attribute. A constructor or another getter can select a tenant's. */
    private static function declaredBy(Model $model): ?string
    {
        $blank = (new ReflectionClass($model))->newInstanceWithoutConstructor();
        if (method_exists($blank, 'initializeModelAttributes')) {
            $blank->initializeModelAttributes();
        }

        return (new ReflectionMethod(Model::class, 'getConnectionName'))->invoke($blank);
    }

    private function setting(string $name): mixed
    {
        return config('auth.providers.' . config("auth.guards.$this->guard.provider") . ".$name");
    }
}
