/** What imports leave in the cluster for later ones: how far each came. These sessions belong to no database. */
import { createHash } from 'node:crypto';
import { decodeStored, type EventPlace, encodeValue, formatPlace, parsePlace, storeCommand } from '@holdfast/protocol';
import { databaseSign } from '@holdfast/redis/values';
import { type ImportClient, patience } from './import-client.ts';
import type { Scope } from './scope.ts';

export interface ImportRecord {
  readonly scope: Scope;
  /** What others did before this place among the events of the cluster is known. */
  readonly place: EventPlace;
  /** The import did not end in order: some deletions behind the place may be its own. */
  readonly isOpen: boolean;
  /** What an application has changed in the cluster, in words. */
  readonly change: string | undefined;
}

interface Stored {
  readonly database: number | null;
  readonly prefix: Uint8Array;
  readonly place: string;
  readonly isOpen: boolean;
  readonly change: string | null;
}

const prefix = `${databaseSign}import:`;
/** Tags have an index, and prefixes none. */
const tag = 'redis-import-record';
const recordsMax = 1_000;

export async function readRecords(client: ImportClient): Promise<ImportRecord[]> {
  const query = { type: 'list', filter: { tag }, limit: recordsMax, cursor: null, withData: true } as const;
  const { items } = await client.execute<'list'>(query, patience);
  return items.flatMap(({ id, data }) => {
    if (data === null || !id.startsWith(prefix)) return [];
    const { database, prefix: start, place, isOpen, change } = decodeStored(data) as Stored;
    const scope = { database: database ?? undefined, prefix: Buffer.from(start) };
    return [{ scope, place: parsePlace(place), isOpen, change: change ?? undefined }];
  });
}

export async function writeRecord(client: ImportClient, record: ImportRecord): Promise<void> {
  const { scope, place, isOpen, change = null } = record;
  const name = createHash('sha1')
    .update(`${scope.database ?? '*'}:`)
    .update(scope.prefix)
    .digest('hex');
  const stored: Stored = {
    database: scope.database ?? null,
    prefix: new Uint8Array(scope.prefix),
    place: formatPlace(place),
    isOpen,
    change,
  };
  await client.execute<'store'>(storeCommand(prefix + name, encodeValue(stored), { tags: [tag] }), patience);
}
