// Tier: short
import assert from 'node:assert/strict';
import {
  type Command,
  collectionEffect,
  encodeBatch,
  encodeCommandBody,
  encodeValue,
  operationCodes,
  stampTime,
  storeCommand,
} from '@holdfast/protocol';
import { settled } from '../../../test-kit/src/manual-clock.ts';
import { batch, forwarded, increment, newLeader, nowMs, set } from './sequencer-leader.ts';

describe('the sequencer', () => {
  it('drops the batches that expire while they are held or on their way', async () => {
    const { sequencer, propose, controls, flush } = await newLeader();
    propose(increment(1), set(2, 5));
    controls.elapsedMs = 1_001;
    assert.deepEqual(flush(), []);
    sequencer.holdsForwarded(forwarded(set(3, 5)));
    assert.deepEqual([flush(), controls.executions], [[], 0]);
  });

  it('keeps a held batch whose proposer has sent it again with a later expiry', async () => {
    const { propose, controls, flush } = await newLeader();
    const renewed = increment(1);
    stampTime(renewed, nowMs + 3_000);
    propose(increment(1), renewed);
    controls.elapsedMs = 1_001;
    assert.deepEqual(flush(), [1]);
  });

  it('replaces a held batch by a copy without its expired commands, and never the reverse', async () => {
    const copy = (timeMs: number, ...ids: string[]): Uint8Array => {
      const bodies = ids.map((id) => encodeCommandBody(storeCommand(id, encodeValue(1), {})));
      const commands = bodies.map((body) => ({ identity: undefined, operationCode: operationCodes.store, body }));
      return encodeBatch({ originNode: 2, originIncarnation: 1, batchNumber: 2, timeMs }, commands, 1);
    };
    const { propose, controls, flush, apply, machine } = await newLeader();
    const whole = copy(nowMs + 1_000, 'old', 'young');
    propose(increment(1), whole, copy(nowMs + 3_000, 'young'), whole);
    controls.elapsedMs = 1_001;
    assert.deepEqual(flush(), [2]);
    apply();
    assert.ok(machine.get('young'));
    assert.equal(machine.get('old'), undefined);
  });

  it('passes proposals through while no request waits, and relays none as a follower', async () => {
    const { sequencer, raft, flush } = await newLeader();
    assert.equal(sequencer.propose(set(1, 5)), 'appended');
    sequencer.holdsForwarded(forwarded(set(2, 5)));
    assert.equal(raft.lastIndex, 6);
    assert.deepEqual(flush(), [1, 2]);
    raft.isLeader = false;
    assert.equal(sequencer.holdsForwarded(forwarded(increment(3))), true);
    raft.isLeader = true;
    assert.deepEqual(flush(), [1, 2]);
  });

  it('executes requests on top of each other, once the log is applied and the state is ready', async () => {
    const { sequencer, propose, controls, flush, apply } = await newLeader();
    propose(set(1, 10), increment(2));
    assert.ok(sequencer.holdsForwarded(forwarded(increment(3))));
    assert.deepEqual(flush(), [1]);
    apply();
    controls.isReady = false;
    assert.deepEqual(flush(), []);
    controls.isReady = true;
    assert.deepEqual(flush(), [2, 3]);
    assert.equal(apply(), 12);
  });

  it('appends effects before the other writes that it held', async () => {
    const { sequencer, propose, flush } = await newLeader();
    propose(increment(1), set(2, 10), increment(3), set(4, 20));
    assert.deepEqual(flush(), [1, 3, 2, 4]);
    assert.equal(sequencer.propose(set(5, 0)), 'appended');
  });

  it('logs the first read of an evictable session in the entry of its request, ahead of held writes', async () => {
    const { propose, controls, flush, apply, machine } = await newLeader();
    propose(set(1, 10));
    apply();
    controls.isFirstRead = true;
    propose(increment(2), increment(3, 'other'), set(4, 0, 'held'));
    assert.deepEqual(flush(), [2, 4]);
    assert.equal(apply(1), 11);
    assert.equal(machine.get('n')?.accessCount, 1);
    assert.deepEqual(flush(), [4, 3]);
    apply();
    assert.ok(machine.get('other'));
  });

  it('executes a resent request once, whether it is still held or already applied', async () => {
    const { sequencer, propose, controls, flush, apply } = await newLeader();
    for (let round = 0; round < 2; round += 1) {
      propose(increment(1), increment(1));
      assert.deepEqual(flush(), [1]);
      assert.equal(apply(), 1);
    }
    assert.equal(controls.executions, 1);
    assert.equal(sequencer.propose(set(2, 0)), 'appended');
  });

  it('drops what it holds when it loses leadership', async () => {
    const { propose, raft, flush } = await newLeader();
    propose(increment(1), set(2, 10));
    raft.isLeader = false;
    flush();
    raft.isLeader = true;
    propose(increment(3));
    assert.deepEqual(flush(), [3]);
  });

  for (const [term, appended] of [
    [1, [1, 2]],
    [3, [2]],
  ] as const) {
    it(`holds writes during a slow request, and ${term === 1 ? 'appends its effects in the same' : 'drops its effects in a later'} term`, async () => {
      const { propose, raft, controls, flush } = await newLeader();
      controls.finish = async (effects) => effects;
      propose(increment(1));
      flush();
      propose(set(2, 10));
      assert.deepEqual(flush(), []);
      raft.term = term;
      await settled();
      assert.deepEqual(flush(), appended);
    });
  }

  for (const version of [3, 4]) {
    it(`lets no write overtake effects during the pause for heartbeats, at version ${version}`, async () => {
      const { sequencer, propose, controls, flush, apply } = await newLeader(version);
      controls.finish = (effects) => {
        controls.pause = Promise.resolve();
        return effects;
      };
      propose(increment(1), increment(2));
      assert.deepEqual(flush(), []);
      propose(set(3, 10));
      assert.ok(sequencer.holdsForwarded(forwarded(set(4, 20))));
      await settled();
      assert.deepEqual(flush(), [1, 2, 3, 4]);
      assert.equal(apply(), 20);
    });

    it(`executes requests again if Raft appended an entry meanwhile, at version ${version}`, async () => {
      const { propose, controls, flush, apply, append } = await newLeader(version);
      controls.finish = async (effects) => effects;
      propose(increment(1), increment(2));
      flush();
      append(set(3, 10));
      await settled();
      assert.deepEqual(flush(), [3]);
      apply();
      flush();
      await settled();
      assert.deepEqual(flush(), [1, 2]);
      assert.equal(apply(), 12);
    });
  }

  it('computes effects that apply only at their log index, even if the revision matches elsewhere', async () => {
    const { propose, flush, apply, append, log } = await newLeader();
    propose(increment(1), increment(2));
    flush();
    append(set(3, 10));
    log.unshift(...log.splice(-1));
    assert.equal(apply(), 10);
  });

  it('keeps the requests that follow effects which the state machine refuses', async () => {
    const { propose, controls, warnings, flush, apply } = await newLeader();
    const invalid = collectionEffect(storeCommand('c', Uint8Array.of(0xc1), {}), 'list', null, 4_096);
    controls.finish = (effects) => (controls.executions === 1 ? { ...effects, operations: [invalid] } : effects);
    propose(increment(1), increment(2));
    assert.deepEqual(flush(), [1, 2]);
    assert.equal(apply(), 1);
    assert.deepEqual(warnings, []);
  });

  it('drops a batch that throws, and executes the next one in a new round', async () => {
    const { propose, controls, warnings, flush, apply } = await newLeader();
    controls.finish = (effects) => (controls.executions === 1 ? assert.fail('bad input') : effects);
    propose(increment(1), increment(2));
    assert.deepEqual(flush(), []);
    assert.match(warnings.join(), /dropped: bad input/);
    assert.deepEqual(flush(), [2]);
    assert.equal(apply(), 1);
  });

  it('retries held writes that the log refused, but never effects', async () => {
    const { propose, controls, flush } = await newLeader();
    propose(increment(1), set(2, 10));
    controls.isLogFull = true;
    assert.deepEqual(flush(), []);
    controls.isLogFull = false;
    assert.deepEqual(flush(), [2]);
  });
});

