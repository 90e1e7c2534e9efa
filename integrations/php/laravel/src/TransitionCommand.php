<?php

declare(strict_types=1);

namespace Holdfast\Laravel;

use Holdfast\Logins\LoginsException;
use Holdfast\Logins\Records;
use Holdfast\Logins\UserFile;
use Illuminate\Console\Command;
use Illuminate\Contracts\Auth\Authenticatable;

final class TransitionCommand extends Command
{
    protected $signature = 'holdfast:transition
        {--days=30 : How long the logins from before the package stay valid}
        {--guard= : The guard, if it is not the default one}
        {--tenant= : The name of the current tenant, if no known library tells it}
        {--ids= : A list or CSV file of account IDs, in place of the guard\'s Eloquent model}';

    protected $description = 'Keep users logged in when the package is deployed. Run it once, just before that';

    public function handle(Guards $guards): int
    {
        $guard = $this->option('guard') ?? auth()->getDefaultDriver();
        try {
            $records = $guards->records($guard);
            $users = $guards->guard($guard)->users;
            $isForAll = Tenants::library() !== null && Tenants::current() === null && !$records->hasUserFunction()
                && $this->option('ids') === null && $users->model() !== null;
            $count = ($isForAll ? $this->beginForAllTenants($records, $users) : $this->begin($records, $users))
                ?: throw new LoginsException('there are no accounts, so the transition has not run.');
        } catch (LoginsException $error) {
            $this->error($error->getMessage());

            return self::FAILURE;
        }
        $this->info("Accounts of the guard \"$guard\" whose logins stay valid: $count");

        return self::SUCCESS;
    }

    /** A run that has failed continues with the tenants that it had not finished. */
    private function beginForAllTenants(Records $records, GuardUsers $users): int
    {
        $records->requireFirstTransition();
        $count = 0;
        Tenants::each(function () use ($records, $users, &$count): void {
            $place = $users->currentPlace();
            if ($place !== '' && !$records->hasRunTransition(place: $place) && $users->hasTable()) {
                $count += $this->begin($records, $users);
            }
        });
        if (!$records->hasRunTransition(place: $users->currentPlace()) && $users->hasTable()) {
            $count += $this->begin($records, $users);
        }
        if ($count > 0) {
            $records->closeTransition();
        }

        return $count;
    }

    private function begin(Records $records, GuardUsers $users): int
    {
        $tenant = $this->option('tenant') ?? ($records->hasUserFunction() ? Tenants::current() : null);
        $ids = $this->option('ids') === null ? $this->ofTable($records, $users, $tenant) : $this->ofFile($users);
        $alike = app(Guards::class)->guard($this->option('guard') ?? auth()->getDefaultDriver())->recordsAlike();

        return $records->beginTransition($ids, $this->option('days'), $tenant, $users->currentPlace(), $alike);
    }

    /** @return list<string> the IDs that the records carry */
    private function ofFile(GuardUsers $users): array
    {
        $model = $users->model();
        $column = $model?->getAuthIdentifierName() ?? 'id';
        $isNumber = $model?->getKeyName() === $column && $model->getIncrementing() && $model->getKeyType() === 'int';
        $find = function (string $id) use ($users, $isNumber): ?string {
            // For a column of numbers, MySQL would read `1st` as 1, and PostgreSQL would fail.
            $account = $isNumber && !ctype_digit($id) ? null : $users->provider()->retrieveById($id);

            return $account === null ? null : $users->identify($account)->id;
        };

        return UserFile::read($this->option('ids'), [$column, 'id', 'user_id'], $find);
    }

    /** @return iterable<string> the IDs that the records carry */
    private function ofTable(Records $records, GuardUsers $users, ?string $tenant): iterable
    {
        $model = $users->model()
            ?? throw new LoginsException('the guard has no Eloquent model. Name a file of IDs with --ids.');
        $column = $model->getAuthIdentifierName();
        // In a table that tenants share, a global scope selects the current one's users.
        $query = $tenant === null ? $model->newModelQuery() : $model->newQuery();
        $idOf = fn (Authenticatable $account) => $records->userOf($account, $account->getAuthIdentifier());

        return ($records->hasUserFunction() ? $query : $query->select($column))->lazyById(1000, $column)->map($idOf);
    }
}
