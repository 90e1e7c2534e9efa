import assert from 'node:assert/strict';
import { Requester, rootPrincipal } from '@holdfast/frontend';
import { decodeAnswer, encodeValue, legacyLimits, patchCommand, type Request, storeCommand } from '@holdfast/protocol';
import { metadata } from '../../protocol/test/metadata.ts';
import { encodeAnswerWithin } from '../src/clients/size-limits.ts';
import { MemberCluster } from './member-cluster.ts';

const bytes = (length: number) => encodeValue(new Uint8Array(length));

describe('size limits', () => {
  it('are those of earlier releases until the switch to version 3', async () => {
    const cluster = new MemberCluster();
    const long = 'k'.repeat(513);
    const full = storeCommand('k'.repeat(512), bytes(1_048_576), {});
    const within = [full, storeCommand('map', encodeValue({ a: 'x'.repeat(600_000) }), {})];
    const beyond: Request[] = [
      storeCommand(long, bytes(1), {}),
      storeCommand('a', bytes(1_048_577), {}),
      patchCommand('map', { set: { b: 'x'.repeat(600_000) } }),
      { type: 'txn', guards: [], thenDo: [], elseDo: [storeCommand('a', bytes(1_048_577), {})] },
      { type: 'txn', guards: [], thenDo: [full, full], elseDo: [] },
      { type: 'get', id: long, stale: false },
      { type: 'count', filter: { prefix: long } },
    ];
    for (const [versionMax, expected] of [
      [2, 'TOO_LARGE'],
      [3, 'ok'],
    ] as const) {
      await cluster.start('n1', 'n1:7400', { versionMax });
      await cluster.serve('n1');
      await cluster.clock.pass(3_000);
      const requester = new Requester(cluster.machine('n1').requests, rootPrincipal('127.0.0.1:1'));
      const outcomes: string[] = [];
      for (const [i, request] of [...within, ...beyond].entries()) {
        requester.execute(request).then(
          () => outcomes.push('ok'),
          ({ code }) => outcomes.push(code),
        );
        await cluster.until(() => outcomes.length > i, 'a reply');
      }
      await cluster.kill('n1');
      assert.deepEqual(outcomes, [...within.map(() => 'ok'), ...beyond.map(() => expected)]);
    }
  });

  it('let the lists and watches of an earlier client continue past a large value', () => {
    const { frameBytesMax } = legacyLimits;
    const session = { id: 'a', data: bytes(frameBytesMax), metadata };
    assert.throws(() => encodeAnswerWithin(frameBytesMax, 'get', session), { code: 'TOO_LARGE' });
    const list = encodeAnswerWithin(frameBytesMax, 'list', { items: [session], cursor: 'next' });
    assert.deepEqual(decodeAnswer('list', list), { items: [{ ...session, data: null }], cursor: 'next' });
    const event = { ...session, type: 'delete', revision: 1, order: 0, timeMs: 1 };
    const watch = encodeAnswerWithin(frameBytesMax, 'watch', { events: [event], next: { revision: 2, order: 0 } });
    assert.deepEqual(decodeAnswer('watch', watch).events, [{ ...event, data: null }]);
  });
});
