// Tier: short
/** A client never ends the process of an application: each failure is told to whoever asked, and to nobody else. */
import assert from 'node:assert/strict';
import type { EventEmitter } from 'node:events';
import { useSteppedTime } from '../../../test-kit/src/manual-time.ts';
import { metadata } from '../../../test-kit/src/metadata.ts';
import { Client } from '../src/index.ts';
import { CrashingNode } from './crashing-node.ts';
import { closeAll, startNode } from './fake-node.ts';

describe('unhandled rejections', () => {
  const clock = useSteppedTime();
  const events = ['unhandledRejection', 'uncaughtException'];
  const ofProcess: EventEmitter = process;
  const unowned: unknown[] = [];
  const note = (error: unknown): void => void unowned.push(error);
  let giveBack: (() => void)[];

  // The test runner listens too, and would name another test.
  beforeEach(() => {
    unowned.length = 0;
    giveBack = events.map((event) => {
      const listeners = ofProcess.listeners(event) as (() => void)[];
      ofProcess.removeAllListeners(event).on(event, note);
      return () => {
        ofProcess.off(event, note);
        for (const listener of listeners) ofProcess.on(event, listener);
      };
    });
  });
  afterEach(async () => {
    await closeAll();
    for (const give of giveBack) give();
  });

  it('do not occur while nodes are killed and restarted under a busy client', async () => {
    const servers = [await startNode(), await startNode()];
    for (const server of servers) {
      const { decide } = server;
      server.decide = (got) => {
        if (got.request.type === 'touch-due') return { answer: { isDue: true, metadata } };
        return got.request.type === 'watch' ? 'silence' : decide(got);
      };
    }
    const nodes = servers.map((server) => new CrashingNode(server));
    for (const node of nodes) await node.start();
    const addresses = nodes.map(({ address }) => address);
    const clients = Array.from({ length: 3 }, () => new Client({ nodes: addresses, timeoutMs: 300 }));
    let done = 0;
    let isOver = false;
    const work = clients.map(async (client, at) => {
      for (let turn = 0; !isOver; turn += 1) {
        const signal = AbortSignal.timeout(50 + turn);
        const requests = [
          client.store(`s${at}`, 'x'.repeat(100_000)),
          client.get(`s${at}`),
          client.touch(`s${turn}`, { skipBelow: 0.1, signal }),
          client.delete(['a', 'b']),
          client.watch({ signal }).next(),
        ];
        for (const { status } of await Promise.allSettled(requests)) if (status === 'fulfilled') done += 1;
      }
    });
    for (let round = 0; round < 6; round += 1) {
      const node = nodes[round % 2];
      for (const target = done + 24 + 5 * round; done < target;) await clock.pass(5);
      node?.kill();
      // In the third round both are away.
      if (round === 2) nodes[1]?.kill();
      await clock.pass(50 + 100 * (round % 3));
      await node?.start();
      if (round === 2) await nodes[1]?.start();
    }
    isOver = true;
    // In the middle of their work, twice, and without waiting.
    for (const client of clients) void client.close();
    for (const node of nodes) node.kill();
    await Promise.all([...work, ...clients.map((client) => client.close())]);
    await clock.pass(300);
    assert.deepEqual(unowned, []);
    assert.ok(done > 0, 'no request was served');
  });
});
