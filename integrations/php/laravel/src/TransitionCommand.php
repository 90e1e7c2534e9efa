<?php

declare(strict_types=1);

namespace Holdfast\Laravel;

use Holdfast\Logins\LoginsException;
use Illuminate\Auth\EloquentUserProvider;
use Illuminate\Console\Command;
use Illuminate\Support\Facades\File;

final class TransitionCommand extends Command
{
    protected $signature = 'holdfast:transition
        {--days=30 : How long the logins from before the package stay valid}
        {--guard= : The guard, if it is not the default one}
        {--ids= : A file with one account ID on each line, in place of the guard\'s Eloquent model}';

    protected $description = 'Keep users logged in when the package is deployed. Run it once, just before that';

    public function handle(Guards $guards): int
    {
        $guard = $this->option('guard') ?? auth()->getDefaultDriver();
        try {
            $count = $guards->records($guard)->beginTransition($this->ids($guard), $this->option('days'))
                ?: throw new LoginsException('there are no accounts, so the transition has not run.');
        } catch (LoginsException $error) {
            $this->error($error->getMessage());

            return self::FAILURE;
        }
        $this->info("Accounts of the guard \"$guard\" whose logins stay valid: $count");

        return self::SUCCESS;
    }

    /** @return iterable<mixed> */
    private function ids(string $guard): iterable
    {
        if ($this->option('ids') !== null) {
            return File::lines($this->option('ids'))
                ->map(fn (string $line) => trim($line))
                ->filter(fn (string $id) => $id !== '');
        }
        $provider = auth($guard)->getProvider();
        if (!$provider instanceof EloquentUserProvider) {
            throw new LoginsException("the guard \"$guard\" has no Eloquent model. Name a file of IDs with --ids.");
        }
        $model = $provider->createModel();
        $column = $model->getAuthIdentifierName();

        return $model->newModelQuery()->select($column)->lazyById(1000, $column)->map->getAuthIdentifier();
    }
}
