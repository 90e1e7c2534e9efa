import assert from 'node:assert/strict';
import {
  decodeResponse,
  encodeValue,
  legacyLimits,
  patchCommand,
  type Request,
  storeCommand,
} from '@holdfast/protocol';
import { metadata } from '../../../test-kit/src/metadata.ts';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import { encodeResponseWithin } from '../src/clients/size-limits.ts';

const bytes = (length: number) => encodeValue(new Uint8Array(length));

describe('size limits', () => {
  it('are those of earlier releases until the switch to version 3', async () => {
    const cluster = new ScriptedCluster({ logKeepBytes: 64 * 1_048_576 });
    const node = cluster.node(1);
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
      node.machine.version = versionMax;
      await cluster.join(node);
      await cluster.run(3_000);
      const outcomes: string[] = [];
      for (const request of [...within, ...beyond]) {
        const reply = cluster.complete(cluster.requester(node.machine).execute(request));
        outcomes.push(
          await reply.then(
            () => 'ok',
            ({ code }) => code,
          ),
        );
      }
      node.machine.kill();
      assert.deepEqual(outcomes, [...within.map(() => 'ok'), ...beyond.map(() => expected)]);
    }
  });

  it('let the lists and watches of an earlier client continue past a large value', () => {
    const { frameBytesMax } = legacyLimits;
    const session = { id: 'a', data: bytes(frameBytesMax), metadata };
    assert.throws(() => encodeResponseWithin(frameBytesMax, 'get', session), { code: 'TOO_LARGE' });
    const list = encodeResponseWithin(frameBytesMax, 'list', { items: [session], cursor: 'next' });
    assert.deepEqual(decodeResponse('list', list), { items: [{ ...session, data: null }], cursor: 'next' });
    const event = { ...session, type: 'delete', revision: 1, order: 0, timeMs: 1 };
    const watch = encodeResponseWithin(frameBytesMax, 'watch', { events: [event], next: { revision: 2, order: 0 } });
    assert.deepEqual(decodeResponse('watch', watch).events, [{ ...event, data: null }]);
  });
});
