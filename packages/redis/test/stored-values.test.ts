// Tier: short
import assert from 'node:assert/strict';
import { Requester, rootPrincipal } from '@holdfast/frontend';
import { decodeStored, encodeValue, type StateView } from '@holdfast/protocol';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { testService } from '../../../test-kit/src/test-service.ts';
import { Keyspace } from '../src/execution/keyspace.ts';
import { environment, unitsOf } from './test-units.ts';

/** Runs commands on a state whose only key is `k`. */
function run(value: unknown, ...lines: string[]) {
  const stored = encodeValue(value);
  let accesses = 0;
  let loads = 0;
  const read = (id: string, withData: boolean, isAccess = withData): object | null => {
    if (id !== 'k') return null;
    if (isAccess) accesses += 1;
    if (withData) loads += 1;
    return { metadata: { expiresAt: null, sizeBytes: stored.length }, data: withData ? stored : undefined };
  };
  const keyspace = new Keyspace({ nowMs: 0, read } as unknown as StateView, environment);
  const requester = new Requester(testService(undefined, { clock: new ManualClock() }), rootPrincipal('test'));
  const calls = unitsOf(requester, lines).flatMap((unit) => unit.calls);
  const replies = calls.map((call) => call.command.run(keyspace, call));
  const written = (id = 'k'): Uint8Array =>
    keyspace
      .plan()
      .operations.flatMap((effect) => (effect.type === 'store' && effect.id === id ? [effect.data] : []))[0] ??
    assert.fail(`${id} is not stored as one value`);
  return { stored, replies, accesses, loads, written };
}

describe('removing members from a native array', () => {
  const arrays = [8, 17, 3_000, 70_000].map((length) => Array.from({ length }, (_, i) => i));

  for (const line of ['SREM k 1', 'SPOP k', 'SPOP k 2', 'SMOVE k other 1']) {
    it(`with ${line} shrinks it, so that a full quota allows it`, () => {
      for (const array of arrays) {
        const { stored, written } = run(array, line);
        assert.ok(written().length < stored.length);
        assert.equal((decodeStored(written()) as unknown[]).length, array.length - (line === 'SPOP k 2' ? 2 : 1));
      }
    });
  }

  it('keeps the other items as they are, also in a copy', () => {
    const others = [true, null, 1.5, new Date(0), { a: [2n] }, 'text', 2, 2];
    const { written } = run([1, ...others, '1'], 'SREM k 1', 'SADD k 2', 'COPY k copy');
    for (const id of ['k', 'copy']) assert.deepEqual(decodeStored(written(id)), others);
  });

  it('gives a set of strings once a member is added', () => {
    assert.deepEqual(decodeStored(run([1, 2], 'SREM k 1', 'SADD k 1').written()), ['2', '1']);
  });
});

describe('TOUCH', () => {
  it('counts as an access, unlike EXISTS, and loads no value', () => {
    const { replies, accesses, loads } = run('value', 'TOUCH k missing');
    assert.deepEqual([replies, accesses, loads], [[1], 1, 0]);
    assert.equal(run('value', 'EXISTS k').accesses, 0);
  });
});
