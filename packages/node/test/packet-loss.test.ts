import assert from 'node:assert/strict';
import type { Clock } from '@holdfast/base';

import { RequestError } from '@holdfast/protocol';
import { InfoSources, type NodeInfo } from '../../monitoring/src/node-info.ts';
import type { Member } from '../src/membership/member-directory.ts';
import type { PeerQueries } from '../src/rpc/peer-query.ts';
import { PacketLoss } from '../src/status/packet-loss.ts';

type Path = 'fine' | 'drops-large' | 'down';
type Handler = (request: unknown, from: number) => unknown;

/** Three members whose queries are answered at once, as `path` allows. Each `second` runs one check on each. */
class World {
  path: (from: number, to: number) => Path = () => 'fine';
  queryCount = 0;
  readonly timeouts = new Map<number, number>();
  readonly #info = new Map<number, InfoSources>();
  readonly #handlers = new Map<string, Handler>();
  readonly #members = [1, 2, 3].map((nodeId) => ({ nodeId, name: `n${nodeId}` }) as Member);
  #timers: (() => void)[] = [];
  #nowMs = 0;
  readonly #watches = this.#members.map((self) => this.#start(self));

  get outOfService(): string[] {
    return this.#members.filter((_, index) => this.#watches[index]?.failure !== undefined).map(({ name }) => name);
  }

  infoOf(nodeId: number): NodeInfo | undefined {
    return this.#info.get(nodeId)?.current;
  }

  /** @param failing the members on which a write times out in each of these seconds */
  async run(seconds: number, failing: readonly number[] = []): Promise<void> {
    for (let second = 0; second < seconds; second++) {
      for (const nodeId of failing) this.timeouts.set(nodeId, (this.timeouts.get(nodeId) ?? 0) + 1);
      this.#nowMs += 1_000;
      for (const timer of this.#timers.splice(0)) timer();
      await new Promise(setImmediate);
    }
  }

  #start(self: Member): PacketLoss {
    const { nodeId } = self;
    const info = new InfoSources();
    this.#info.set(nodeId, info);
    const after = (_delayMs: number, run: () => void) => ({ cancel: () => {}, number: this.#timers.push(run) });
    const queries = {
      handle: (kind: string, handler: Handler) => this.#handlers.set(`${nodeId} ${kind}`, handler),
      querySeparately: async (to: number, query: { kind: string }) => {
        this.queryCount++;
        const path = this.path(nodeId, to);
        if (path === 'down') throw new RequestError({ code: 'UNREACHABLE', addresses: [], problem: 'timed out' });

        if (path === 'drops-large' && query.kind === 'echo') throw new RequestError({ code: 'TIMEOUT', timeoutMs: 1 });
        return this.#handlers.get(`${to} ${query.kind}`)?.(query, nodeId);
      },
    };
    const watch = new PacketLoss({
      clock: { after, monotonicMs: () => this.#nowMs } as unknown as Clock,
      log: () => {},
      meters: { info, requests: { failedWrites: () => this.timeouts.get(nodeId) ?? 0 } },
      self,
      directory: { members: () => this.#members },
      queries: queries as unknown as PeerQueries,
    });
    watch.start();
    return watch;
  }
}

describe('a node whose writes time out', () => {
  const around3 = (from: number, to: number): Path => (from === 3 || to === 3 ? 'drops-large' : 'fine');

  it('leaves service if only its own paths drop large packets, tells its peers, and returns without any write', async () => {
    const world = new World();
    world.path = around3;
    await world.run(1, [1, 2, 3]);
    assert.deepEqual(world.outOfService, []);
    await world.run(2);
    assert.deepEqual(world.outOfService, ['n3']);
    assert.deepEqual(world.infoOf(1), { largePacketsLostWith: ['n3'], outOfService: ['n3'] });
    assert.deepEqual(world.infoOf(3), { largePacketsLostWith: ['n1', 'n2'], outOfService: ['n3'] });
    world.path = () => 'fine';
    await world.run(1);
    assert.deepEqual(world.outOfService, []);
    await world.run(12);
    assert.deepEqual([world.infoOf(1), world.infoOf(3)], [{}, {}]);
  });

  const staying: Readonly<Record<string, World['path']>> = {
    'under overload': () => 'fine',
    'if all paths drop large packets': () => 'drops-large',
    'if one of its paths works': (from, to) => (from + to === 4 ? 'drops-large' : 'fine'),
    'in a partition': (from, to) => (from === 3 || to === 3 ? 'down' : 'fine'),
    'if the third member is down': (from, to) => (from === 1 || to === 1 ? 'down' : 'drops-large'),
  };
  for (const [situation, path] of Object.entries(staying)) {
    it(`stays in service ${situation}`, async () => {
      const world = new World();
      world.path = path;
      for (let second = 0; second < 5; second++) {
        await world.run(1, [1, 2, 3]);
        assert.deepEqual(world.outOfService, []);
      }
      assert.ok(world.queryCount > 0);
    });
  }

  it('reports the loss between its peers too, whose own reports are too large to arrive', async () => {
    const world = new World();
    world.path = () => 'drops-large';
    await world.run(3, [1]);
    assert.deepEqual(world.infoOf(1)?.largePacketsLostAmong, ['n2', 'n3']);
    world.path = (from, to) => (from === 1 || to === 1 ? 'drops-large' : 'fine');
    await world.run(1);
    assert.equal(world.infoOf(1)?.largePacketsLostAmong, undefined);
    world.path = (from, to) => (from === 3 || to === 3 ? 'down' : 'drops-large');
    await world.run(1);
    assert.equal(world.infoOf(1)?.largePacketsLostAmong, undefined);
  });

  it('makes a peer without a working path test its paths too', async () => {
    const world = new World();
    world.path = () => 'drops-large';
    await world.run(6, [1]);
    assert.deepEqual(world.infoOf(2)?.largePacketsLostAmong, ['n1', 'n3']);
    assert.deepEqual(world.outOfService, []);
    world.path = () => 'fine';
    await world.run(2);
    const { queryCount } = world;
    await world.run(5);
    assert.equal(world.queryCount, queryCount);
  });

  it('takes no peer out of service whose own writes succeed', async () => {
    const world = new World();
    world.path = () => 'drops-large';
    await world.run(6, [1]);
    world.path = around3;
    await world.run(3);
    assert.deepEqual(world.outOfService, []);
  });

  it('makes a peer test its paths only at the first report', async () => {
    const world = new World();
    let echoesOf2 = 0;
    world.path = (from, to) => {
      if (from === 2 && to === 1) echoesOf2 += 1;
      return from === 1 ? 'drops-large' : from === 2 && to === 1 ? 'fine' : 'down';
    };
    await world.run(8, [1]);
    assert.equal(echoesOf2, 1);
  });

  it('is the only one that sends test messages', async () => {
    const world = new World();
    await world.run(5);
    assert.equal(world.queryCount, 0);
    await world.run(1, [3]);
    await world.run(5);
    assert.equal(world.queryCount, 2);
  });
});
