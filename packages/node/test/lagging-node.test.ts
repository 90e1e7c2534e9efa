import assert from 'node:assert/strict';
import { formatToken, problemOf, TOKEN_SECRET_BYTES, verifierOf } from '@holdfast/protocol';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import { TestClient } from '../../replica/test/test-client.ts';
import { connectRedis } from '../../simulation/src/redis/simulated-socket.ts';

describe('a node that has not applied all committed entries', () => {
  it('does not readmit a removed node when it becomes the leader', async () => {
    const cluster = await new ScriptedCluster().grow(5);
    const [old, removed] = [cluster.needLeader(), cluster.node(5)];
    const { nodeId } = removed;
    removed.machine.crash();
    removed.machine.loseLog();
    const { commitIndex, term } = old.replica.raft;
    // The followers get the removal, but neither leader can tell them that it is committed.
    cluster.holds = (from, _to, message) =>
      from === old.nodeId ? message.commit > commitIndex : message.type === 'MsgAppResp' && message.term > term;
    old.replica.membership.remove(nodeId, 5_000).catch(() => {});
    await cluster.until(() => old.replica.machine.removedMemberIds.includes(nodeId));
    old.machine.kill();
    const leader = await cluster.elect(old);
    removed.machine.expectedExit = /removed/;
    removed.start();
    await cluster.run(1_000);
    assert.deepEqual(leader.replica.machine.removedMemberIds, []);
    cluster.release();
    await cluster.run(5_000);
    assert.deepEqual(
      leader.replica.machine.members.map((member) => member.nodeId),
      [1, 2, 3, 4],
    );
    assert.match(problemOf(removed.machine.exit), /removed/);
  });

  it('does not accept a token whose revocation came before its table was confirmed through a peer', async () => {
    const cluster = await new ScriptedCluster({ redis: true }).grow(3);
    const [leader, lagging, client] = [cluster.needLeader(), cluster.node(3), new TestClient(cluster)];
    const create = async (name: string): Promise<string> => {
      const text = formatToken(name, cluster.world.random.clients.bytes(TOKEN_SECRET_BYTES));
      const rights = { name, role: 'app', prefix: null, db: null, validMs: null } as const;
      await client.write(leader, { type: 'create-token', ...rights, ...verifierOf(Buffer.from(text)) });
      await cluster.run(200);
      return text;
    };
    const authenticate = (token: string) => cluster.complete(connectRedis(lagging.machine).send('AUTH', token));
    const valid = await create('valid');
    const held: (() => void)[] = [];
    cluster.world.network.interceptor = (_messages, deliver, _from, to) =>
      to === lagging.nodeId ? void held.push(deliver) : deliver();
    const revoked = await create('revoked');
    const untilCreation = held.splice(0);
    await client.write(leader, { type: 'revoke-token', name: 'revoked' });
    for (let attempts = 0; (await authenticate(valid)) !== 'OK'; attempts += 1) assert.ok(attempts < 3);

    for (const deliver of untilCreation) deliver();
    await cluster.until(() => lagging.replica.machine.tokens.get('revoked') !== undefined);
    assert.match(String(await authenticate(revoked)), /WRONGPASS/);
    assert.equal(await authenticate(valid), 'OK');
  });
});
