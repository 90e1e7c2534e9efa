/** The state that an import leaves for later runs: one session per source and scope, outside all Redis databases. */
import { createHash } from 'node:crypto';
import {
  decodeStored,
  type EventCursor,
  encodeValue,
  formatCursor,
  parseCursor,
  storeCommand,
} from '@holdfast/protocol';
import { DATABASE_SIGN } from '@holdfast/redis/values';
import { type ClusterClient, listSessions, requestOptions } from '../cluster-client.ts';
import { decodeScope, encodeScope, type Scope, type StoredScope } from '../scope.ts';

/** A source's name, and its Redis server's last known address, run ID and replication IDs. */
export interface SourceIdentity {
  readonly name: string;
  readonly address: string;
  readonly ids: readonly string[];
  readonly formerPrimaryId: string | null;
}

export interface Checkpoint {
  readonly scope: Scope;
  /** Undefined in legacy checkpoints, which were written before version 0.2. */
  readonly source: SourceIdentity | undefined;
  /** The cluster's events before this position have been checked for application writes to the imported keys. */
  readonly position: EventCursor;
  /** True if the import had not finished, so events after `position` may be its own writes. */
  readonly isOpen: boolean;
  /** Describes the first application write that was detected. */
  readonly change: string | undefined;
}

interface Stored extends StoredScope {
  readonly source?: SourceIdentity | null;
  readonly place: string;
  readonly isOpen: boolean;
  readonly change: string | null;
}

const ID_PREFIX = `${DATABASE_SIGN}import:`;
const TAG = 'redis-import-record';

/** Newest first. */
export async function readCheckpoints(client: ClusterClient): Promise<Checkpoint[]> {
  const checkpoints: Checkpoint[] = [];
  for await (const items of listSessions(client, { tag: TAG }, true)) {
    for (const { id, data } of items) {
      if (data === null || !id.startsWith(ID_PREFIX)) continue;
      const { source, place, isOpen, change, ...scope } = decodeStored(data) as Stored;
      checkpoints.push({
        scope: decodeScope(scope),
        source: source ?? undefined,
        position: parseCursor(place),
        isOpen,
        change: change ?? undefined,
      });
    }
  }
  return checkpoints.sort((left, right) => right.position.revision - left.position.revision);
}

export async function writeCheckpoint(client: ClusterClient, checkpoint: Checkpoint): Promise<void> {
  const { scope, source = null, position, isOpen, change = null } = checkpoint;
  const id = ID_PREFIX + hashOf(scope) + (source === null ? '' : `:${source.name}`);
  const stored: Stored = { ...encodeScope(scope), source, place: formatCursor(position), isOpen, change };
  await client.execute<'store'>(storeCommand(id, encodeValue(stored), { tags: [TAG] }), requestOptions);
}

/** A checkpoint from before version 0.2 names no source, so it gets a name derived from its scope. */
export function sourceNameOf({ source, scope }: Checkpoint): string {
  return source?.name ?? `legacy-${hashOf(scope).slice(0, 6)}`;
}

function hashOf({ database, prefix }: Scope): string {
  return createHash('sha1')
    .update(`${database ?? '*'}:`)
    .update(prefix)
    .digest('hex');
}
