/** `take ID`: reads and deletes one session. */
import { type Command, Option } from 'commander';
import { sendWrite, type WriteOptions, writeCommand } from '../command.ts';
import type { Io } from '../io.ts';
import { printSession } from '../session-output.ts';

interface TakeOptions extends WriteOptions {
  readonly raw?: true;
}

export function takeCommand(io: Io): Command {
  return writeCommand(io, 'take')
    .description(
      'Atomically reads and deletes a session, and prints its data. Only one of several concurrent callers receives it.',
    )
    .argument('<id>', 'session id')
    .addOption(
      new Option(
        '--raw',
        'print the bytes stored with --raw: exact in a pipe or file, escaped on a terminal',
      ).conflicts('json'),
    )
    .action(async (id: string, options: TakeOptions) => {
      const command = { type: 'take', id } as const;
      await sendWrite(io, options, command, (output, session, client) =>
        printSession(output, session, client.decodeValue(session.data), options.raw === true),
      );
    });
}
