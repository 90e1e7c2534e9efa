// Tier: short
import assert from 'node:assert/strict';
import {
  decodeQuery,
  definitionOf,
  encodeQuery,
  narrowToScope,
  operationCodes,
  type Query,
  type RequestIdentity,
  type RequestSink,
} from '@holdfast/protocol';
import fc from 'fast-check';
import { ManualClock, settled } from '../../../test-kit/src/manual-clock.ts';
import { query as anyQuery } from '../../protocol/test/arbitraries.ts';
import { Failover } from '../src/requests/failover.ts';

describe('a query of a scoped token, while the node forwards to a peer', () => {
  it('keeps its scope, although the peer trusts the node with every key', async () => {
    const prefixOf = (query: Query): unknown => ('filter' in query ? Reflect.get(query.filter, 'prefix') : undefined);
    const served: Query[] = [];
    const local: RequestSink = {
      submitQuery: (query) => void served.push(query),
      submitWrite: (_identity, _code, _body, _timeoutMs, target) => target.fail(0, { code: 'NO_QUORUM', problem: '' }),
    };
    const peer: RequestSink = {
      ...local,
      submitQuery: (query) => void served.push(decodeQuery(operationCodes[query.type], encodeQuery(query))),
    };
    const failover = new Failover({
      clock: new ManualClock(),
      log: () => {},
      local: { ...local, submitView: () => assert.fail('no view was read') },
      remote: { sink: peer, connect: () => Promise.resolve() },
      isEnabled: () => true,
      probe: () => new Promise(() => {}),
    });
    const caller = { reply() {}, fail() {} };
    failover.submitWrite({} as RequestIdentity, 0, new Uint8Array(), 1_000, caller, 0);
    await settled();
    assert.ok(failover.isForwarding);

    const checked = new Set<string>();
    for (const query of fc.sample(anyQuery, { numRuns: 2_000, seed: 1 })) {
      if (Reflect.get(definitionOf(query.type), 'keys') !== 'filter' || !('filter' in query)) continue;
      const filter = narrowToScope({ prefix: 'shop:', db: 5 }, { ...query.filter, prefix: '' });
      const narrowed = { ...query, filter } as Query;
      failover.submitQuery(narrowed, 1_000, caller, 0);
      assert.equal(prefixOf(served.pop() as Query), prefixOf(narrowed), query.type);
      checked.add(query.type);
    }
    assert.deepEqual([...checked].sort(), ['count', 'history', 'history-since', 'list', 'watch']);
  });
});
