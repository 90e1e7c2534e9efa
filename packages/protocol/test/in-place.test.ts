// Tier: short
import assert from 'node:assert/strict';
import fc from 'fast-check';
import { boolean, type Codec, integerOrNull, request, text, trailing } from '../src/bytes/parts.ts';
import { encodeArray, problemOf, setText, textAt, withLegacyText } from '../src/index.ts';
import { type GetQuery, get } from '../src/operations/sessions/get.ts';
import { type TouchCommand, touch } from '../src/operations/sessions/touch.ts';

const ids = fc.oneof(fc.string({ maxLength: 300, size: 'max' }), fc.string({ unit: 'grapheme' }));
const anyGet = request<GetQuery>('get', {
  id: text,
  stale: boolean,
  noTouch: trailing(boolean),
});
const anyTouch = request<TouchCommand>('touch', { id: text, ttlMs: integerOrNull });

function outcomeOf({ decode }: Pick<Codec<unknown>, 'decode'>, bytes: Uint8Array): unknown {
  try {
    return decode(bytes, 'it');
  } catch (error) {
    return problemOf(error);
  }
}

describe('in-place encoding', () => {
  it('matches the UTF-8 of Node.js', () => {
    fc.assert(
      fc.property(ids, (id) => {
        const bytes = Buffer.alloc(2 + Buffer.byteLength(id), '|');
        assert.equal(textAt(bytes, 1, setText(bytes, 1, id)), id);
        assert.equal(String(bytes), `|${id}|`);
      }),
    );
    assert.equal(textAt(Uint8Array.of(0x61, 0xc3), 0, 2), undefined);
  });

  it('keeps the byte order mark of a touched ID in the logs of versions 1 to 3', () => {
    const id = `\uFEFF${'a'.repeat(64)}`;
    const replayedId = ({ decode }: Codec<TouchCommand>) =>
      withLegacyText(() => decode(encodeArray([id, null]), 'it')).id;
    assert.equal(replayedId(touch.request), id);
    assert.equal(replayedId(anyTouch), id.slice(1));
  });

  it('matches MessagePack for gets and touches, including malformed ones', () => {
    const settings = fc.oneof(fc.boolean(), fc.constant(null), fc.integer({ min: 0, max: 2 ** 33 }));
    fc.assert(
      fc.property(ids, settings, fc.nat(), fc.nat(255), (id, setting, at, byte) => {
        const good = Uint8Array.from(encodeArray([id, setting]));
        for (const bytes of [
          good,
          good.with(at % good.length, byte),
          good.subarray(0, -1),
          Uint8Array.of(...good, byte),
        ]) {
          assert.deepEqual(outcomeOf(get.request, bytes), outcomeOf(anyGet, bytes));
          assert.deepEqual(outcomeOf(touch.request, bytes), outcomeOf(anyTouch, bytes));
        }
        if (typeof setting !== 'boolean') return;
        assert.deepEqual([...get.request.encode({ type: 'get', id, stale: setting })], [...good]);
      }),
      { numRuns: 1_000 },
    );
  });
});
