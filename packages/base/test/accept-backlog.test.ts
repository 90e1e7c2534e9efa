// Tier: short
import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterAccepts, isAcceptFlood, noteAccepted } from '../src/accept-backlog.ts';

describe('the accept backlog', () => {
  it('delays no work while no connection arrives', async () => {
    for (let turn = 0; turn < 3; turn += 1) await nextTurn();
    let hasRun = false;
    afterAccepts(() => {
      hasRun = true;
    });
    assert.ok(hasRun);
  });

  it('holds work back for a new connection, and then runs it in order', async () => {
    const order: number[] = [];
    noteAccepted();
    for (const number of [1, 2]) afterAccepts(() => order.push(number));
    assert.deepEqual(order, []);
    for (let turn = 0; turn < 3; turn += 1) await nextTurn();
    assert.deepEqual(order, [1, 2]);
  });

  it('reports a flood only while many connections arrive without a gap', async () => {
    for (let turn = 0; turn < 3; turn += 1) await nextTurn();
    noteAccepted();
    assert.equal(isAcceptFlood(), false);
    for (let count = 0; count < 40; count += 1) noteAccepted();
    assert.equal(isAcceptFlood(), true);
    for (let turn = 0; turn < 4; turn += 1) await nextTurn();
    noteAccepted();
    assert.equal(isAcceptFlood(), false);
  });

  it('runs work even if connections never stop arriving', async () => {
    let hasRun = false;
    noteAccepted();
    afterAccepts(() => {
      hasRun = true;
    });
    for (let turn = 0; turn < 1_000_000 && !hasRun; turn += 1) {
      noteAccepted();
      await nextTurn();
    }
    assert.ok(hasRun);
  });
});
