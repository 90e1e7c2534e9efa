/** Brings keys of the Redis into the cluster: all of them, or some. */
import type { ListItem } from '@holdfast/protocol';
import { databasesMax, idOf, ReplyError } from '@holdfast/redis/values';
import { Crowd } from './crowd.ts';
import { allSessions, type ImportClient } from './import-client.ts';
import type { ImportedSessions } from './imported-sessions.ts';
import { markOf } from './mark.ts';
import type { OtherWriters } from './other-writers.ts';
import { databasesOf, keyWithin, type Scope } from './scope.ts';
import type { SourceKey, SourceKeys } from './source-keys.ts';
import type { SourceLink } from './source-link.ts';
import type { Tally } from './tally.ts';

const pageSize = 1_000;
/** Groups of keys on their way at once, and how large they may be: the first few find out how large values are. */
const groupsMax = 8;
const groupKeysMin = 4;
const groupKeysMax = 64;
const groupBytes = 1_048_576;

export interface CopierPorts {
  readonly client: ImportClient;
  readonly link: SourceLink;
  readonly keys: SourceKeys;
  readonly sessions: ImportedSessions;
  readonly others: OtherWriters;
  readonly tally: Tally;
  readonly scope: Scope;
  readonly onProgress: () => void;
}

export class KeyCopier {
  readonly #ports: CopierPorts;
  #groupKeys = groupKeysMin;

  constructor(ports: CopierPorts) {
    this.#ports = ports;
  }

  /** Databases that hold keys, with how many. @throws {SourceUnreachable | ReplyError} */
  async databases(): Promise<ReadonlyMap<number, number>> {
    const { link, scope } = this.#ports;
    const text = String(await link.ask(['INFO', 'keyspace']));
    const counts = Array.from(text.matchAll(/^db(\d+):keys=(\d+)/gm), ([, db, keys]) => [Number(db), Number(keys)]);
    return new Map(
      counts.filter(([db]) => scope.database === undefined || db === scope.database) as [number, number][],
    );
  }

  async copyAll(): Promise<void> {
    const { tally, sessions } = this.#ports;
    for (const [database, count] of await this.databases()) {
      if (database < databasesMax) await this.#copyDatabase(database);
      else tally.refuse(`in databases beyond ${databasesMax - 1}`, Buffer.from(`${count} keys`), database);
    }
    // Where nothing was imported before, nothing can be gone.
    if (!sessions.isFirst) await this.#removeGone();
    sessions.isFirst = false;
  }

  /** Keys whose database is not known. */
  async copySome(keys: readonly Buffer[], databases: Iterable<number>): Promise<void> {
    const { link } = this.#ports;
    for (const database of databases) {
      if (database >= databasesMax) continue;
      await link.select(database);
      const crowd = new Crowd(groupsMax);
      await this.#copyInGroups(crowd, database, keys);
      await crowd.end();
    }
  }

  async #copyDatabase(database: number): Promise<void> {
    const { link, scope } = this.#ports;
    await link.select(database);
    const pattern = Buffer.from(`${scope.prefix.toString('latin1').replace(/[*?[\]\\]/g, '\\$&')}*`, 'latin1');
    const crowd = new Crowd(groupsMax);
    let cursor = '0';
    do {
      const reply = await link.ask(['SCAN', cursor, 'MATCH', pattern, 'COUNT', pageSize]);
      const [next, keys] = reply as [Buffer, Buffer[]];
      await this.#copyInGroups(crowd, database, keys);
      cursor = String(next);
    } while (cursor !== '0');
    await crowd.end();
  }

  async #copyInGroups(crowd: Crowd, database: number, keys: readonly Buffer[]): Promise<void> {
    for (let at = 0; at < keys.length; ) {
      const group = keys.slice(at, at + this.#groupKeys);
      at += group.length;
      await crowd.enter(() => this.#copy(database, group));
    }
  }

  async #copy(database: number, group: readonly Buffer[]): Promise<void> {
    const found = await this.#ports.keys.read(group);
    const sizeBytes = found.reduce((sum, { data }) => sum + (data?.length ?? 0), 0);
    const fitting = Math.floor((groupBytes * group.length) / Math.max(1, sizeBytes));
    this.#groupKeys = Math.max(groupKeysMin, Math.min(groupKeysMax, fitting));
    await Promise.all(found.map((key) => this.#put(database, key)));
    this.#ports.onProgress();
  }

  async #put(database: number, found: SourceKey): Promise<void> {
    const { sessions, others, tally } = this.#ports;
    const { key, data, refusal } = found;
    if (refusal !== undefined) {
      tally.refuse(refusal, key, database);
      return;
    }
    let id: string;
    try {
      id = idOf(database, key);
    } catch (error) {
      if (!(error instanceof ReplyError)) throw error;
      if (data !== undefined) tally.refuse('with a name of more than 512 bytes', key, database);
      return;
    }
    if (data === undefined) others.willDelete(id);
    tally.count(others.hasEnded(id) ? 'kept' : await sessions.put(id, found));
  }

  /** Removes what an import has written and the Redis no longer has. */
  async #removeGone(): Promise<void> {
    const { client, scope } = this.#ports;
    for await (const items of allSessions(client)) {
      for (const database of databasesOf(scope)) await this.#removeMissing(database, items);
    }
  }

  async #removeMissing(database: number, items: readonly ListItem[]): Promise<void> {
    const { link, scope } = this.#ports;
    const within = { ...scope, database };
    const imported = items.flatMap(({ id, metadata }) => {
      const key = keyWithin(within, id);
      return key === undefined || markOf(metadata) === undefined ? [] : [key];
    });
    if (imported.length === 0) return;
    await link.select(database);
    const counts = await link.send(imported.map((key) => ['EXISTS', key]));
    const missing = imported.filter((_, i) => counts[i] === 0);
    const crowd = new Crowd(groupsMax);
    await this.#copyInGroups(crowd, database, missing);
    await crowd.end();
  }
}
