/** `persist ID`: removes the time to live of one session. */
import type { Command } from 'commander';
import { sendWrite, type WriteOptions, writeCommand } from '../command.ts';
import type { Io } from '../io.ts';
import { printChange } from '../metadata.ts';
import { type DatabaseOptions, databaseOption, idOf } from '../session-ids.ts';

export function persistCommand(io: Io): Command {
  return writeCommand(io, 'persist')
    .description(
      'Removes the time to live of a session. The session remains until it is deleted or reaches its maximum lifetime.',
    )
    .argument('<id>', 'session id')
    .addOption(databaseOption())
    .action(async (given: string, options: WriteOptions & DatabaseOptions) => {
      const id = idOf(given, options);
      const command = { type: 'persist', id } as const;
      await sendWrite(io, options, command, (output, metadata) => printChange(output, 'persisted', id, metadata));
    });
}
