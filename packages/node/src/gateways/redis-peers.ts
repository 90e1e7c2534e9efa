/** What the Redis ports of a cluster tell each other: where they are, and what is published. Nothing of it is stored. */

import type { NodeId } from '@holdfast/raft';
import type { ExecutionEnvironment, OtherPort, Publication, SharedState } from '@holdfast/redis';
import type { PeerQueries } from '../rpc/peer-query.ts';
import type { Published } from '../rpc/queries.ts';
import type { OwnListeners } from './sentinel-group.ts';

/** What waits for one member. Beyond it, messages are lost to that member. */
const WAITING_BYTES_MAX = 32 * 1_048_576;
/** With the longest message on top, it still fits into one question. */
const BATCH_BYTES = 262_144;
const OVERHEAD_BYTES = 64;

/** The Redis port of this node. */
export interface OwnRedisPort extends OwnListeners, Pick<ExecutionEnvironment, 'info'> {
  /** Null: there is none, or clients should not come to it now. */
  readonly offer: () => OtherPort | null;
  readonly shared: SharedState;
}

const publishKinds = ['publish-in-database', 'publish-to-shard'] as const;

interface Batch {
  readonly kind: (typeof publishKinds)[number];
  readonly messages: Published[];
  sizeBytes: number;
}

export class RedisPeers {
  readonly #waitingBytesMax: number;
  readonly #queries: PeerQueries;
  readonly linked: () => readonly NodeId[];
  /** Of members to which a batch is on its way. */
  readonly #waiting = new Map<NodeId, Batch[]>();

  /** @param linked the other members that can be reached now */
  constructor(queries: PeerQueries, linked: () => readonly NodeId[], own: OwnRedisPort | undefined, queueScale = 1) {
    this.#waitingBytesMax = queueScale * WAITING_BYTES_MAX;
    this.#queries = queries;
    this.linked = linked;
    if (own !== undefined) queries.handle('redis-state', ({ body }, from) => own.shared.answer(from, body));
    queries.handle('redis-port', () => own?.offer() ?? null);
    for (const kind of publishKinds) {
      const isSharded = kind === 'publish-to-shard';
      queries.handle(kind, ({ messages }) => {
        for (const [channel, message, database] of messages)
          own?.shared.channels.deliver({ channel: Buffer.from(channel), message, database, isSharded });
        return {};
      });
    }
  }

  askState(nodeId: NodeId, body: Uint8Array): Promise<Uint8Array> {
    return this.#queries.ask(nodeId, { kind: 'redis-state', body });
  }

  async otherPorts(): Promise<readonly OtherPort[]> {
    const ask = (nodeId: NodeId) => this.#queries.ask(nodeId, { kind: 'redis-port' }).catch(() => null);
    const ports = await Promise.all(this.linked().map(ask));
    return ports.filter((port) => port !== null);
  }

  publish({ channel, message, database, isSharded }: Publication): void {
    const kind = isSharded ? 'publish-to-shard' : 'publish-in-database';
    for (const nodeId of this.linked()) {
      const batches = this.#waiting.get(nodeId) ?? [];
      if (batches.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) > this.#waitingBytesMax) continue;
      let batch = batches.at(-1);
      if (batch?.kind !== kind || batch.sizeBytes > BATCH_BYTES) {
        batch = { kind, messages: [], sizeBytes: 0 };
        batches.push(batch);
      }
      batch.messages.push([channel, message, database]);
      batch.sizeBytes += OVERHEAD_BYTES + channel.length + message.length;
      if (!this.#waiting.has(nodeId)) void this.#send(nodeId, batches);
    }
  }

  /** One batch after the other keeps the order. None is sent again, since it may have arrived. */
  async #send(nodeId: NodeId, batches: Batch[]): Promise<void> {
    this.#waiting.set(nodeId, batches);
    for (let batch = batches.shift(); batch !== undefined && this.linked().includes(nodeId); batch = batches.shift()) {
      await this.#queries.ask(nodeId, { kind: batch.kind, messages: batch.messages }).catch(() => {});
    }
    this.#waiting.delete(nodeId);
  }
}
