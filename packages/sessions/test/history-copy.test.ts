// Tier: short
import assert from 'node:assert/strict';
import { withThresholds } from '@holdfast/base';
import { decodeArray, encodeArray, type Packed, sinceVersion } from '@holdfast/protocol';
import { historyHeadKey } from '../src/engine/keys.ts';
import { type HistoryLimits, SessionMachine } from '../src/index.ts';
import { type Driven, each, openAtVersion, openMachine, options, store, takeSnapshot } from './harness.ts';
import { TinyEngine } from './tiny-engine.ts';

const history: HistoryLimits = { retentionMs: 1_000_000, sizeBytesMax: 1_048_576 };
const inSmallBatches = <T>(action: () => Promise<T>) => withThresholds({ 'sessions.historyCopyBytes': 1 }, action);

function read({ history }: SessionMachine) {
  return history.read({ filter: { user: 'ann' }, before: null, endedAtMin: 0, limit: 1e6 });
}

/** Oldest first. */
async function devices(machine: SessionMachine): Promise<string> {
  return (await read(machine)).items
    .map(({ device }) => device)
    .reverse()
    .join(' ');
}

/** @param batchesMax the connection fails after so many batches */
function copy(from: SessionMachine, to: SessionMachine, batchesMax = Number.POSITIVE_INFINITY): Promise<number> {
  let batches = 0;
  return to.history.fillGaps(async (request) => {
    if (++batches > batchesMax) throw new Error('the connection broke');
    return from.history.batchFor(request);
  });
}

