/** `downgrade --data DIR`: checks that the previous release can run a stopped node. */
import type { Command } from 'commander';
import { newCommand } from '../command.ts';
import { printable } from '../format.ts';
import type { Io } from '../io.ts';
import { Output } from '../output.ts';
import { pathOption } from '../parse.ts';
import { type KeyFileFlags, stoppedNodeOptions } from '../stopped-node-options.ts';

interface DowngradeOptions extends KeyFileFlags {
  readonly data: string;
}

export function downgradeCommand(io: Io): Command {
  return newCommand(io, 'downgrade')
    .description("Checks that release 0.11.0 can run a stopped node's data directory.")
    .requiredOption('--data <dir>', "the node's data directory", pathOption('--data'))
    .option('--encryption-key-file <file>', "the node's encryption key file", pathOption('--encryption-key-file'))
    .option('--json', 'print the result as JSON')
    .action((options: DowngradeOptions) => downgrade(io, options));
}

async function downgrade(io: Io, options: DowngradeOptions): Promise<void> {
  const { downgradeNode } = await import('@holdfast/node/offline');
  const output = new Output(io, options.json === true);
  if (!output.json) output.hint(`Reading ${printable(options.data)} …`);
  const outcome = await downgradeNode(stoppedNodeOptions(io, options.data, options));
  if (output.json) output.document({ ...outcome });
  else {
    output.hint(
      `Checked ${outcome.sessions} sessions at state machine version ${outcome.machineVersion}; nothing needed to change. ` +
        'Start this node with release 0.11.0.',
    );
  }
}
