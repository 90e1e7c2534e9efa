// Tier: release
import assert from 'node:assert/strict';
import { Fleet, ZONE_ROUND_TRIP_MS, ZONES } from './fleet.ts';

const USERS = 120;
const WRITE_SHARE = 0.1;

describe('logged-in pages with lease reads, in three zones and virtual time,', function () {
  this.timeout(600_000);

  for (const [perSecond, pages] of [
    [1, 400],
    [1_000, 2_000],
  ] as const) {
    it(`cross no zone in 99% of those that only read, at ${perSecond} a second, while a tenth write`, async () => {
      const fleet = await Fleet.start(ZONES, 'zones', true);
      const { cluster } = fleet;
      const random = cluster.world.random.clients;
      await fleet.read(5_000, 500);
      const logIn = async (user: number): Promise<void> => {
        await fleet.send(user % ZONES, 'SET', `session:${user}`, 'v', 'EX', '86400');
        await fleet.send(user % ZONES, 'SESSION.CREATE', `login:${user}`, `${user}`, '{}', 'PX', '86400000');
      };
      for (let user = 0; user < USERS; user += 1) await cluster.complete(logIn(user));
      const timesMs: number[] = [];
      const busy = new Set<number>();
      // A user opens one page at a time, in any zone.
      const page = async (): Promise<void> => {
        const user = random.pick([...Array(USERS).keys()].filter((each) => !busy.has(each)));
        const [proxy, startMs] = [random.below(ZONES), fleet.nowMs];
        busy.add(user);
        await fleet.send(proxy, 'GET', `session:${user}`);
        assert.equal(await fleet.send(proxy, 'SESSION.CHECK', `login:${user}`, `${user}`), 1);
        if (random.chance(WRITE_SHARE)) await fleet.send(proxy, 'SET', `session:${user}`, `${startMs}`, 'EX', '86400');
        else timesMs.push(fleet.nowMs - startMs);
        busy.delete(user);
      };
      // The first commands of a connection also authenticate it.
      await cluster.complete(Promise.all(Array.from({ length: 30 }, page)));
      timesMs.length = 0;
      const running: Promise<void>[] = [];
      for (let count = 0; count < pages; count += 1) {
        running.push(page());
        await cluster.run((-1_000 / perSecond) * Math.log(1 - random.next()));
      }
      await cluster.complete(Promise.all(running));
      const crossing = timesMs.filter((tookMs) => tookMs >= ZONE_ROUND_TRIP_MS).length;
      assert.ok(crossing <= 0.01 * timesMs.length, `${crossing} of ${timesMs.length} pages crossed a zone`);
    });
  }
});
