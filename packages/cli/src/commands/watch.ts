/** `watch`: streams session events until it is stopped. */

import { eventDocument } from '@holdfast/api-json';
import {
  checkQuery,
  describe,
  formatCursor,
  isInOtherDatabase,
  isRequestError,
  parseCursor,
  prefixOf,
} from '@holdfast/protocol';
import { type Command, Option } from 'commander';
import { type ClusterOptions, clusterCommand, withClient } from '../command.ts';
import { exitAfter } from '../exit-codes.ts';
import { escapeUnicodeControls } from '../format.ts';
import type { Io, SessionClient } from '../io.ts';
import { Output } from '../output.ts';
import { definedOf, integerOption, usageError } from '../parse.ts';
import { type DatabaseOptions, databaseOption, idOf, userOption } from '../session-ids.ts';

const WALL_OFFSET_EVERY_MS = 1_000;

interface WatchFlags extends ClusterOptions, DatabaseOptions {
  readonly prefix?: string;
  readonly user?: string;
  readonly id?: string;
  readonly fromRevision?: number;
  readonly from?: string;
  readonly touches?: true;
}

function cursorOption(value: string): string {
  if (value === '') throw usageError('--from is empty', 'specify a cursor; check for an unset shell variable');
  return formatCursor(parseCursor(value));
}

export function watchCommand(io: Io): Command {
  return clusterCommand(io, 'watch')
    .description(
      'Streams session events in order, as JSON lines, until Ctrl-C. Fails over to another node automatically.',
    )
    .option('--prefix <prefix>', 'only sessions with this id prefix')
    .addOption(userOption('only sessions of this user'))
    .option('--id <id>', 'only this session')
    .addOption(databaseOption('only sessions in this Redis database'))
    .option('--touches', 'include touches')
    .option(
      '--from-revision <n>',
      'start at this revision (default: new events only)',
      integerOption('--from-revision', 1, Number.MAX_SAFE_INTEGER),
    )
    .addOption(
      new Option('--from <place>', 'resume an earlier watch from the "next" cursor of its last event')
        .argParser(cursorOption)
        .conflicts('fromRevision'),
    )
    .action(async (flags: WatchFlags) => {
      const { db, user, touches, fromRevision, from } = flags;
      const id = flags.id && idOf(flags.id, flags);
      const prefix = flags.prefix ? idOf(flags.prefix, flags) : db ? prefixOf(db) : flags.prefix;
      const filter = definedOf({ prefix, user, id, touches });
      checkQuery({ type: 'watch', from: null, filter, waitMs: 0 });
      const output = new Output(io, true);
      const stop = new AbortController();
      io.onStop((reason) => stop.abort(reason));
      await withClient(io, flags, async (client) => {
        const watch = client.watch({
          ...filter,
          ...definedOf({ fromRevision, from }),
          signal: stop.signal,
          timeoutMs: flags.timeout,
          onInterruption: (failure) => output.hint(`waiting: ${describe(failure)}`),
        });
        try {
          output.hint(`watching from revision ${await watch.begin()}`);
          const wallOffsetMs = currentWallOffset(io, client);
          for await (const event of watch) {
            if (db === 0 && isInOtherDatabase(event.id)) continue;
            output.line(escapeUnicodeControls(JSON.stringify(eventDocument(event, await wallOffsetMs()))));
            await io.stdout.caughtUp();
            if (io.stdout.isGone) return;
          }
        } catch (error) {
          if (!stop.signal.aborted) throw error;
        }
        if (watch.position !== undefined) output.hint(`to resume: --from ${watch.position}`);
      });
      if (stop.signal.aborted) exitAfter(stop.signal.reason);
    });
}

/**
 * Returns a function that refreshes the offset for converting event timestamps to wall clock time. The client learns
 * the offset on connecting, but the nodes' clocks may be adjusted during a long watch.
 */
function currentWallOffset(io: Io, client: SessionClient): () => Promise<number> {
  let offsetMs = client.wallOffsetMs();
  let queriedAtMs = io.nowMs();
  return async () => {
    if (Math.abs(io.nowMs() - queriedAtMs) < WALL_OFFSET_EVERY_MS) return offsetMs;
    try {
      offsetMs = (await client.execute<'time'>({ type: 'time' }, { timeoutMs: WALL_OFFSET_EVERY_MS })).wallOffsetMs;
    } catch (error) {
      // Keep the last offset, for example during an election.
      if (!isRequestError(error)) throw error;
    }
    queriedAtMs = io.nowMs();
    return offsetMs;
  };
}
