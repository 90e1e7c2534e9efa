// Tier: short
import assert from 'node:assert/strict';
import { type Command, type RequestIdentity, storeCommand } from '@holdfast/protocol';
import { EntryReplies } from '../src/salvage/entry-replies.ts';

const clientOf = (byte: number): RequestIdentity => ({
  clientId: new Uint8Array(16).fill(byte),
  createdMs: 0,
  sequence: 1,
  lowestUnanswered: 1,
});
const [ann, bob] = [clientOf(1), clientOf(2)];
const store = storeCommand('a', Uint8Array.of(0xc0), {});
const txn: Command = { type: 'txn', guards: [], thenDo: Array(128).fill(store), elseDo: [] };

describe("a salvage's bound on a client's replies in one entry", () => {
  it('doubts the writes after skipped transactions whose replies may have reached the limit', () => {
    const replies = new EntryReplies();
    for (let count = 0; count < 4; count += 1) {
      assert.equal(replies.add(ann, txn), false);
      replies.noteSkipped(ann);
    }
    assert.deepEqual([replies.add(ann, store), replies.add(bob, store)], [true, false]);
  });

  it('doubts nothing while every reply is known', () => {
    const replies = new EntryReplies();
    for (let count = 0; count < 10; count += 1) assert.equal(replies.add(ann, txn), false);
  });
});
