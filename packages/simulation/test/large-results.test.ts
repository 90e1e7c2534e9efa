import assert from 'node:assert/strict';
import { withThresholds } from '@holdfast/base';
import { encodeValue, isShed, storeCommand } from '@holdfast/protocol';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import { ProxyMachine } from '../src/proxies/proxy-machine.ts';
import { connectRedis, type RedisServer } from '../src/redis/simulated-socket.ts';
import { ClientProcess } from '../src/workload/native-client.ts';

const VALUE_BYTES = 20_000;
const value = 'v'.repeat(VALUE_BYTES);
const keys = Array.from({ length: 30 }, (_, at) => `large:${at}`);

describe('thirty short commands that each log more than a node admits', () => {
  it('let a logout pass although each has a batch, and fills a round', () =>
    withThresholds(
      { 'frontend.admissionBytes': 16_384, 'replica.roundBytes': 16_384, 'replica.batchBytes': 64 },
      async () => {
        const cluster = await new ScriptedCluster({ redis: true }).grow(3);
        const send = (...command: string[]) => connectRedis(cluster.needLeader().machine).send(...command);
        let ahead = 0;
        // An uncommitted write of their keys makes them all wait on the leader.
        const incarnations = cluster.followers.map(({ machine }) => machine.incarnation);
        for (const incarnation of incarnations) incarnation?.pause();
        void send('MSET', ...keys.flatMap((key) => [key, '']));
        await cluster.run(20);
        for (const key of keys) void send('SETRANGE', key, `${VALUE_BYTES}`, 'x').then(() => ahead++);
        await cluster.run(50);
        for (const incarnation of incarnations) incarnation?.resume();
        await cluster.until(() => ahead > 0);
        assert.equal(await cluster.complete(send('DEL', 'session')), 0);
        assert.ok(ahead <= 5, `${ahead} large writes went first`);
      },
    ));

  for (const route of ['the leader', 'a follower', 'five proxies'])
    it(`take turns through ${route}, run once, and let a logout pass`, () =>
      withThresholds({ 'frontend.admissionBytes': 16_384 }, async () => {
        const cluster = await new ScriptedCluster({ redis: true }).grow(3);
        const { machine, replica } = cluster.needLeader();
        let servers: RedisServer[] = [
          route === 'a follower' ? (cluster.followers[0] ?? assert.fail()).machine : machine,
        ];
        if (route === 'five proxies') {
          const proxies = [1, 2, 3, 4, 5].map((at) => new ProxyMachine(cluster.world, `p${at}`, [machine.hostAddress]));
          for (const proxy of proxies) proxy.start();
          await cluster.until(() => proxies.every(({ redisListener }) => redisListener !== undefined));
          servers = proxies;
        }
        const send = (at: number, ...command: string[]) =>
          connectRedis(servers[at % servers.length] ?? assert.fail()).send(...command);
        await cluster.complete(Promise.all(keys.map((key, at) => send(at, 'SET', key, value))));

        for (const [name, argument, expected] of [
          ['APPEND', 'x', VALUE_BYTES + 1],
          ['GETEX', 'PERSIST', `${value}x`],
        ] as const) {
          const replies: unknown[] = [];
          for (const [at, key] of keys.entries())
            void send(at, name, key, argument).then((reply) => replies.push(reply));
          const logout = send(0, 'DEL', 'session').then((reply) => [reply, replies.length < 15]);
          let backlogBytes = 0;
          await cluster.until(() => {
            backlogBytes = Math.max(backlogBytes, replica.raft.uncommittedBytes);
            return replies.length === keys.length;
          });
          assert.ok(backlogBytes > VALUE_BYTES && backlogBytes < 3 * VALUE_BYTES, `${name}: ${backlogBytes} bytes`);
          assert.ok(replies.every((reply) => reply === expected));
          assert.deepEqual(await logout, [0, true]);
        }
      }));
});

describe('thirty short commands that each rewrite a large session', () => {
  for (const route of ['native', 'HTTP', 'Redis'])
    it(`take turns as ${route} writes, let a logout pass, and have a definite outcome`, () =>
      withThresholds({ 'frontend.admissionBytes': 16_384 }, async () => {
        const cluster = await new ScriptedCluster({ redis: route === 'Redis' }).grow(3);
        const { machine, replica } = cluster.needLeader();
        const client = new ClientProcess(cluster.world, [machine]);
        const store = (id: string) => client.call(storeCommand(id, encodeValue({ value }), {}), 5_000);
        await cluster.complete(Promise.all(keys.map(store)));
        for (const follower of cluster.followers)
          cluster.world.network.link(machine.name, follower.machine.name).lagMs = () => 50;
        const touch = async (id: string): Promise<boolean> => {
          if (route === 'Redis') return (await connectRedis(machine).send('EXPIRE', id, '900')) === 1;
          if (route === 'HTTP')
            return cluster
              .requester(machine, 2_000)
              .touch(id, { ttlMs: 900_000 })
              .then(
                () => true,
                (error) => (isShed(error.failure) ? false : Promise.reject(error)),
              );
          const outcome = await client.call({ type: 'touch', id, ttlMs: 900_000 }, 2_000);
          assert.ok(outcome.ok || isShed(outcome.failure), JSON.stringify(outcome));
          return outcome.ok;
        };
        const touched = (): boolean[] => keys.map((id) => replica.machine.get(id)?.expiresAt !== null);
        const results = Promise.all(keys.map(touch));
        await cluster.until(() => touched().includes(true));
        assert.ok((await cluster.complete(client.call({ type: 'delete', ids: ['session'] }, 5_000))).ok);
        assert.ok(touched().filter(Boolean).length <= 5, 'the logout has waited');
        const succeeded = await cluster.complete(results);
        await cluster.run(500);
        assert.deepEqual(touched(), succeeded);
        // Only native and HTTP writes have a timeout, and it is too short for all of them.
        assert.equal(succeeded.includes(false), route !== 'Redis');
      }));
});