describe('the sequencer, while entries are unapplied,', () => {
  it('executes requests on other keys at once, on top of each other', async () => {
    const { propose, flush, apply } = await newLeader();
    propose(set(1, 10));
    apply();
    propose(set(2, 0, 'other'), increment(3), increment(4));
    assert.deepEqual(flush(), [2, 3, 4]);
    assert.equal(apply(), 12);
  });

  it('makes only the request wait that depends on one of them, and only for that entry', async () => {
    const { propose, controls, flush, apply } = await newLeader();
    propose(set(1, 10), increment(2), increment(3, 'a'), set(4, 0, 'b'));
    assert.deepEqual(flush(), [1, 3, 4]);
    propose(set(5, 0, 'b'));
    assert.deepEqual(flush(), [1, 3, 4, 5]);
    assert.equal(controls.executions, 2);
    apply(1);
    assert.deepEqual(flush(), [3, 4, 5, 2]);
    assert.equal(apply(), 11);
  });

  it('holds all writes after a second conflict, so that the request does not starve', async () => {
    const { propose, flush, apply } = await newLeader();
    propose(set(1, 10), increment(2), set(3, 20));
    assert.deepEqual(flush(), [1, 3]);
    apply(1);
    flush();
    propose(set(4, 30, 'other'));
    assert.deepEqual(flush(), [3]);
    apply();
    assert.deepEqual(flush(), [2, 4]);
    assert.equal(apply(), 21);
  });

  const userLimit = { sessions: 1, whenFull: 'drop-oldest' } as const;
  const barriers: Record<string, (leader: Awaited<ReturnType<typeof newLeader>>) => unknown> = {
    'a deletion by user': ({ sequencer }) => sequencer.propose(batch(1, { type: 'delete-by-user', user: 'u' })),
    'a write with a user limit': ({ sequencer }) => sequencer.propose(set(1, 0, 'other', { user: 'u', userLimit })),
    'a large entry': ({ append }) => append(batch(1, storeCommand('other', encodeValue('x'.repeat(300_000)), {}))),
    'an entry of an earlier term': ({ propose, raft }) => {
      propose(set(1, 0, 'other'));
      raft.term += 2;
    },
  };
  for (const [name, appendBarrier] of Object.entries(barriers)) {
    it(`executes nothing behind ${name}`, async () => {
      const leader = await newLeader();
      appendBarrier(leader);
      leader.sequencer.propose(increment(2));
      assert.deepEqual(leader.flush(), [1]);
      leader.apply();
      assert.deepEqual(leader.flush(), [2]);
    });
  }

  const missedWrites: Record<string, readonly [Command, number]> = {
    'a new value': [storeCommand('n', encodeValue(20), {}), 20],
    'a deletion': [{ type: 'delete', ids: ['n'] }, 0],
    'a touch': [{ type: 'touch', id: 'n', ttlMs: null }, 10],
  };
  for (const [name, [command, value]] of Object.entries(missedWrites)) {
    it(`has its effects refused, with those on top of them, if it misses ${name}`, async () => {
      const { propose, flush, apply, log, machine } = await newLeader();
      propose(set(1, 10, 'n', { ttlMs: 60_000 }));
      apply();
      propose(set(2, 0, 'other'), increment(3), increment(4));
      assert.deepEqual(flush(), [2, 3, 4]);
      log[0] = batch(2, command);
      stampTime(log[0], nowMs + 1);
      assert.equal(apply(), value);
      assert.equal(machine.recent.staleEffects, 1);
    });
  }

  it('has effects refused that build on those of a duplicate', async () => {
    const { propose, controls, flush, apply } = await newLeader();
    propose(set(1, 10));
    apply();
    controls.finish = (effects) => (controls.executions === 1 ? { ...effects, operations: [] } : effects);
    propose(set(2, 0, 'other'), increment(3));
    flush();
    propose(increment(3), increment(4));
    assert.deepEqual(flush(), [2, 3, 3, 4]);
    assert.equal(apply(), 10);
  });
});
