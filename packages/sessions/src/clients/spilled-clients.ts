import { viewOf } from '@holdfast/base';
import { keyOf, type Table } from '@holdfast/tables';
import { PackReader } from '../pack-reader.ts';
import { PackWriter } from '../pack-writer.ts';
import { CachedReplies } from './cached-replies.ts';
import type { Client } from './client-record.ts';

const EXPIRY_BYTES = 8;
const reader = new PackReader();
const writer = new PackWriter(4_096);

/**
 * Clients that were moved from memory to a table. A row holds an expiry time, the numeric fields of `Client` and its
 * raw reply buffer, so moving a client decodes no reply.
 *
 * Each node discards expired rows in its own checkpoints. The nodes still agree, because lookups ignore a row as soon
 * as it has expired in log time.
 */
export class SpilledClients {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  /** Returns a copy. */
  get(clientId: Uint8Array, timeMs: number): Client | undefined {
    const value = this.#table.get(keyOf(clientId));
    if (value === undefined || viewOf(value).getFloat64(0) <= timeMs) return undefined;
    reader.open(value, EXPIRY_BYTES);
    return {
      createdMs: reader.integer(),
      lastUsedMs: reader.integer(),
      lowestUnanswered: reader.integer(),
      replies: CachedReplies.copyOf(value.subarray(reader.at)),
    };
  }

  put(clientId: Uint8Array, { createdMs, lastUsedMs, lowestUnanswered, replies }: Client, expiresAtMs: number): void {
    writer.length = EXPIRY_BYTES;
    for (const value of [createdMs, lastUsedMs, lowestUnanswered]) writer.integer(value);
    writer.append(replies.bytes);
    viewOf(writer.bytes).setFloat64(0, expiresAtMs);
    this.#table.set(keyOf(clientId), writer.bytes.subarray(0, writer.length));
  }

  delete(clientId: Uint8Array): void {
    this.#table.set(keyOf(clientId), undefined);
  }
}
