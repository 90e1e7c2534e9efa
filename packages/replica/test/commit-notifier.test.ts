// Tier: short
import assert from 'node:assert/strict';
import { createMessage, type Message } from '@holdfast/raft';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { CommitNotifier } from '../src/driver/commit-notifier.ts';

const entry = { term: 1, index: 5, type: 'EntryNormal', data: new Uint8Array(1) } as const;
const note = (to: number, commit: number) => createMessage('MsgApp', to, { from: 1, commit });
const append = (to: number, commit: number) => createMessage('MsgApp', to, { from: 1, commit, entries: [entry] });

describe('a commit notification', () => {
  let clock: ManualClock;
  let sent: Message[];
  let notes: CommitNotifier;

  beforeEach(() => {
    clock = new ManualClock();
    sent = [];
    notes = new CommitNotifier(clock, (messages) => sent.push(...messages));
  });

  it('waits a moment, and only the newest for a peer is sent', async () => {
    assert.deepEqual(notes.filter([note(2, 4), note(3, 4)]), []);
    assert.deepEqual(notes.filter([note(2, 5)]), []);
    await clock.pass(5);
    assert.deepEqual(
      sent.map(({ to, commit }) => [to, commit]),
      [
        [2, 5],
        [3, 4],
      ],
    );
  });

  it('is not sent when an append carries it', async () => {
    notes.filter([note(2, 4)]);
    assert.equal(notes.filter([append(2, 5)]).length, 1);
    await clock.pass(10);
    assert.deepEqual(sent, []);
  });

  it('goes at once to a peer that waits for its own write, and only to that one', () => {
    notes.filter([append(2, 3)]);
    notes.await(2, 5);
    notes.await(2, 6);
    assert.deepEqual(notes.filter([note(2, 4)]), []);
    assert.deepEqual(notes.filter([note(2, 5), note(3, 5)]), [note(2, 5)]);
    assert.deepEqual(notes.filter([note(2, 6)]), [note(2, 6)]);
    assert.deepEqual(notes.filter([note(2, 7)]), []);
  });

  it('goes with the response to a read of that peer, before it', () => {
    notes.filter([note(2, 4)]);
    const leaving = notes.filter([createMessage('MsgReadIndexResp', 2, { from: 1, index: 4 })]);
    assert.deepEqual(
      leaving.map(({ type }) => type),
      ['MsgApp', 'MsgReadIndexResp'],
    );
  });

  it('is not sent once the node stops', async () => {
    notes.filter([note(2, 4)]);
    notes.stop();
    await clock.pass(5);
    assert.deepEqual(sent, []);
  });
});
