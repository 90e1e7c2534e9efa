/** `get ID` and `meta ID`: read the data or the metadata of one session. */
import { checkQuery } from '@holdfast/protocol';
import type { Command } from 'commander';
import { type ClusterOptions, clusterCommand, withClient } from '../command.ts';
import type { Io } from '../io.ts';
import { printMetadata } from '../metadata.ts';
import { type DatabaseOptions, databaseOption, idOf } from '../session-ids.ts';
import { printSession, rawOption } from '../session-output.ts';

interface GetOptions extends ClusterOptions, DatabaseOptions {
  readonly stale?: true;
  readonly raw?: true;
}

export function getCommand(io: Io): Command {
  return clusterCommand(io, 'get')
    .description(
      'Prints the data of a session. By default the read is linearizable: it reflects every acknowledged write.',
    )
    .argument('<id>', 'session id')
    .addOption(databaseOption())
    .option('--stale', "read the node's local copy without a quorum; faster, but possibly stale")
    .addOption(rawOption())
    .action(async (given: string, options: GetOptions) => {
      const id = idOf(given, options);
      const query = { type: 'get', id, stale: options.stale === true } as const;
      checkQuery(query);
      await withClient(io, options, async (client, output) => {
        const session = await client.execute<'get'>(query);
        printSession(output, session, client.decodeValue(session.data), options.raw === true);
      });
    });
}

export function metaCommand(io: Io): Command {
  return clusterCommand(io, 'meta')
    .description('Prints the metadata of a session. Does not count as an access.')
    .argument('<id>', 'session id')
    .addOption(databaseOption())
    .action(async (given: string, options: ClusterOptions & DatabaseOptions) => {
      const id = idOf(given, options);
      const query = { type: 'meta', id, stale: false } as const;
      checkQuery(query);
      await withClient(io, options, async (client, output) => {
        const metadata = await client.execute<'meta'>(query);
        printMetadata(output, id, metadata);
      });
    });
}
