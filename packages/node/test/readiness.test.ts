import assert from 'node:assert/strict';
import type { Failure, Verdict } from '@holdfast/protocol';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { Readiness } from '../src/requests/readiness.ts';

describe("a node's readiness", () => {
  let clock: ManualClock;
  let commits: number;
  let commit: () => Promise<void>;
  let read: () => Promise<void>;
  let failure: Failure | undefined;
  let refusal: Failure | undefined;
  let hasOthers: boolean;
  let verdict: Verdict;
  let readiness: Readiness;

  beforeEach(() => {
    clock = new ManualClock();
    commits = 0;
    commit = async () => {};
    read = async () => {};
    failure = undefined;
    refusal = undefined;
    hasOthers = true;
    verdict = { level: 'bad', title: 'No leader', findings: [] };
    readiness = new Readiness({
      clock,
      notReady: () => failure,
      storeRefusal: () => refusal,
      commit: () => {
        commits += 1;
        return commit();
      },
      read: () => read(),
      hasQuorum: () => true,
      isVoter: () => true,
      verdict: () => verdict,
      hasOthers: () => hasOthers,
    });
  });

  it('takes one write for all probes within a second', async () => {
    assert.deepEqual(await Promise.all([readiness.problem(), readiness.problem()]), [undefined, undefined]);
    await clock.pass(900);
    await readiness.problem();
    assert.equal(commits, 1);
    await clock.pass(100);
    await readiness.problem();
    assert.equal(commits, 2);
  });

  it('fails with the text of the health verdict if nothing is committed', async () => {
    commit = () => Promise.reject(new Error('no answer'));
    assert.equal(await readiness.problem(), 'No leader');
  });

  it('reports a known result without waiting for the next write', async () => {
    assert.equal(await readiness.problem(), undefined);
    const finding = { code: 'no-majority', level: 'bad', text: '', command: null } as const;
    verdict = { level: 'bad', title: 'No majority', findings: [finding] };
    assert.equal(await readiness.problem(), 'No majority');
    refusal = { code: 'NO_SPACE', problem: 'no room' };
    assert.equal(await readiness.problem(), 'no room');
    failure = { code: 'NOT_READY', problem: 'this node is stopping' };
    assert.equal(await readiness.problem(), 'this node is stopping');
  });

  it('the read probe passes with low disks, and fails if reads fail or the node is drained', async () => {
    refusal = { code: 'NO_SPACE', problem: 'no room' };
    assert.equal(await readiness.problem('read'), undefined);
    assert.equal(await readiness.problem('write'), 'no room');
    assert.equal(commits, 0);
    read = () => Promise.reject(new Error('no answer'));
    await clock.pass(1_000);
    assert.equal(await readiness.problem('read'), 'No leader');
    readiness.drain(60_000);
    assert.match((await readiness.problem('read')) ?? '', /drained/);
  });

  it('fails on a drained node until the drain is cancelled or expires', async () => {
    readiness.drain(60_000);
    assert.match((await readiness.problem()) ?? '', /drained/);
    readiness.drain(0);
    assert.equal(await readiness.problem(), undefined);
    readiness.drain(60_000);
    await clock.pass(60_000);
    assert.equal(await readiness.problem(), undefined);
  });

  it('ends a drain in time although the wall clock was set back', async () => {
    readiness.drain(60_000);
    clock.wallMs = () => 0;
    await clock.pass(59_000);
    assert.match((await readiness.problem()) ?? '', /drained/);
    await clock.pass(1_000);
    assert.equal(await readiness.problem(), undefined);
  });

  it('does not fail for a drain if all nodes are drained', async () => {
    readiness.drain(60_000);
    hasOthers = false;
    assert.equal(await readiness.problem(), undefined);
  });
});
