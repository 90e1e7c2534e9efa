// Tier: short
/** A client leaves nothing behind. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { RequestError } from '@holdfast/protocol';
import { createHost } from '@holdfast/transport';
import { until } from '../../../test-kit/src/hosts.ts';
import { metadata } from '../../../test-kit/src/metadata.ts';
import { Client } from '../src/index.ts';
import { closeAll, startNode } from './fake-node.ts';

describe('opening and closing', () => {
  afterEach(closeAll);

  /** Sockets, timers and the like that are open now. */
  const resources = () => process.getActiveResourcesInfo().length;

  async function cycle(client: Client): Promise<void> {
    const watch = client.watch();
    await Promise.all([watch.begin(), client.store('a', 1)]);
    const told = watch.next().catch(() => undefined);
    await client.close();
    await told;
  }

  it('a thousand times leaves nothing behind', async () => {
    const node = await startNode();
    node.decide = ({ request }) => {
      if (request.type !== 'watch') return { answer: metadata };
      return request.from === null ? { answer: { events: [], next: { revision: 1, order: 0 } } } : 'silence';
    };
    const host = await createHost({});
    // With the peer id in the address clients share a connection; else each has its own.
    const port = node.address.split(':').at(-1);
    const shared = `/ip4/127.0.0.1/tcp/${port}/p2p/${node.host.peerId}`;
    await cycle(new Client({ nodes: [shared], host }));
    const before = resources();
    for (let i = 0; i < 97; i += 1) {
      await Promise.all(Array.from({ length: 10 }, () => cycle(new Client({ nodes: [shared], host }))));
    }
    for (let i = 0; i < 20; i += 1) await cycle(new Client({ nodes: [node.address], host }));
    for (let i = 0; i < 10; i += 1) await cycle(new Client({ nodes: [node.address] }));
    // Connections of hosts that were closed may need a moment.
    await until(() => resources() <= before && node.channels.size === 0);
    await host.close();
  });

  it('is not needed with allowExitOnIdle, which still waits for pending requests and for close', async () => {
    const node = await startNode();
    // The write is retried several times, so it outlasts the timers of the handshake.
    node.decide = () => (node.got.length < 5 ? { code: 'OVERLOADED', problem: 'busy' } : { answer: metadata });
    const program = `
      const { Client } = await import(${JSON.stringify(new URL('../src/index.ts', import.meta.url))});
      const connect = () => new Client({ nodes: '${node.address}', timeoutMs: 60_000, allowExitOnIdle: true });
      await connect().store('a', 1);
      const closed = connect();
      await closed.store('a', 1);
      await closed.close();
      console.log('done');`;
    const flags = [...process.execArgv, '--input-type=module', '-e', program];
    const { stdout } = await promisify(execFile)(process.execPath, flags, { timeout: 280_000 });
    assert.equal(stdout, 'done\n');
  });

  it('ends writes too: a closed client repeats none of another client', async () => {
    const node = await startNode();
    const client = new Client({ nodes: [node.address] });
    await client.close();
    const before = resources();
    const requestId = `${'b'.repeat(32)}:${node.logTimeMs}:1`;
    const closed = (error: unknown) => error instanceof RequestError && error.failure.code === 'UNREACHABLE';
    await assert.rejects(client.store('late', 1, { requestId, timeoutMs: 1_000 }), closed);
    assert.equal(node.hellos.length, 0);
    assert.ok(resources() <= before, 'nothing is left open');
  });
});
