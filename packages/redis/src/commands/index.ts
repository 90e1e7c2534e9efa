/** The supported and missing Redis commands, for tools that examine another server. */

import { lacksSubcommand } from './subcommands.ts';
import { commandOf } from './table.ts';

export { unsentEventOf } from '../messages/unsent-events.ts';
export { isProbe, type MissingFeature, missingFeatureOf, missingFeatures, shownCommand } from './unsupported.ts';

/** @param name `command` or `command|subcommand`, in lowercase, as in INFO commandstats */
export function isSupported(name: string): boolean {
  const [command = '', subcommand] = name.split('|');
  return commandOf(Buffer.from(command)) !== undefined && !lacksSubcommand(command, subcommand ?? 'help');
}
