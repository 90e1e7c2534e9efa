// Tier: release
import assert from 'node:assert/strict';
import type { Machine } from '../src/cluster/machine.ts';
import { shortOfCpu } from '../src/faults/slow-faults.ts';
import { Fleet, ZONE_ROUND_TRIP_MS, ZONES } from './fleet.ts';

const DAY_MS = 86_400_000;
/** Longer than the interval at which a proxy reviews its choice. */
const REVIEW_MS = 55_000;
/** A node advises its clients to move for this long after it was last slow. */
const SLOW_ADVICE_MS = 25_000;
/** A check is due to write once a hundredth of its record's TTL has passed. */
const DUE_TTL_MS = 40_000;

function followerOf({ nodes, cluster }: Fleet): Machine {
  return nodes.find((node) => node !== cluster.leader?.machine) ?? assert.fail();
}

describe('nine proxies in three zones, in virtual time,', () => {
  let fleet: Fleet;
  let records = 0;

  beforeEach(async () => {
    fleet = await Fleet.start(9, 'zones');
    await fleet.read(5_000, 500);
  });

  /** The round trips of a page, without the way between the application and its proxy. */
  async function roundTripsOfPage(proxy: number, isDue: boolean): Promise<number> {
    const { cluster } = fleet;
    const [key, ttlMs] = [`login:${records++}`, isDue ? DUE_TTL_MS : DAY_MS];
    const timed = async (...args: string[]): Promise<[unknown, number]> => {
      const startMs = fleet.nowMs;
      return [await fleet.send(proxy, ...args), fleet.nowMs - startMs];
    };
    await cluster.complete(fleet.send(proxy, 'SESSION.CREATE', key, 'ann', '{}', 'PX', `${ttlMs}`));
    await cluster.run(1.1 * (DUE_TTL_MS / 100));
    const [, localMs] = await cluster.complete(timed('PING'));
    const [, readMs] = await cluster.complete(timed('GET', key));
    const [isValid, checkMs] = await cluster.complete(timed('SESSION.CHECK', key, 'ann'));
    assert.equal(isValid, 1);
    await cluster.run(50);
    const leftMs = Number(await cluster.complete(fleet.send(proxy, 'PTTL', key)));
    assert.equal(ttlMs - leftMs < 150, isDue, `${leftMs} ms of the TTL are left`);
    return (readMs + checkMs - 2 * localMs) / ZONE_ROUND_TRIP_MS;
  }

  async function assertTwoRoundTrips(): Promise<void> {
    const roundTrips: number[] = [];
    for (const isDue of [false, true]) {
      for (const proxy of fleet.proxies.keys()) roundTrips.push(await roundTripsOfPage(proxy, isDue));
    }
    assert.ok(Math.max(...roundTrips) <= 2.2, roundTrips.map((each) => each.toFixed(2)).join(' '));
  }

  function assertOwnZones(): void {
    const zones = fleet.used.map((node) => fleet.nodes.indexOf(node));
    assert.deepEqual(
      zones,
      zones.map((_, proxy) => proxy % ZONES),
    );
  }

  it('serve a page in two round trips, whether its write is due or not, and stay where they are', async () => {
    await assertTwoRoundTrips();
    await fleet.read(2 * REVIEW_MS, 5_000);
    assertOwnZones();
    assert.equal(new Set(fleet.moves.map(({ proxy }) => proxy)).size, fleet.moves.length, 'a proxy has moved twice');
  });

  for (const role of ['leader', 'follower']) {
    it(`do so again after a killed ${role} has returned`, async () => {
      const victim = role === 'leader' ? (fleet.cluster.leader?.machine ?? assert.fail()) : followerOf(fleet);
      victim.kill();
      await fleet.read(REVIEW_MS, 5_000);
      assert.ok(!fleet.used.includes(victim));
      victim.start();
      await fleet.read(REVIEW_MS, 5_000);
      await assertTwoRoundTrips();
    });
  }

  /** Each begins a fault, and returns a function that ends it. */
  const faults: Record<string, { readonly withinMs: number; begin(node: Machine): () => void }> = {
    frozen: {
      withinMs: 600,
      begin({ incarnation }) {
        incarnation?.pause();
        return () => incarnation?.resume();
      },
    },
    drained: {
      withinMs: 300,
      begin(node) {
        const drain = (forMs: number): void =>
          void fleet.cluster.operator.request(node, { type: 'drain', nodeId: node.member?.nodeId ?? 0, forMs });
        drain(600_000);
        return () => drain(0);
      },
    },
    'short of CPU': {
      withinMs: 5_500,
      begin: (node) => shortOfCpu(fleet.cluster.world, 0.9, 'starved', 100).begin(node),
    },
    'behind a slow path': {
      withinMs: 2_000,
      begin({ name }) {
        const links = fleet.proxies.map((proxy) => fleet.cluster.world.network.link(name, proxy.name));
        const before = links.map(({ lagMs }) => lagMs);
        for (const link of links) link.lagMs = () => 300;
        return () => {
          for (const [index, link] of links.entries()) link.lagMs = before[index];
        };
      },
    },
  };

  for (const [name, { withinMs, begin }] of Object.entries(faults)) {
    it(`leave a near node that is ${name}, and return once, after it has recovered`, async () => {
      const victim = followerOf(fleet);
      const users = [...fleet.used.keys()].filter((proxy) => fleet.used[proxy] === victim);
      const [faultAtMs, end] = [fleet.nowMs, begin(victim)];
      const moves = () => fleet.moves.filter(({ atMs }) => atMs > faultAtMs);
      await fleet.read(8_000, 100);
      const leftAfterMs = users.map((user) => (moves().find(({ proxy }) => proxy === user)?.atMs ?? NaN) - faultAtMs);
      assert.ok(Math.max(...leftAfterMs) <= withinMs, `${leftAfterMs}`);
      await fleet.read(REVIEW_MS, 2_000);
      assert.ok(moves().every(({ to }) => to !== victim));
      end();
      await fleet.read(SLOW_ADVICE_MS + REVIEW_MS, 5_000);
      assertOwnZones();
      assert.equal(moves().filter(({ to }) => to === victim).length, users.length);
      assert.ok(moves().every(({ proxy }) => users.includes(proxy)));
    });
  }
});

describe('thirty proxies at equal distances with jitter, in virtual time,', () => {
  it('stay on the nodes that they have drawn, and return to them after a failure', async () => {
    const fleet = await Fleet.start(30, 'jitter');
    await fleet.read(500, 500);
    const drawn = [...fleet.used];
    await fleet.read(2 * REVIEW_MS, 5_000);
    assert.equal(fleet.moves.length, 0);
    const victim = followerOf(fleet);
    victim.kill();
    await fleet.read(5_000, 1_000);
    victim.start();
    await fleet.read(REVIEW_MS, 5_000);
    assert.ok(fleet.used.every((node, proxy) => node === drawn[proxy]));
    assert.ok(fleet.moves.length <= 2 * drawn.filter((node) => node === victim).length);
  });
});
