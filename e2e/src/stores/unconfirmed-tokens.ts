/** What tokens can do on a node without a quorum. The first node has `--stale-read-grace`, and the others do not. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { Client } from '@holdfast/client';
import { Redis } from 'ioredis';
import { formatToken, verifierOf } from '../../../packages/protocol/src/index.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import type { SecuredCluster } from '../access/secured-cluster.ts';
import type { NodeProcess } from '../cluster-process.ts';
import { print } from '../stress-tests/output.ts';

const ID = 'sess:kept';
const briefly = { timeoutMs: 3_000 };

export async function checkUnconfirmedTokens(
  cluster: SecuredCluster,
  restart: (node: NodeProcess) => Promise<void>,
): Promise<void> {
  const [lenient, second, strict] = cluster.processes.nodes as [NodeProcess, NodeProcess, NodeProcess];
  const { redisPort, httpPort } = cluster.nodes[0] ?? assert.fail();
  const connect = ({ address }: NodeProcess, token: string) =>
    new Client({ nodes: address, token, timeoutMs: 120_000 });
  await using root = connect(strict, cluster.root);
  await root.store(ID, 'before');
  const stolenToken = await createToken(root, 'stolen');
  await using stolen = connect(lenient, stolenToken);
  await using revoked = connect(lenient, await createToken(root, 'revoked'));
  await using valid = connect(strict, await createToken(root, 'valid'));
  await revoked.get(ID);
  await root.execute({ type: 'revoke-token', name: 'revoked' });
  await stolen.get(ID);
  const subscriber = redisOf(redisPort, stolenToken);
  await subscriber.subscribe('sess:news');
  await using expired = connect(lenient, await createToken(root, 'expired', 8_000));
  await canRead(expired);

  // The frozen node would find the revocation in its sockets, so its peers first close them by restarting.
  lenient.freeze();
  await Promise.all([second, strict].map((node) => node.kill().then(() => restart(node))));
  await root.execute({ type: 'revoke-token', name: 'stolen' });
  await valid.get(ID);
  await second.kill();
  await until('a node without the option drops a valid token', async () => !(await canRead(valid)), 60_000);
  assert.equal((await root.get(ID, { stale: true }))?.data, 'before');
  print('without --stale-read-grace, a node drops tokens');
  await strict.kill();
  lenient.thaw();

  await until('the subscription ends', async () => subscriber.status === 'end', 60_000);
  assert.equal((await stolen.get(ID, { stale: true }))?.data, 'before');
  await assert.rejects(stolen.get('other', { stale: true }), { code: 'FORBIDDEN' });
  // The client retries it until the healing.
  const write = assert.rejects(stolen.store('sess:forged', 1, { timeoutMs: 120_000 }), {
    code: /NOT_AUTHORISED|OUTCOME_UNKNOWN/,
  });
  const unavailable = { code: /NO_QUORUM|TIMEOUT|UNREACHABLE/ };
  await Promise.all([
    assert.rejects(stolen.get(ID, briefly), unavailable),
    assert.rejects(stolen.list({}, briefly), unavailable),
    assert.rejects(stolen.watch(briefly).begin(), unavailable),
    assert.rejects(redisOf(redisPort, stolenToken).subscribe('sess:news')),
    assert.rejects(redisOf(redisPort, stolenToken).publish('sess:news', 'forged')),
    cluster.http(httpPort, '/v1/events', stolenToken).then((status) => assert.equal(status, 503)),
    ...[revoked, expired].map(async (client) => assert.equal(await canRead(client), false)),
  ]);
  print('with it, a token that was revoked across a partition makes only stale reads; ended tokens read nothing');

  await Promise.all([restart(second), restart(strict), write]);
  // Another node may have refused the write before the first one learned of the revocation.
  await until(
    'the first node refuses the token',
    async () => (await cluster.http(httpPort, '/v1/sessions', stolenToken)) === 401,
    60_000,
  );
  await until('its connection is closed', async () => !(await canRead(stolen)), 60_000);
  await assert.rejects(stolen.get(ID, { stale: true }), { code: 'NOT_AUTHORISED' });
  assert.equal(await root.get('sess:forged'), undefined);
  print('after the healing, that token is refused, and its write was not applied');
}

async function createToken(root: Client, name: string, validMs: number | null = null): Promise<string> {
  const token = formatToken(name, randomBytes(32));
  const rights = { name, role: 'app', prefix: 'sess:', db: null, validMs } as const;
  await root.execute({ type: 'create-token', ...rights, ...verifierOf(Buffer.from(token)) });
  return token;
}

function canRead(client: Client): Promise<boolean> {
  return client.get(ID, { ...briefly, stale: true }).then(
    () => true,
    () => false,
  );
}

/** One connection, which ends at its first error. */
function redisOf(port: number, password: string): Redis {
  const redis = new Redis({ host: '127.0.0.1', port, password, enableReadyCheck: false, retryStrategy: () => null });
  return redis.on('error', () => redis.disconnect());
}
