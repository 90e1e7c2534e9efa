/** Requests that block a node for longer than a client or a follower waits for a silent one. */
import assert from 'node:assert/strict';
import { Client } from '@holdfast/client';
import type { Resp, RespClient } from '../../../test-kit/src/resp-client.ts';
import { sleep } from '../../../test-kit/src/waiting.ts';
import type { ClusterProcess } from '../cluster-process.ts';
import { assertSpeed, isSmoke } from '../stress-tests/criteria.ts';
import { print, seconds } from '../stress-tests/output.ts';
import { settled } from './settled.ts';

interface LongRequest {
  /** As the slow log names it. */
  readonly operation: string;
  readonly commands: (key: string) => string[][];
  readonly isExpected: (reply: Resp | undefined) => boolean;
}

const members = isSmoke ? 30_000 : 300_000;
/** Ends just before the limit of 1.5 s. */
const script = `for i = 1, 10000 do
  redis.call('incr', KEYS[1])
  while os.clock() < i * 0.00014 do end
end
return redis.call('get', KEYS[1])`;

const requests: Readonly<Record<string, LongRequest>> = {
  script: {
    operation: 'EVAL',
    commands: (key) => [['EVAL', script, '1', key]],
    isExpected: (reply) => reply === '$10000',
  },
  // Each command is too small for the time limit of collections. Together, they use the whole 2 s that a read may take.
  read: {
    operation: 'EXEC',
    commands: () => [['MULTI'], ...Array<string[]>(50_000).fill(['SINTERCARD', '2', 'set', 'set']), ['EXEC']],
    isExpected: (reply) => String(reply).includes('ran longer than 2000 ms'),
  },
  'bulk write': {
    operation: 'RPUSH',
    commands: (key) => [['RPUSH', key, ...Array.from({ length: members }, (_, at) => `member:${at}`)]],
    isExpected: (reply) => reply === `:${members}`,
  },
};

/** @param role of the node that the proxy behind `connect` uses */
export async function runLongRequests(
  cluster: ClusterProcess,
  secret: string,
  role: string,
  connect: () => Promise<RespClient>,
): Promise<void> {
  await using admin = new Client({ nodes: cluster.addresses, token: secret, timeoutMs: 30_000 });
  using redis = await connect();
  using neighbor = await connect();
  const added = await redis.send([
    ['DEL', 'set'],
    ['SADD', 'set', ...Array.from({ length: 40 }, (_, at) => String(at).padEnd(1_000))],
  ]);
  assert.equal(added[1], ':40');
  for (const [name, { operation, commands, isExpected }] of Object.entries(requests)) {
    const { term } = await settled(cluster, secret);
    await admin.execute({ type: 'slowlog', limit: 1, token: null, reset: true });
    let isOver = false;
    // Small requests on the same proxy make it probe the blocked node.
    const queryMeanwhile = async (): Promise<void> => {
      for (; !isOver; await sleep(20)) assert.deepEqual(await neighbor.send([['GET', 'absent']]), ['null $']);
    };
    const startMs = performance.now();
    const sent = redis.send(commands(`${name}:${role}`)).finally(() => {
      isOver = true;
    });
    const reply = (await Promise.all([sent, queryMeanwhile()]))[0].at(-1);
    const tookMs = performance.now() - startMs;
    // A second copy would still be running.
    await sleep(isSmoke ? 0 : 2_500);
    const elections = (await settled(cluster, secret)).term - term;
    const { page } = await admin.execute({ type: 'slowlog', limit: 100, token: null, reset: false });
    const runs = page.entries.filter((entry) => entry.reason === 'execution' && entry.operation === operation).length;
    print(`${name} through a ${role}: ${seconds(tookMs)}, executions: ${runs}, elections: ${elections}`);
    if (!isExpected(reply)) print(`  unexpected reply: ${String(reply).slice(0, 300)}`);
    assertSpeed(isExpected(reply), `the ${name} has failed`);
    assertSpeed(runs === 1 && elections === 0, `the ${name} did not run exactly once, or caused an election`);
  }
}
