import assert from 'node:assert/strict';
import { RequestError } from '@holdfast/protocol';
import type { SnapshotMeta } from '@holdfast/raft';
import type { IncomingSnapshot, ServedSnapshot } from '@holdfast/replica';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { bytes } from '../../replica/test/messages.ts';
import { type Member, MemberDirectory } from '../src/membership/member-directory.ts';
import { PeerQueries } from '../src/rpc/peer-query.ts';
import { fetchLostState } from '../src/snapshots/lost-state.ts';
import { fetchSnapshot } from '../src/snapshots/snapshot-download.ts';
import { SnapshotServer } from '../src/snapshots/snapshot-server.ts';
import { member } from './peer-connections-world.ts';
import { silentLog } from './silent-log.ts';
import { TestNetwork } from './test-network.ts';

const conf = { voters: [1, 2], votersOutgoing: [], learners: [3], learnersNext: [], autoLeave: false };
export const meta: SnapshotMeta = { index: 100, term: 3, conf };
export const CHUNK_BYTES = 262_144;

/** A network on which node 1 serves states of `count` chunks, and others take them. */
export class World {
  readonly clock = new ManualClock();
  readonly network = new TestNetwork(this.clock);
  /** Chunks read from the frozen views. */
  produced = 0;
  released = 0;
  /** Warnings that the snapshot servers logged. */
  readonly warnings: string[] = [];
  count = 40;
  /** Runs before each chunk is read from the view. */
  beforeChunk: (number: number) => Promise<void> = async () => {};
  #seed = 0;

  serve(nodeId: number, options: { members?: number[]; bytesPerSecond?: number; clusterId?: string } = {}) {
    const { members = [1, 2, 3, 4, 5], bytesPerSecond = 0, clusterId = 'cluster' } = options;
    const directory = new MemberDirectory();
    directory.replace(members.map(member), [], 1);
    const host = this.network.host(`peer-${nodeId}`, member(nodeId).address);
    const { clock } = this;
    new PeerQueries({ host, clock, clusterId, directory, log: silentLog }).start();
    const server = new SnapshotServer({
      host,
      clock,
      random: () => (this.#seed = (this.#seed + 0.137) % 1),
      self: { clusterId, nodeId, epoch: 0 },
      directory,
      serve: async (indexMin) => this.#state(indexMin),
      bytesPerSecond,
      log: (level, _message, about) => level === 'warn' && this.warnings.push(`${about?.problem}`),
    });
    server.start();
    return server;
  }

  requester(nodeId: number) {
    const host = this.network.host(`peer-${nodeId}`, member(nodeId).address);
    const options = { host, clock: this.clock, self: { clusterId: 'cluster', nodeId, epoch: 0 }, log: silentLog };
    const abort = new AbortController();
    const fetch = (sources: number[], indexMin = 90) =>
      fetchSnapshot(options, sources.map(member), { indexMin, signal: abort.signal });
    const lostBy = (members: Member[], join: string[], take: (state: IncomingSnapshot) => Promise<void>) =>
      fetchLostState({ ...options, join, signal: abort.signal }, { clusterId: 'cluster', nodeId, members }, 90, take);
    const lost = (sources: number[], take: (state: IncomingSnapshot) => Promise<void>) =>
      lostBy(sources.map(member), [], take);
    return { host, fetch, lost, lostBy, abort };
  }

  /** Lets time pass until the work is over. */
  async run<T>(work: Promise<T>): Promise<T> {
    let isOver = false;
    const done = () => {
      isOver = true;
    };
    work.then(done, done);
    for (let step = 0; step < 600 && !isOver; step += 1) await this.clock.pass(100);
    assert.ok(isOver, 'it goes on for more than a minute');
    return work;
  }

  #state(indexMin: number): ServedSnapshot {
    if (indexMin > meta.index) throw new RequestError({ code: 'TIMEOUT', timeoutMs: 2_000 });
    const world = this;
    async function* chunks(): AsyncGenerator<Uint8Array> {
      for (let i = 0; i < world.count; i += 1) {
        await world.beforeChunk(i);
        world.produced += 1;
        yield bytes(CHUNK_BYTES, i);
      }
    }
    return {
      meta,
      chunks: chunks(),
      release: async () => {
        this.released += 1;
      },
    };
  }
}

/** Takes all chunks, and checks that each came once and in order. */
export async function taken({ chunks }: IncomingSnapshot, onChunk: (count: number) => Promise<void> = async () => {}) {
  let count = 0;
  for await (const chunk of chunks) {
    assert.equal(chunk[0], count & 0xff, `chunk ${count}`);
    assert.equal(chunk.length, CHUNK_BYTES);
    count += 1;
    await onChunk(count);
  }
  return count;
}
