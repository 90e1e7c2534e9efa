// Tier: short
import assert from 'node:assert/strict';
import { RequestError } from '@holdfast/protocol';
import { changesSince, sessionFields, storedFields } from '../src/fields.ts';

describe('fields of a session', () => {
  /** What is sent after `before` was read and became `after`. */
  const changes = (before: object, after: object, isSame?: (field: string) => boolean) =>
    changesSince(storedFields(before, undefined), storedFields(after, undefined), undefined, isSame);

  it('are sent when added, changed or removed, but not when only reordered', () => {
    const before = { a: 1, deep: { x: 1, y: [1, 2] }, gone: 1, date: new Date(5) };
    const after = { date: new Date(5), deep: { y: [1, 2], x: 1 }, a: 2, b: null };
    assert.deepEqual(changes(before, after), { set: { a: 2, b: null }, unset: ['gone'] });
    assert.deepEqual(changes(before, { ...before }), { set: {}, unset: [] });
  });

  it('count as removed if JSON cannot represent them', () => {
    assert.deepEqual(changes({ a: 1, b: 1 }, { a: undefined, b: () => 1 }), { set: {}, unset: ['a', 'b'] });
  });

  it('that change by themselves are not sent', () => {
    assert.deepEqual(
      changes({ a: 1, b: 1 }, { a: 2, b: 2 }, (field) => field === 'a'),
      { set: { b: 2 }, unset: [] },
    );
  });

  it('exclude inherited properties', () => {
    assert.deepEqual(changes({}, Object.assign(Object.create({ inherited: 1 }) as object, { own: 1 })), {
      set: { own: 1 },
      unset: [],
    });
    assert.deepEqual(changes({}, { toString: 'own' }), { set: { toString: 'own' }, unset: [] });
  });

  it('share nothing with the session', () => {
    const session = { list: [1] };
    const stored = storedFields(session, undefined);
    session.list.push(2);
    assert.deepEqual(stored, { list: [1] });
  });

  it('are refused when they cannot be stored, or were stored by somebody else', () => {
    const isInvalid = (error: unknown) => error instanceof RequestError && error.code === 'VALIDATION';
    const circle: Record<string, unknown> = {};
    circle.self = circle;
    assert.throws(() => storedFields(circle, undefined), isInvalid);
    for (const data of ['text', null, [1], new Uint8Array(1)])
      assert.throws(() => sessionFields(data, undefined, 'id'), isInvalid);
    assert.throws(() => sessionFields({ n: 1 }, { parse: JSON.parse, stringify: JSON.stringify }, 'id'), isInvalid);
  });

  it('are compared by value if a serializer encodes them differently each time', () => {
    const before = { same: ' 1', moving: '1', other: '1' };
    const after = storedFields({ same: 1, moving: 2, other: 2, added: 1, absent: undefined, method() {} }, JSON);
    assert.deepEqual(changesSince(before, after, JSON, (field) => field === 'moving').set, { other: '2', added: '1' });
    assert.deepEqual(Object.keys(changesSince(before, after, JSON, undefined).set), ['moving', 'other', 'added']);
  });

  it('are named in the error if JSON rejects them', () => {
    const circle = { fine: 1, list: [null, {}] };
    circle.list.push(circle);
    assert.throws(() => storedFields(circle, undefined), /stored: \S*list\[2\]: Converting circular/);
    assert.throws(() => storedFields({ a: { toJSON: () => 1n } }, undefined), /stored: \S*a: Do not know/);
  });
});
