/** `take ID`: reads and deletes one session. */
import type { Command } from 'commander';
import { sendWrite, type WriteOptions, writeCommand } from '../command.ts';
import type { Io } from '../io.ts';
import { printSession, rawOption } from '../session-output.ts';

interface TakeOptions extends WriteOptions {
  readonly raw?: true;
}

export function takeCommand(io: Io): Command {
  return writeCommand(io, 'take')
    .description(
      'Atomically reads and deletes a session, and prints its data. Only one of several concurrent callers receives it.',
    )
    .argument('<id>', 'session id')
    .addOption(rawOption())
    .action(async (id: string, options: TakeOptions) => {
      const command = { type: 'take', id } as const;
      await sendWrite(io, options, command, (output, session, client) =>
        printSession(output, session, client.decodeValue(session.data), options.raw === true),
      );
    });
}
