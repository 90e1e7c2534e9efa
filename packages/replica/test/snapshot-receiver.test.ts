// Tier: short
import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import type { Message } from '@holdfast/raft';
import { SnapshotReceiver, type SnapshotReceiverPorts } from '../src/state/snapshot-receiver.ts';

describe('a fetched snapshot', () => {
  it("waits for a leader of its own term, so that the node's log is never ahead of its term", async () => {
    const meta = { index: 300, term: 6 };
    const stepped: Message[] = [];
    const receiver = new SnapshotReceiver({
      clock: { monotonicMs: () => 0 },
      raft: { term: 5, commitIndex: 10 },
      machine: () => ({ appliedIndex: 10 }),
      fetchState: async () => ({ meta, chunks: [] }),
      fileBytesMax: () => 0,
      files: { keep: async () => {} },
      step: (message: Message) => stepped.push(message),
    } as unknown as SnapshotReceiverPorts);
    const announce = (from: number, term: number): Promise<void> => {
      receiver.onAnnounced({ type: 'MsgSnap', from, term, snapshot: { index: 200, term: 5 } } as Message);
      return setImmediate();
    };
    await announce(1, 5);
    await announce(1, 5);
    assert.equal(stepped.length, 0);
    await announce(2, 6);
    assert.deepEqual(
      stepped.map(({ from, term, snapshot }) => [from, term, snapshot]),
      [[2, 6, meta]],
    );
  });
});
