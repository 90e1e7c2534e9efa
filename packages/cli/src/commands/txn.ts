/** `txn -f FILE|-`: checks conditions and changes several sessions in one atomic transaction. */

import { readTransaction, txnDocument } from '@holdfast/api-json';
import { txnCommand as commandOfTxn } from '@holdfast/protocol';
import type { Command } from 'commander';
import { audited, deletingCommand, sendWrite, type WriteOptions } from '../command.ts';
import { ExitWith, exitCodes } from '../exit-codes.ts';
import type { Io } from '../io.ts';
import { readValue } from '../value-input.ts';

interface TxnOptions extends WriteOptions {
  readonly file: string;
}

export function txnCommand(io: Io): Command {
  return deletingCommand(io, 'txn')
    .description(
      `Changes several sessions atomically. Runs the operations in "then" if every
guard holds, and those in "else" otherwise. Prints the results, and exits
with 4 if a guard failed.

  {"guards": [...], "then": [...], "else": [...]}

  guards:     {"type": "exists", "id"}  {"type": "absent", "id"}
              {"type": "revision", "id", "revision"}
              {"type": "field", "id", "field", "value"}
  operations: {"type": "store", "id", "data", "ttlMs"?, "user"?, ...}
              {"type": "patch", "id", "set"?, "unset"?}
              {"type": "increment", "id", "field", "by"?}
              {"type": "touch", "id"}  {"type": "persist", "id"}
              {"type": "regenerate", "id", "newId"}  {"type": "delete", "ids"}`,
    )
    .requiredOption('-f, --file <file>', 'the transaction as JSON; - for standard input')
    .action(async (options: TxnOptions) => {
      const document = await readValue(io, options.file === '-' ? '-' : `@${options.file}`, { json: options.json });
      const command = commandOfTxn(readTransaction(document));
      await sendWrite(io, audited(options), command, (output, response) => {
        output.document(txnDocument(command, response, output.wallOffsetMs));
        if (!response.succeeded) throw new ExitWith(exitCodes.conflict);
      });
    });
}
