/** `regenerate ID NEWID`: gives one session another id. */
import type { Command } from 'commander';
import { sendWrite, type WriteOptions, writeCommand } from '../command.ts';
import type { Io } from '../io.ts';
import { printChange } from '../metadata.ts';

export function regenerateCommand(io: Io): Command {
  return writeCommand(io, 'regenerate')
    .description('Atomically moves a session to a new id and invalidates the old one, for example after a login.')
    .argument('<id>', 'session id')
    .argument('<new-id>', 'new session id; must not be in use')
    .action(async (id: string, newId: string, options: WriteOptions) => {
      const command = { type: 'regenerate', id, newId } as const;
      await sendWrite(io, options, command, (output, metadata) =>
        printChange(output, 'regenerated as', newId, metadata),
      );
    });
}
