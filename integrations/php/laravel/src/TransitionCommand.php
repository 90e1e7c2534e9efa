<?php

declare(strict_types=1);

namespace Holdfast\Laravel;

use Holdfast\Logins\LoginsException;
use Holdfast\Logins\Records;
use Illuminate\Auth\EloquentUserProvider;
use Illuminate\Console\Command;
use Illuminate\Contracts\Auth\Authenticatable;
use Illuminate\Support\Facades\File;

final class TransitionCommand extends Command
{
    protected $signature = 'holdfast:transition
        {--days=30 : How long the logins from before the package stay valid}
        {--guard= : The guard, if it is not the default one}
        {--tenant= : The name of the current tenant, if no known library tells it}
        {--ids= : A file with one account ID on each line, in place of the guard\'s Eloquent model}';

    protected $description = 'Keep users logged in when the package is deployed. Run it once, just before that';

    public function handle(Guards $guards): int
    {
        $guard = $this->option('guard') ?? auth()->getDefaultDriver();
        try {
            $records = $guards->records($guard);
            $tenant = $this->option('tenant') ?? ($records->hasUserFunction() ? Tenants::current() : null);
            $count = $records->beginTransition($this->users($guard, $records, $tenant), $this->option('days'), $tenant)
                ?: throw new LoginsException('there are no accounts, so the transition has not run.');
        } catch (LoginsException $error) {
            $this->error($error->getMessage());

            return self::FAILURE;
        }
        $this->info("Accounts of the guard \"$guard\" whose logins stay valid: $count");

        return self::SUCCESS;
    }

    /** @return iterable<mixed> the IDs that the records carry */
    private function users(string $guard, Records $records, ?string $tenant): iterable
    {
        $provider = auth($guard)->getProvider();
        $userOf = fn (Authenticatable $account) => $records->userOf($account, $account->getAuthIdentifier());
        if ($this->option('ids') !== null) {
            $ids = File::lines($this->option('ids'))
                ->map(fn (string $line) => trim($line))
                ->filter(fn (string $id) => $id !== '');

            return $records->hasUserFunction()
                ? $ids->map(fn (string $id) => $provider->retrieveById($id))->filter()->map($userOf)
                : $ids;
        }
        if (!$provider instanceof EloquentUserProvider) {
            throw new LoginsException("the guard \"$guard\" has no Eloquent model. Name a file of IDs with --ids.");
        }
        $model = $provider->createModel();
        $column = $model->getAuthIdentifierName();
        // In a table that tenants share, a global scope selects the current one's users.
        $query = $tenant === null ? $model->newModelQuery() : $model->newQuery();

        return ($records->hasUserFunction() ? $query : $query->select($column))->lazyById(1000, $column)->map($userOf);
    }
}
