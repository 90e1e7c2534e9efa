<?php

declare(strict_types=1);

namespace Holdfast\Symfony;

use Generator;
use Holdfast\Logins\LoginsException;
use Symfony\Component\Console\Attribute\AsCommand;
use Symfony\Component\Console\Command\Command;
use Symfony\Component\Console\Input\InputArgument;
use Symfony\Component\Console\Input\InputInterface;
use Symfony\Component\Console\Input\InputOption;
use Symfony\Component\Console\Output\OutputInterface;

#[AsCommand('holdfast:transition', 'Keep users logged in when the bundle is deployed. Run it once, just before that')]
final class TransitionCommand extends Command
{
    public function __construct(private readonly Connections $connections, private readonly Logins $logins)
    {
        parent::__construct();
    }

    protected function configure(): void
    {
        $this
            ->addArgument('file', InputArgument::REQUIRED, "A file with one user's identifier, or lasting ID, a line")
            ->addOption('days', null, InputOption::VALUE_REQUIRED, 'How long the earlier logins stay valid', '30')
            ->addOption('firewall', null, InputOption::VALUE_REQUIRED, 'The firewall of these users', 'main')
            ->addOption('tenant', null, InputOption::VALUE_REQUIRED, 'The tenant of these users');
    }

    protected function execute(InputInterface $input, OutputInterface $output): int
    {
        $records = $this->connections->records($this->logins->contextOf($input->getOption('firewall')));
        $users = self::lines($input->getArgument('file'));
        $count = $records->beginTransition($users, $input->getOption('days'), $input->getOption('tenant'))
            ?: throw new LoginsException('the file names no account, so the transition has not run.');
        $output->writeln("Accounts whose logins stay valid: $count");

        return self::SUCCESS;
    }

    /** @return Generator<string> */
    private static function lines(string $path): Generator
    {
        $file = (is_dir($path) ? false : @fopen($path, 'r')) ?: throw new LoginsException("cannot read the file $path");
        while (($line = fgets($file)) !== false) {
            if (trim($line) !== '') {
                yield trim($line);
            }
        }
    }
}
