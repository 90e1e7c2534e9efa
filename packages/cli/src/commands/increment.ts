/** `increment ID FIELD`: adds to a number in one session. */

import { metadataDocument } from '@holdfast/api-json';
import { incrementCommand as commandOfIncrement } from '@holdfast/protocol';
import type { Command } from 'commander';
import { sendWrite, type WriteOptions, writeCommand } from '../command.ts';
import type { Io } from '../io.ts';
import { definedOf, durationOption, usageError } from '../parse.ts';
import { type DatabaseOptions, databaseOption, idOf } from '../session-ids.ts';

interface IncrementOptions extends WriteOptions, DatabaseOptions {
  readonly by: number;
  readonly create?: true;
  readonly ttl?: number;
}

export function incrementCommand(io: Io): Command {
  return writeCommand(io, 'increment')
    .description(
      'Atomically increments a numeric top-level field and prints the new value. A missing field counts as 0.',
    )
    .argument('<id>', 'session id')
    .addOption(databaseOption())
    .argument('<field>', 'name of the field')
    .option('--by <number>', 'amount to add; may be negative', numberOption, 1)
    .option('--create', 'create the session if it does not exist')
    .option('--ttl <duration>', 'time to live of a newly created session', durationOption('--ttl', 1))
    .action(async (given: string, field: string, options: IncrementOptions) => {
      const id = idOf(given, options);
      const settings = definedOf({ by: options.by, create: options.create === true, ttlMs: options.ttl });
      const command = commandOfIncrement(id, field, settings);
      await sendWrite(io, options, command, (output, { value, metadata }) => {
        if (output.json)
          output.document({ id, field, value, metadata: metadataDocument(metadata, output.wallOffsetMs) });
        else output.line(`${value}`);
      });
    });
}

function numberOption(value: string): number {
  const parsed = /^[+-]?\d{1,16}(\.\d{1,16})?$/.test(value) ? Number(value) : Number.NaN;
  if (Number.isFinite(parsed)) return parsed;
  throw usageError(`--by ${value} is not a number`, 'write it as 1, -5 or 0.25');
}
