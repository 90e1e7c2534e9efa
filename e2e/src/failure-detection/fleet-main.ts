/** Many proxies in one process. Each has one application, which writes and reads every few seconds. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { constants, setPriority } from 'node:os';
import type { Dialler } from '@holdfast/transport';
import { createDialler } from '@holdfast/transport/dialler';
import { atTurnEnd } from '@holdfast/transport/turn';
import { processGauges, systemClock } from '../../../packages/node/src/process.ts';
import { RedisProxy } from '../../../packages/proxy/src/index.ts';
import { RedisListener } from '../../../packages/redis/src/index.ts';
import { RespClient } from '../../../test-kit/src/resp-client.ts';
import { inParallel, sleep } from '../../../test-kit/src/waiting.ts';
import { isSmoke } from '../stress-tests/criteria.ts';

export interface ProxyReport {
  /** The address to which it sent its last read. */
  readsFrom: string;
  dials: number;
  /** Pairs of a write and a read. */
  served: number;
  failed: number;
}

/** 500 proxies then send 200 requests a second, which leaves a small machine the time for their handshakes. */
const PAUSE_MS = isSmoke ? 2_000 : 5_000;
const READ_KEY = 'the key that the fleet reads';
const [count = '', nodes = '', token = ''] = process.argv.slice(2);
const dialler = createDialler();
const reports: ProxyReport[] = [];

function observedDialler(report: ProxyReport): Dialler {
  return {
    async dial(address, protocol, options) {
      report.dials += 1;
      const channel = await dialler.dial(address, protocol, options);
      const send = channel.send.bind(channel);
      channel.send = (...parts) => {
        if (Buffer.concat(parts).includes(READ_KEY)) report.readsFrom = address;
        send(...parts);
      };
      return channel;
    },
    close: async () => {},
  };
}

async function runApplication(port: number, report: ProxyReport, onServed: () => void): Promise<never> {
  for (; ; await sleep(PAUSE_MS)) {
    try {
      using redis = new RespClient(port);
      assert.deepEqual(await redis.send([['AUTH', token]]), ['+OK']);
      for (; ; await sleep(PAUSE_MS * (0.5 + Math.random()))) {
        assert.deepEqual(await redis.send([['SET', `session:${port}`, 'data']]), ['+OK']);
        assert.deepEqual(await redis.send([['GET', READ_KEY]]), ['null $']);
        report.served += 1;
        onServed();
      }
    } catch {
      report.failed += 1;
    }
  }
}

// These proxies stand for other hosts, which would not take the nodes' CPU.
if (!isSmoke) setPriority(constants.priority.PRIORITY_LOW);
await inParallel(Number(count), 8, async () => {
  const report: ProxyReport = { readsFrom: '', dials: 0, served: 0, failed: 0 };
  reports.push(report);
  const system = { clock: systemClock, random: Math.random, randomBytes, soon: atTurnEnd, gauges: processGauges };
  const proxy = await RedisProxy.start(
    { ...system, dialler: observedDialler(report) },
    { nodes: nodes.split(','), log: () => {}, localToken: () => Buffer.from(token) },
    (backend, statistics) => RedisListener.open({ listen: '127.0.0.1:0' }, backend, statistics),
  );
  const port = Number(proxy.listener.address.split(':')[1]);
  await new Promise<void>((resolve) => void runApplication(port, report, resolve));
});
process.on('message', () => process.send?.(reports)).on('disconnect', () => process.exit());
process.send?.('ready');
