// Tier: short
import assert from 'node:assert/strict';
import { until } from '../../../test-kit/src/hosts.ts';
import type { ClientOptions } from '../src/index.ts';
import { NodeList, nodeListOption } from '../src/internal.ts';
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

  describe('that shares its nodes, as in a proxy', () => {
    const down = { code: 'NOT_READY', problem: 'down' } as const;

    async function startBoth() {
      const [old, recovered] = [await startNode(), await startNode()];
      recovered.extensions = { epoch: 7 };
      const nodes = new NodeList([old.address, recovered.address], undefined);
      const newClient = () => clientOf([old, recovered], { [nodeListOption]: nodes } as Partial<ClientOptions>);
      return { old, recovered, nodes, newClient };
    }

    it('refuses a former member on its first connection', async () => {
      const { old, recovered, newClient } = await startBoth();
      old.refusal = down;
      const first = newClient();
      await first.store('after', 1);
      await first.close();
      [old.refusal, recovered.refusal] = [undefined, down];
      const hellos = old.hellos.length;
      const stored = newClient().store('later', 2, { timeoutMs: 60_000 });
      await until(() => old.hellos.length > hellos + 1 || old.got.length > 0);
      recovered.refusal = undefined;
      await stored;
      assert.equal(old.got.length, 0);
    });

    it('leaves a former member that still serves it, once another client has reached the recovered cluster', async () => {
      const { old, recovered, newClient } = await startBoth();
      recovered.refusal = down;
      const first = newClient();
      await first.store('before', 1);
      [old.refusal, recovered.refusal] = [down, undefined];
      await newClient().store('after', 2);
      const requests = old.got.length;
      await first.store('later', 3);
      assert.equal(old.got.length, requests);
    });

    it('accepts a lower epoch from another cluster', async () => {
      const { old, recovered, nodes, newClient } = await startBoth();
      nodes.epochs.observe('the replaced cluster', 9);
      recovered.refusal = down;
      await newClient().store('new', 1);
      assert.ok(old.got.length > 0);
    });
  });
});
