/** `take ID`: reads and deletes one session. */
import type { Command } from 'commander';
import { audited, deletingCommand, sendWrite, type WriteOptions } from '../command.ts';
import type { Io } from '../io.ts';
import { type DatabaseOptions, databaseOption, idOf } from '../session-ids.ts';
import { printSession, rawOption } from '../session-output.ts';

interface TakeOptions extends WriteOptions, DatabaseOptions {
  readonly raw?: true;
}

export function takeCommand(io: Io): Command {
  return deletingCommand(io, 'take')
    .description(
      'Atomically reads and deletes a session, and prints its data. Only one of several concurrent callers receives it.',
    )
    .argument('<id>', 'session id')
    .addOption(databaseOption())
    .addOption(rawOption())
    .action(async (given: string, options: TakeOptions) => {
      const id = idOf(given, options);
      const command = { type: 'take', id } as const;
      await sendWrite(io, audited(options), command, (output, session, client) =>
        printSession(output, session, client.decodeValue(session.data), options.raw === true),
      );
    });
}