describe('the history of a node that installs snapshots', () => {
  /** A node that applies every entry. */
  let peer: Driven;
  let engine: TinyEngine;
  let timeMs: number;

  beforeEach(async () => {
    peer = await openAtVersion(sinceVersion.policies, { history });
    engine = new TinyEngine();
    timeMs = 0;
  });

  /** Ends the sessions with one revision, on the peer and on the given machines. */
  function end(ids: readonly string[], ...machines: SessionMachine[]): void {
    timeMs += 10;
    const logins = ids.map((id) => store(id, { user: 'ann', tags: [`device:${id}`] }));
    peer.applyAll(timeMs, [...logins, { type: 'delete', ids }]);
    for (const machine of machines) machine.apply(peer.log.entries.at(-1) ?? assert.fail());
  }

  /** Fills several pages, which divide revisions between them. */
  function endMany(): void {
    for (let round = 0; round < 3; round += 1)
      end(Array.from({ length: 90 }, (_, i) => `${round}-${i}`.padEnd(200, '.')));
  }

  async function install(limits: Partial<HistoryLimits> = {}, on = engine): Promise<SessionMachine> {
    const { chunks } = await takeSnapshot(peer.machine);
    return SessionMachine.install(on, each(chunks), { ...options, history: { ...history, ...limits } });
  }

  async function restart(machine: SessionMachine, limits: Partial<HistoryLimits> = {}): Promise<SessionMachine> {
    await machine.flush();
    return openMachine(engine, { history: { ...history, ...limits } });
  }

  /** The node has applied a and c, and a snapshot has skipped b. */
  async function withGap(): Promise<SessionMachine> {
    end(['a'], await install());
    end(['b']);
    const machine = await install();
    end(['c'], machine);
    return machine;
  }

  it('keeps its pages, also after a crash, and claims nothing before the gap', async () => {
    const machine = await withGap();
    assert.deepEqual([await devices(machine), (await read(machine)).sinceMs], ['a c', 30]);
    const crashed = await openMachine(engine, { history });
    assert.deepEqual([await devices(crashed), (await read(crashed)).sinceMs], ['a', null]);
  });

  it('copies only the gap, and saves it although no entry follows', async () => {
    const machine = await restart(await withGap());
    assert.equal(await copy(peer.machine, machine), 1);
    const restarted = await restart(machine);
    assert.deepEqual([await devices(restarted), (await read(restarted)).sinceMs], ['a b c', 10]);
    assert.equal(restarted.history.hasGaps, false);
  });

  it('takes nothing from an empty node, and loses nothing to it', async () => {
    const machine = await withGap();
    const before = await read(machine);
    assert.equal(await copy(await install({}, new TinyEngine()), machine), 0);
    assert.deepEqual(await read(machine), before);
  });

  it("passes on a peer's gap as a gap", async () => {
    const source = await withGap();
    const machine = await install({}, new TinyEngine());
    end(['d'], machine);
    await copy(source, machine);
    assert.deepEqual([await devices(machine), (await read(machine)).sinceMs], ['a c d', 30]);
    await copy(peer.machine, machine);
    assert.deepEqual([await devices(machine), (await read(machine)).sinceMs], ['a b c d', 10]);
  });

  it('resumes an interrupted copy, repeats no ending, and meanwhile claims only whole revisions', () =>
    inSmallBatches(async () => {
      endMany();
      const all = await read(peer.machine);
      for (let batchesMax = 1; batchesMax < 6; batchesMax += 1) {
        engine = new TinyEngine();
        let machine = await install();
        await assert.rejects(copy(peer.machine, machine, batchesMax), /broke/);
        machine = await restart(machine);
        const { items, afterRevision, sinceMs } = await read(machine);
        const claimed = all.items.filter((it) => it.revision > afterRevision || it.endedAt >= (sinceMs ?? 99));
        assert.deepEqual(items.slice(0, claimed.length), claimed);
        await copy(peer.machine, machine);
        assert.deepEqual(await read(await restart(machine)), all);
      }
    }));

  it('copies the newest endings up to its size limit, and then asks no more', () =>
    inSmallBatches(async () => {
      endMany();
      const sizeBytesMax = 65_536;
      const machine = await install({ sizeBytesMax });
      const batches = await copy(peer.machine, machine);
      const { items, sinceMs } = await read(machine);
      assert.ok(machine.history.sizeBytes <= sizeBytesMax && items.length > 90);
      const all = (await read(peer.machine)).items;
      assert.deepEqual(items, all.slice(0, items.length));
      assert.ok(all.slice(items.length).every(({ endedAt }) => endedAt < (sinceMs ?? 0)));
      assert.ok(batches < (await copy(peer.machine, await install({}, new TinyEngine()))));
      assert.equal((await restart(machine, { sizeBytesMax })).history.hasGaps, false);
    }));

  it('does not keep what is older than its retention period', async () => {
    end(['old']);
    timeMs += 100_000;
    end(['new']);
    const machine = await install({ retentionMs: 50_000 });
    await copy(peer.machine, machine);
    assert.deepEqual([await devices(machine), machine.history.hasGaps], ['new', false]);
  });

  it('does not copy back what was erased, even after a snapshot', async () => {
    const off = await restart(await withGap(), { retentionMs: 0 });
    assert.equal(await copy(peer.machine, off), 0);
    assert.equal(await copy(off, await install({}, new TinyEngine())), 0);
    assert.equal(await copy(peer.machine, await restart(off)), 0);
    end(['d']);
    const machine = await install();
    await copy(peer.machine, machine);
    assert.equal(await devices(machine), 'd');
    assert.equal((await restart(machine)).history.hasGaps, false);
  });

  it('gives up the oldest gap at the limit of periods', async () => {
    const machine = await withThresholds({ 'sessions.historyPeriodsMax': 1 }, withGap);
    assert.equal(machine.history.periods().length, 1);
    await copy(peer.machine, machine);
    assert.equal(await devices(machine), 'a b c');
  });

  it('repeats no ending after release 0.10.0 has saved only the newest period', async () => {
    const machine = await withGap();
    const writes = machine.history.beginWrite().map((write) => {
      if (write.type !== 'put' || Buffer.compare(write.key, historyHeadKey()) !== 0) return write;
      return { ...write, value: encodeArray(decodeArray(write.value, 'the head').slice(0, 6) as Packed[]) };
    });
    machine.history.beginWrite = () => writes;
    const upgraded = await restart(machine);
    assert.deepEqual([upgraded.history.periods().length, (await read(upgraded)).sinceMs], [1, 30]);
    await copy(peer.machine, upgraded);
    assert.deepEqual(await read(upgraded), await read(peer.machine));
  });
});
