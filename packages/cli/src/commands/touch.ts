/** `touch ID`: updates the last access time and the sliding expiry of one session. */
import type { Command } from 'commander';
import { sendWrite, type WriteOptions, writeCommand } from '../command.ts';
import type { Io } from '../io.ts';
import { printChange } from '../metadata.ts';
import { durationOption } from '../parse.ts';
import { type DatabaseOptions, databaseOption, idOf } from '../session-ids.ts';

interface TouchOptions extends WriteOptions, DatabaseOptions {
  readonly ttl?: number;
}

export function touchCommand(io: Io): Command {
  return writeCommand(io, 'touch')
    .description('Resets the time to live of a session and records an access. Never creates a session.')
    .argument('<id>', 'session id')
    .addOption(databaseOption())
    .option('--ttl <duration>', 'set a new time to live', durationOption('--ttl', 1))
    .action(async (given: string, options: TouchOptions) => {
      const id = idOf(given, options);
      const command = { type: 'touch', id, ttlMs: options.ttl ?? null } as const;
      await sendWrite(io, options, command, (output, metadata) => printChange(output, 'touched', id, metadata));
    });
}
