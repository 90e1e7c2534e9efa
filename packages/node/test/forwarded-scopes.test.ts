import assert from 'node:assert/strict';
import { type Answers, answerTo, encodeAnswer, encodeArray, narrowToScope, type RequestSink } from '@holdfast/protocol';
import type { Channel } from '@holdfast/transport';
import { ManualClock } from '../../replica/test/manual-clock.ts';
import { encodeCursor } from '../../sessions/src/scans/cursor.ts';
import { Failover } from '../src/requests/failover.ts';
import { ForwardingConnection } from '../src/requests/forwarding-connection.ts';

const filter = narrowToScope({ prefix: '', db: 0 }, {}) ?? assert.fail();

describe('the scope of database 0 beside a node of 0.4.0', () => {
  it('gets no answer from such a peer, which ignores the scope', async () => {
    const clock = new ManualClock();
    let number = 0;
    const reply = () => encodeArray([number++, 'count', encodeAnswer('count', { count: 9 }), null]);
    const channel = {
      queuedBytes: 0,
      send: () => queueMicrotask(() => channel.onFrame?.(reply())),
    } as unknown as Channel;
    const local: RequestSink = {
      submitWrite: () => assert.fail(),
      submitQuery: (_query, _timeoutMs, target, number) => target.reply(number, 'count', { count: 1 }),
    };
    const sink = new ForwardingConnection(channel, { clock, clusterId: 'c', logTimeMs: () => 0 }, () => {});
    const failover = new Failover({
      clock,
      log: () => {},
      local: { ...local, submitView: () => assert.fail() },
      remote: { sink, connect: () => Promise.resolve() },
      isEnabled: () => true,
      probe: () => new Promise(() => {}),
    });
    await failover.failOver('NO_QUORUM');
    const count = (filter: object) =>
      answerTo<Answers['count']>((target) => failover.submitQuery({ type: 'count', filter }, 1_000, target, 0));
    assert.deepEqual([await count({}), await count(filter)], [{ count: 9 }, { count: 1 }]);
  });

  it('has the same cursors as there', () => {
    const asIn040 = { excludedPrefix: '\u0010', user: 'ann' };
    assert.equal(encodeCursor('a', { ...filter, user: 'ann' }, 'secret'), encodeCursor('a', asIn040, 'secret'));
  });
});
