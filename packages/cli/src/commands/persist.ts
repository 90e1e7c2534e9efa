/** `persist ID`: takes the time to live of one session away. */
import { checkCommand } from '@holdfast/protocol';
import type { Command } from 'commander';
import { type WriteOptions, withClient, writeCommand, writeOptions } from '../command.ts';
import type { Io } from '../io.ts';
import { printChange } from '../metadata.ts';
import { Output } from '../output.ts';

export function persistCommand(io: Io): Command {
  return writeCommand(io, 'persist')
    .description(
      'Removes the time to live of a session. The session remains until it is deleted or reaches its maximum lifetime.',
    )
    .argument('<id>', 'session id')
    .action(async (id: string, options: WriteOptions) => {
      const command = { type: 'persist', id } as const;
      checkCommand(command);
      await withClient(io, options, async (client) => {
        const metadata = await client.execute<'persist'>(command, writeOptions(options));
        printChange(new Output(io, options.json === true, client), 'persisted', id, metadata);
      });
    });
}
