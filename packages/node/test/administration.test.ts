import assert from 'node:assert/strict';
import type { ConfState, NodeId } from '@holdfast/raft';
import type { Replica, TransferOutcome } from '@holdfast/replica';
import { Administration } from '../src/membership/administration.ts';

const conf: ConfState = { voters: [1, 2, 3], votersOutgoing: [], learners: [4], learnersNext: [], autoLeave: false };

describe('administrative requests', () => {
  let lead: number;
  let outcome: TransferOutcome;
  let transferredTo: number[];
  let reachable: readonly number[];
  let happened: string[];
  let requested: NodeId[];
  let drainedMs: number[];
  let administration: Administration;

  beforeEach(() => {
    lead = 1;
    outcome = 'done';
    transferredTo = [];
    reachable = [2, 3];
    [happened, requested, drainedMs] = [[], [], []];
    const peer = (match: number, isLearner = false) => ({ match, isLearner, isHeard: true });
    const raft = {
      id: 1,
      get lead() {
        return lead;
      },
      get isLeader() {
        return lead === 1;
      },
      status: () => ({ id: 1, progress: new Map([1, 2, 3, 4].map((id) => [id, peer(id, id === 4)])) }),
    };
    administration = new Administration({
      replica: {
        raft,
        membership: { remove: async () => {}, replace: async () => {}, promote: async () => {} },
        transferLeadership: async (to: NodeId) => {
          transferredTo.push(to);
          return outcome;
        },
        machine: { conf, member: (id: NodeId) => ({ name: `n${id}` }) },
      } as unknown as Replica,
      isReachable: (id) => reachable.includes(id),
      isDrained: async () => false,
      members: () => ({ items: [] }),
      clusterEvents: { record: (_level, _kind, text) => void happened.push(text) },
      queries: {
        query: async (nodeId: NodeId) => {
          requested.push(nodeId);
          return {} as never;
        },
      },
      drainHere: (forMs) => void drainedMs.push(forMs),
    });
  });

  it('transfer leadership to the named voter, or else to the reachable one with the longest log', async () => {
    assert.deepEqual(await administration.run({ type: 'step-down', to: null }), { leader: 'n3' });
    reachable = [2];
    assert.deepEqual(await administration.run({ type: 'step-down', to: null }), { leader: 'n2' });
    assert.deepEqual(await administration.run({ type: 'step-down', to: 3 }), { leader: 'n3' });
    assert.deepEqual(transferredTo, [3, 2, 3]);
  });

  it('mark this node or another one as drained', async () => {
    assert.deepEqual(await administration.drain({ type: 'drain', nodeId: 1, forMs: 600_000 }), { node: 'n1' });
    assert.deepEqual(await administration.drain({ type: 'drain', nodeId: 3, forMs: 0 }), { node: 'n3' });
    assert.deepEqual([drainedMs, requested], [[600_000], [3]]);
    assert.deepEqual(happened, ['n1 is drained for 10m in preparation for shutdown', 'n3 is accepting requests again']);
  });

  it('do nothing if the named node already leads', async () => {
    assert.deepEqual(await administration.run({ type: 'step-down', to: 1 }), { leader: 'n1' });
    lead = 2;
    assert.deepEqual(await administration.run({ type: 'step-down', to: 2 }), { leader: 'n2' });
    assert.deepEqual(transferredTo, []);
  });

  it('are served only by the leader, so that a client moves to it', async () => {
    lead = 2;
    await assert.rejects(administration.run({ type: 'step-down', to: null }), { code: 'NOT_READY' });
    await assert.rejects(administration.run({ type: 'step-down', to: 3 }), { code: 'NOT_READY' });
  });

  it('refuse a transfer to a learner, or if no other node can lead', async () => {
    reachable = [];
    await assert.rejects(administration.run({ type: 'step-down', to: null }), { code: 'VALIDATION' });
    await assert.rejects(administration.run({ type: 'step-down', to: 4 }), {
      code: 'VALIDATION',
      message: /n4 is not a voter/,
    });
  });

  it('name the leader if the target did not take over', async () => {
    outcome = 'timeout';
    await assert.rejects(administration.run({ type: 'step-down', to: 3 }), {
      code: 'NO_QUORUM',
      message: /leadership transfer to n3 timed out; the leader is n1/,
    });
    outcome = 'rejected';
    const transfer = administration.run({ type: 'step-down', to: 3 });
    lead = 0;
    await assert.rejects(transfer, /n3 was not elected; there is no leader/);
  });
});
