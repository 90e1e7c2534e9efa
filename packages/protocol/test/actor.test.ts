// Tier: short
import assert from 'node:assert/strict';
import fc from 'fast-check';
import {
  type Actor,
  BATCH_HEAD_BYTES,
  batchCommandBytes,
  checkReason,
  cleanReason,
  decodeBatch,
  encodeBatch,
  sinceVersion,
  versionOfBatch,
} from '../src/index.ts';
import { isCode } from './comparisons.ts';

describe('a reason', () => {
  const bad = ['', ' ', 'x'.repeat(101), 'é'.repeat(51), 'a\nb', 'a\u001b[2J', 'a\u202eb', '\ufeffa', 'a\ud800', 7];

  it('is refused if it is empty, too long or not printable', () => {
    for (const reason of bad) assert.throws(() => checkReason(reason as string), /the reason/, JSON.stringify(reason));
    for (const reason of ['x'.repeat(100), 'é'.repeat(50), '<b>"ticket" 4711</b> 🎉']) checkReason(reason);
  });

  it('can be cleaned, whatever it is', () => {
    assert.deepEqual(['\n', ' a\tb ', 'x'.repeat(99).concat('é')].map(cleanReason), [undefined, 'a b', 'x'.repeat(99)]);
    fc.assert(
      fc.property(fc.string({ unit: 'binary', maxLength: 120 }), (text) => checkReason(cleanReason(text) ?? 'none')),
    );
  });
});

describe('an actor in a batch', () => {
  const header = { originNode: 3, originIncarnation: 1, batchNumber: 9, timeMs: 0 };
  const identity = { clientId: new Uint8Array(16), createdMs: 1, sequence: 1, lowestUnanswered: 1 };
  const commandOf = (actor?: Actor) => ({
    identity: actor === undefined ? identity : { ...identity, actor },
    operationCode: 3,
    body: Uint8Array.of(1, 2),
  });
  const commands = [{ by: 'root', reason: null }, undefined, { by: 'n'.repeat(48), reason: 'é'.repeat(50) }].map(
    commandOf,
  );

  it('round-trips in the predicted number of bytes, and needs version 10', () => {
    const payload = encodeBatch(header, commands);
    assert.deepEqual(decodeBatch(payload).commands, commands);
    assert.equal(
      payload.length,
      commands.map(batchCommandBytes).reduce((sum, bytes) => sum + bytes, BATCH_HEAD_BYTES),
    );
    assert.equal(versionOfBatch(payload), sinceVersion.actors);
    assert.throws(() => decodeBatch(payload, sinceVersion.actors - 1), isCode('UPGRADE_REQUIRED'));
  });

  it('counts as corrupt if it is cut', () => {
    const payload = encodeBatch(header, commands);
    for (let length = 0; length < payload.length; length++)
      assert.throws(() => decodeBatch(payload.subarray(0, length)), isCode('CORRUPT'), `${length} bytes`);
  });
});
