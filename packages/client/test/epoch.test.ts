import assert from 'node:assert/strict';
import { until } from '../../../test-kit/src/hosts.ts';
import { clientOf, closeAll, startNode } from './fake-node.ts';

describe('a client of a recovered cluster', () => {
  afterEach(closeAll);

  it('follows it to the new epoch, and never returns to the old one', async () => {
    const [old, recovered] = [await startNode(), await startNode()];
    const down = { code: 'NOT_READY', problem: 'down' } as const;
    const serveOnly = (node: typeof old, other: typeof old) => {
      node.refusal = undefined;
      other.refusal = down;
      other.decide = () => down;
    };
    recovered.extensions = { epoch: 7 };
    recovered.refusal = down;
    const client = clientOf([old, recovered]);
    await client.store('before', 1);
    serveOnly(recovered, old);
    await client.store('after', 2);

    const [requests, hellos] = [old.got.length, old.hellos.length];
    const { decide } = recovered;
    serveOnly(old, recovered);
    const stored = client.store('later', 3, { timeoutMs: 60_000 });
    await until(() => old.hellos.length > hellos + 1);
    recovered.decide = decide;
    recovered.refusal = undefined;
    await stored;
    assert.equal(old.got.length, requests);
  });
});
