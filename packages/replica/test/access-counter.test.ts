// Tier: short
import assert from 'node:assert/strict';
import { crc32 } from 'node:zlib';
import { type AccessCommand, RequestError, type RequestIdentity } from '@holdfast/protocol';
import { ManualClock, settled } from '../../../test-kit/src/manual-clock.ts';
import { AccessCounter } from '../src/maintenance/access-counter.ts';
import type { SystemCommands } from '../src/writes/system-commands.ts';
import { bytes } from './messages.ts';

interface Run {
  readonly command: AccessCommand;
  readonly identity: RequestIdentity;
  /** The entry is applied here: what follows in the same turn sees it. */
  readonly apply: () => void;
  readonly fail: (error: Error) => void;
}

/** Short ids have equal hashes. */
function session(id: string, createdRevision: number, sizeBytes = 100) {
  return { id, idHash: crc32(id.slice(1)), createdRevision, sizeBytes };
}

describe('the access counter', () => {
  let clock: ManualClock;
  let runs: Run[];
  let errors: unknown[];
  let identities: number;
  let counter: AccessCounter;

  beforeEach(() => {
    clock = new ManualClock();
    runs = [];
    errors = [];
    identities = 0;
    const commands = {
      run: (command: AccessCommand, options: { identity: RequestIdentity; onApplied: () => void }) =>
        new Promise<object>((resolve, reject) => {
          const apply = () => {
            options.onApplied();
            resolve({ counted: command.accesses.length });
          };
          runs.push({ command, identity: options.identity, apply, fail: reject });
        }),
    };
    counter = new AccessCounter({
      clock,
      commands: commands as unknown as SystemCommands,
      newIdentity: () => {
        identities += 1;
        return { clientId: bytes(16, identities), createdMs: 0 };
      },
      onError: (error) => errors.push(error),
    });
  });

  const accesses = (n: number) =>
    [...(runs[n]?.command.accesses ?? [])].map(({ id, createdRevision, count, lastAccessedAt }) => ({
      id,
      createdRevision,
      count,
      lastAccessedAt,
    }));

  const pending = (id: string, createdRevision: number) => {
    const { count, lastAccessedAt } = counter.pending(session(id, createdRevision));
    return { count, lastAccessedAt };
  };

  it('does not report a failure of its final flush', async () => {
    counter.count(session('a', 1), 5);
    const stopping = counter.stop();
    await settled();
    (runs[0] ?? assert.fail()).fail(new Error('no quorum'));
    await stopping;
    assert.deepEqual(errors, []);
  });

  it('moves the last access of a session that was used but not read', async () => {
    counter.count(session('a', 1), 5);
    counter.see(session('a', 1), 9);
    counter.see(session('b', 2), 7);
    await clock.pass(0);
    assert.deepEqual(accesses(0), [
      { id: 'a', createdRevision: 1, count: 1, lastAccessedAt: 9 },
      { id: 'b', createdRevision: 2, count: 0, lastAccessedAt: 7 },
    ]);
  });

  it('replicates a read after a quiet second at once', async () => {
    counter.count(session('s', 5), 1_000);
    await clock.pass(0);
    assert.deepEqual(accesses(0), [{ id: 's', createdRevision: 5, count: 1, lastAccessedAt: 1_000 }]);
  });

  it('replicates later reads together, once a second', async () => {
    counter.count(session('s', 5), 1);
    await clock.pass(0);
    runs[0]?.apply();
    for (let i = 2; i < 10; i += 1) {
      counter.count(session('s', 5), i);
      counter.count(session(`t${i % 2}`, 6), i);
      await clock.pass(100);
    }
    assert.equal(runs.length, 1);
    await clock.pass(300);
    assert.deepEqual(accesses(1), [
      { id: 's', createdRevision: 5, count: 8, lastAccessedAt: 9 },
      { id: 't0', createdRevision: 6, count: 4, lastAccessedAt: 8 },
      { id: 't1', createdRevision: 6, count: 4, lastAccessedAt: 9 },
    ]);
  });

  it('reports only the reads that are not yet in the records', async () => {
    counter.count(session('s', 5), 10);
    await clock.pass(0);
    counter.count(session('s', 5), 20);
    assert.deepEqual(pending('s', 5), { count: 2, lastAccessedAt: 20 });
    runs[0]?.apply();
    // Within the same turn: a read that waited for this entry is served now.
    assert.deepEqual(pending('s', 5), { count: 1, lastAccessedAt: 20 });
    await settled();
    assert.deepEqual(pending('s', 5), { count: 1, lastAccessedAt: 20 });
  });

  it("does not count an earlier session's reads for a later one with the same ID", () => {
    counter.count(session('s', 5), 10);
    assert.equal(counter.pending(session('s', 6)).count, 0);
    counter.count(session('s', 6), 20);
    assert.deepEqual(pending('s', 6), { count: 1, lastAccessedAt: 20 });
  });

  it('keeps sessions of one transaction apart whose hashes are equal', () => {
    for (const id of ['a', 'b', 'ä', 'b']) counter.count(session(id, 5), 10);
    assert.deepEqual(
      ['a', 'b', 'ä', 'c'].map((id) => pending(id, 5).count),
      [1, 2, 1, 0],
    );
  });

  it('sends 1,000 sessions per command, each under its own sequence, spread over the second', async () => {
    for (let i = 0; i < 2_500; i += 1) counter.count(session(`s${i}`, 1), 1);
    await clock.pass(0);
    for (let n = 0; n < 3; n += 1) {
      assert.equal(runs.length, n + 1);
      assert.equal(accesses(n)?.length, n < 2 ? 1_000 : 500);
      assert.deepEqual([runs[n]?.identity.sequence, runs[n]?.identity.lowestUnanswered], [n + 1, n + 1]);
      runs[n]?.apply();
      assert.deepEqual([pending('s999', 1).count, pending('s1000', 1).count], [0, n === 0 ? 1 : 0]);
      await clock.pass(332);
      assert.equal(runs.length, n + 1);
      await clock.pass(1);
    }
    assert.equal(counter.pending(session('s0', 1)).count, 0);
    assert.equal(identities, 1);
  });

  it('sends fewer sessions per command if they are large', async () => {
    for (let i = 0; i < 10; i++) counter.count(session(`s${i}`, 1, 2 * 1_048_576), 5);
    await clock.pass(0);
    for (let n = 0; n < 3; n++) {
      runs[n]?.apply();
      await settled();
      await clock.pass(400);
    }
    assert.deepEqual(
      runs.map(({ command }) => command.accesses.length),
      [4, 4, 2],
    );
  });

  it('tries once more under a new identity when the cluster has forgotten the old one', async () => {
    counter.count(session('s', 5), 1);
    await clock.pass(0);
    runs[0]?.fail(new RequestError({ code: 'CLIENT_EXPIRED' }));
    await settled();
    assert.deepEqual(accesses(1), accesses(0));
    assert.equal(runs[1]?.identity.sequence, 1);
    assert.notDeepEqual(runs[1]?.identity.clientId, runs[0]?.identity.clientId);
    runs[1]?.apply();
    await settled();
    assert.deepEqual(errors, []);
  });

  it('drops counts of unknown outcome, since they must not count twice, and continues', async () => {
    counter.count(session('s', 5), 1);
    await clock.pass(0);
    runs[0]?.fail(new RequestError({ code: 'OUTCOME_UNKNOWN', requestId: '' }));
    await settled();
    assert.equal(errors.length, 1);
    assert.equal(counter.pending(session('s', 5)).count, 0);
    counter.count(session('s', 5), 2);
    await clock.pass(1_000);
    assert.equal(accesses(1)?.[0]?.count, 1);
  });

  it('does not grow without bound while nothing can be replicated', async () => {
    counter.count(session('first', 1), 1);
    await clock.pass(0);
    for (let i = 0; i < 140_000; i += 1) counter.count(session(`s${i}`, 1), 1);
    assert.equal(counter.pending(session('s131000', 1)).count, 1);
    assert.equal(counter.pending(session('s139999', 1)).count, 0);
    counter.count(session('s5', 1), 1);
    assert.equal(counter.pending(session('s5', 1)).count, 2);
  });

  it('replicates all when it is stopped, also what came during a flush', async () => {
    counter.count(session('s', 5), 1);
    await clock.pass(0);
    counter.count(session('t', 6), 2);
    const stopped = counter.stop();
    runs[0]?.apply();
    await settled();
    assert.deepEqual(accesses(1), [{ id: 't', createdRevision: 6, count: 1, lastAccessedAt: 2 }]);
    runs[1]?.apply();
    await stopped;
    counter.count(session('u', 7), 3);
    await clock.pass(5_000);
    assert.equal(runs.length, 2);
    assert.equal(clock.pending, 0);
  });

  it('does not wait between commands once it is stopped', async () => {
    for (let i = 0; i < 2_500; i += 1) counter.count(session(`s${i}`, 1), 1);
    await clock.pass(0);
    runs[0]?.apply();
    await settled();
    const stopped = counter.stop();
    for (let n = 1; n < 3; n += 1) {
      await settled();
      runs[n]?.apply();
    }
    await stopped;
    assert.equal(clock.pending, 0);
  });

  it('does not wait ten seconds for a lost quorum if all nodes stop right after a read', async () => {
    counter.count(session('s', 5), 1);
    let hasStopped = false;
    void counter.stop().then(() => {
      hasStopped = true;
    });
    await clock.pass(2_000);
    assert.equal(hasStopped, true);
  });
});
