<?php

declare(strict_types=1);

namespace Holdfast\Symfony;

use Doctrine\Persistence\ManagerRegistry;
use Holdfast\Logins\UserFile;
use Symfony\Component\Console\Attribute\AsCommand;
use Symfony\Component\Console\Command\Command;
use Symfony\Component\Console\Input\InputArgument;
use Symfony\Component\Console\Input\InputInterface;
use Symfony\Component\Console\Input\InputOption;
use Symfony\Component\Console\Output\OutputInterface;

#[AsCommand('holdfast:transition', 'Keep users logged in when the bundle is deployed. Run it once, just before that')]
final class TransitionCommand extends Command
{
    /** What a header may call the column of identifiers, in the order of preference. */
    private const COLUMNS = ['identifier', 'username', 'email', 'login', 'user', 'name', 'uuid', 'id'];

    public function __construct(
        private readonly Connections $connections,
        private readonly Logins $logins,
        private readonly UserProviders $providers,
        private readonly ?ManagerRegistry $doctrine,
    ) {
        parent::__construct();
    }

    protected function configure(): void
    {
        $this
            ->addArgument('file', InputArgument::REQUIRED, "A list or a CSV file with the users' identifiers")
            ->addOption('days', null, InputOption::VALUE_REQUIRED, 'How long the earlier logins stay valid', '30')
            ->addOption('firewall', null, InputOption::VALUE_REQUIRED, 'The firewall of these users', 'main')
            ->addOption('tenant', null, InputOption::VALUE_REQUIRED, 'The tenant of these users');
    }

    protected function execute(InputInterface $input, OutputInterface $output): int
    {
        $context = $this->logins->contextOf($input->getOption('firewall'));
        $records = $this->connections->records($context);
        $find = fn (string $identifier) => $this->idOf($context, $identifier);
        $columns = array_values(array_unique([...$this->providers->propertiesOf($context), ...self::COLUMNS]));
        $ids = UserFile::read($input->getArgument('file'), $columns, $find);
        [$days, $tenant] = [$input->getOption('days'), $input->getOption('tenant')];
        $alike = $this->logins->all()[$context]->recordsAlike();
        $count = $records->beginTransition(array_unique($ids), $days, $tenant, guards: $alike);
        $output->writeln("Accounts whose logins stay valid: $count");

        return self::SUCCESS;
    }

    private function idOf(string $context, string $identifier): ?string
    {
        $user = $this->providers->load($context, $identifier);
        if ($user === null) {
            return null;
        }
        $id = $this->logins->ids()->ofUser($user);
        // Doctrine would keep all accounts in memory.
        $this->doctrine?->getManagerForClass($user::class)?->clear();

        return $id;
    }
}
