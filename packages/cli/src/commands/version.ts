import type { Command } from 'commander';
import { newCommand } from '../command.ts';
import type { Io } from '../io.ts';
import { Output } from '../output.ts';
import { VERSION } from '../version.ts';

export function versionCommand(io: Io): Command {
  return newCommand(io, 'version')
    .description('Prints the version of this command. The nodes’ versions are in `holdfast status`.')
    .option('--json', 'print the result as JSON')
    .action(({ json }: { json?: true }) => {
      const output = new Output(io, json === true);
      if (output.json) output.document({ version: VERSION, node: process.version });
      else output.line(`holdfast ${VERSION}${output.isTTY ? ` (Node.js ${process.versions.node})` : ''}`);
    });
}
