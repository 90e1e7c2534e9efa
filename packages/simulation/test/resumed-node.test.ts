import assert from 'node:assert/strict';
import { inspect } from 'node:util';
import { connectRedis } from '../src/redis/simulated-socket.ts';
import { ScriptedCluster } from './scripted-cluster.ts';

describe('a leader that resumes after a freeze', () => {
  it('proposes no waiting write before it has found its successor, by when the client may have logged out', async () => {
    const cluster = await new ScriptedCluster({ redis: true }).grow(3);
    const frozen = cluster.needLeader();
    frozen.machine.life?.pause();
    await cluster.run(5_000);
    const other = connectRedis(cluster.needLeader().machine);
    const abandoned = connectRedis(frozen.machine);
    void abandoned.send('SET', 's', 'ann');
    cluster.holds = (_, to) => to === frozen.nodeId;
    frozen.machine.life?.resume();
    await cluster.run(4_000);
    abandoned.end();
    await cluster.complete(other.send('DEL', 's'));
    cluster.release();
    await cluster.run(5_000);
    assert.equal(await cluster.complete(other.send('EXISTS', 's')), 0);
    assert.match(frozen.log.join(), /dropped writes that waited too long/);
  });

  for (const hasOtherGivenUp of [false, true]) {
    it(`${hasOtherGivenUp ? 'refuses' : 'executes'} a waiting write if ${hasOtherGivenUp ? 'another' : 'no'} client has given up`, async () => {
      const cluster = await new ScriptedCluster({ redis: true }).grow(3);
      const { machine } = cluster.needLeader();
      const [waiting, other] = [connectRedis(machine), connectRedis(machine)];
      machine.life?.pause();
      const reply = waiting.send('SET', 's', 'ann');
      void other.send('SET', 'other', 'bob');
      await cluster.run(3_000);
      if (hasOtherGivenUp) other.end();
      machine.life?.resume();
      assert.match(inspect(await cluster.complete(reply)), hasOtherGivenUp ? /LOADING/ : /OK/);
      assert.equal(await cluster.complete(waiting.send('EXISTS', 's')), hasOtherGivenUp ? 0 : 1);
    });
  }
});
