import { decodeBatch, decodeCommandBody, operationCodes, sinceVersion, versionOfBatch } from '@holdfast/protocol';
import type { LogIndex } from '@holdfast/raft';
import type { Log } from '@holdfast/storage';

const SLICE_BYTES = 1_048_576;

interface LoggedWallOffset {
  readonly index: LogIndex;
  readonly wallOffsetMs: number;
}

/**
 * The last wall offset in the entries after `appliedIndex`. A node may become the first leader before it has replayed
 * them, and with an outdated offset it would count a step of the clocks as downtime.
 */
export function loggedWallOffset(log: Log, appliedIndex: LogIndex): LoggedWallOffset | undefined {
  let found: LoggedWallOffset | undefined;
  for (let next = appliedIndex + 1; next <= log.lastIndex(); ) {
    const entries = log.entries(next, log.lastIndex() + 1, SLICE_BYTES) ?? [];
    if (entries.length === 0) break;
    next += entries.length;
    for (const { index, type, data } of entries) {
      if (type !== 'EntryNormal' || versionOfBatch(data) < sinceVersion.wallOffset) continue;
      for (const { operationCode, body } of decodeBatch(data).commands) {
        if (operationCode !== operationCodes['set-wall-offset']) continue;
        const command = decodeCommandBody(operationCode, body);
        if (command.type === 'set-wall-offset') found = { index, wallOffsetMs: command.wallOffsetMs };
      }
    }
  }
  return found;
}
