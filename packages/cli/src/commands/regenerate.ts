/** `regenerate ID NEWID`: gives one session another id. */
import { databaseOf, isInOtherDatabase } from '@holdfast/protocol';
import type { Command } from 'commander';
import { sendWrite, type WriteOptions, writeCommand } from '../command.ts';
import type { Io } from '../io.ts';
import { printChange } from '../metadata.ts';
import { definedOf } from '../parse.ts';
import { type DatabaseOptions, databaseOption, idOf } from '../session-ids.ts';

export function regenerateCommand(io: Io): Command {
  return writeCommand(io, 'regenerate')
    .description('Atomically moves a session to a new id and invalidates the old one, for example after a login.')
    .argument('<id>', 'session id')
    .addOption(databaseOption())
    .argument('<new-id>', 'new session id; must not be in use')
    .action(async (given: string, givenNew: string, options: WriteOptions & DatabaseOptions) => {
      const id = idOf(given, options);
      // The new key stays in the database of a printed ID. Whole IDs, with their control character, are taken as given.
      const db = options.db ?? (databaseOf(id) || undefined);
      const newId = idOf(givenNew, isInOtherDatabase(given) ? options : definedOf({ db }));
      const command = { type: 'regenerate', id, newId } as const;
      await sendWrite(io, options, command, (output, metadata) =>
        printChange(output, 'regenerated as', newId, metadata),
      );
    });
}
