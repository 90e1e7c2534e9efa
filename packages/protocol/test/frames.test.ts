// Tier: short
import assert from 'node:assert/strict';
import fc from 'fast-check';
import {
  decodeErrorFrame,
  decodeReplyFrame,
  decodeRequestFrame,
  encodeErrorFrame,
  encodeReplyFrame,
  encodeRequestFrame,
  FRAME_HEAD_BYTES,
  frameKind,
  limits,
  REPLY_HEAD_BYTES,
  REQUEST_HEAD_BYTES,
  type WireReply,
  type WireRequest,
} from '../src/index.ts';
import { isCode } from './comparisons.ts';

const u32 = fc.integer({ min: 0, max: 0xffff_ffff });
const body = fc.uint8Array({ maxLength: 400 });
const request: fc.Arbitrary<WireRequest> = fc
  .record({
    number: u32,
    operationCode: fc.nat(255),
    timeoutMs: fc.nat(limits.timeoutMsMax),
    isFirstAttempt: fc.constantFrom(true, undefined),
    reason: fc.constantFrom(undefined, 'logout', 'é'.repeat(50)),
    lowestUnanswered: fc.nat(),
    ahead: fc.nat(2_000),
    body,
  })
  .map(({ ahead, ...rest }) => ({ ...rest, arriveByMs: undefined, sequence: rest.lowestUnanswered + ahead }));
const reply: fc.Arbitrary<WireReply> = fc.oneof(
  fc.record({ number: u32, ok: fc.constant(true as const), body }, { noNullPrototype: true }),
  fc.record(
    {
      number: u32,
      ok: fc.constant(false as const),
      failure: fc.record({ code: fc.constant('NOT_FOUND' as const), id: fc.string() }, { noNullPrototype: true }),
    },
    { noNullPrototype: true },
  ),
);

const joined = (parts: readonly Uint8Array[]) => new Uint8Array(Buffer.concat(parts));

describe('request and reply frames', () => {
  it('round-trip requests', () => {
    fc.assert(
      fc.property(fc.array(request), (requests) => {
        assert.deepEqual(decodeRequestFrame(joined(encodeRequestFrame(requests))), requests);
      }),
    );
  });

  it('do not take the largest timeout for the mark of a first attempt', () => {
    const [given] = fc.sample(request, 1) as [WireRequest];
    const longest = { ...given, timeoutMs: 0xffff_ffff, isFirstAttempt: undefined };
    assert.deepEqual(decodeRequestFrame(joined(encodeRequestFrame([longest]))), [longest]);
  });

  it('round-trip arrival deadlines, and give the other requests of the frame an infinite one', () => {
    fc.assert(
      fc.property(request, request, fc.double({ noNaN: true }), (read, write, arriveByMs) => {
        const timed = { ...write, arriveByMs };
        const decoded = decodeRequestFrame(joined(encodeRequestFrame([read, timed])));
        assert.deepEqual(decoded, [{ ...read, arriveByMs: Number.POSITIVE_INFINITY }, timed]);
      }),
    );
  });

  it('round-trip replies', () => {
    fc.assert(
      fc.property(fc.array(reply), (replies) => {
        assert.deepEqual(decodeReplyFrame(joined(encodeReplyFrame(replies))), replies);
      }),
    );
  });

  it('do not copy large bodies, and gather small ones', () => {
    const large = new Uint8Array(100_000);
    const small = {
      number: 1,
      operationCode: 1,
      timeoutMs: 5,
      sequence: 1,
      lowestUnanswered: 1,
      body: new Uint8Array(9),
    };
    const parts = encodeRequestFrame([small, { ...small, body: large }, small, small]);
    assert.equal(parts.length, 3);
    assert.equal(parts[1], large);
    const [, second] = decodeRequestFrame(joined(parts));
    assert.equal(second?.body.length, 100_000);
  });

  it('hand out views on the frame', () => {
    const frame = joined(
      encodeRequestFrame([
        { number: 1, operationCode: 1, timeoutMs: 5, sequence: 1, lowestUnanswered: 1, body: Uint8Array.of(7) },
      ]),
    );
    assert.equal(decodeRequestFrame(frame)[0]?.body.buffer, frame.buffer);
  });

  it('have the sizes that callers expect', () => {
    const requests = [
      { number: 1, operationCode: 1, timeoutMs: 5, sequence: 1, lowestUnanswered: 1, body: new Uint8Array(3) },
    ];
    assert.equal(joined(encodeRequestFrame(requests)).length, FRAME_HEAD_BYTES + REQUEST_HEAD_BYTES + 3);
    const replies = [{ number: 1, ok: true as const, body: new Uint8Array(3) }];
    assert.equal(joined(encodeReplyFrame(replies)).length, FRAME_HEAD_BYTES + REPLY_HEAD_BYTES + 3);
  });

  it('over the limit are refused when they are made', () => {
    const half = { number: 1, ok: true as const, body: new Uint8Array(limits.frameBytesMax / 2) };
    assert.throws(() => encodeReplyFrame([half, half]), isCode('TOO_LARGE'));
  });

  it('of another version ask for an upgrade', () => {
    const frame = joined(encodeRequestFrame([]));
    frame[1] = 2;
    assert.throws(() => decodeRequestFrame(frame), isCode('UPGRADE_REQUIRED'));
  });

  it('of the other kind are refused', () => {
    assert.throws(() => decodeReplyFrame(joined(encodeRequestFrame([]))), isCode('VALIDATION'));
  });

  it('error frames carry the reason a channel ends', () => {
    const failure = { code: 'WRONG_CLUSTER', expected: 'a', actual: 'b' } as const;
    const frame = encodeErrorFrame(failure);
    assert.equal(frameKind(frame), 'error');
    assert.deepEqual(decodeErrorFrame(frame), failure);
  });
});
