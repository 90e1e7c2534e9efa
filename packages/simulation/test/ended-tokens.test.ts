import assert from 'node:assert/strict';
import { formatToken, incrementCommand, TOKEN_SECRET_BYTES, verifierOf } from '@holdfast/protocol';
import { ScriptedCluster, type ScriptedNode } from '../../../test-kit/src/scripted-cluster.ts';
import { ClientProcess } from '../src/workload/native-client.ts';

const TIMEOUT_MS = 600_000;
const token = formatToken('web', new Uint8Array(TOKEN_SECRET_BYTES));

describe('a native write with an access token', () => {
  let cluster: ScriptedCluster;
  let leader: ScriptedNode;
  let follower: ScriptedNode;
  let client: ClientProcess;

  const root = () => cluster.requester(leader.machine);
  const revoke = () => cluster.complete(root().execute({ type: 'revoke-token', name: 'web' }));
  const isApplied = async (): Promise<boolean> => (await cluster.complete(root().get('s'))) !== undefined;
  const write = (timeoutMs = TIMEOUT_MS) => client.call(incrementCommand('s', 'count', { create: true }), timeoutMs);

  async function start(validMs: number | null = null): Promise<void> {
    cluster = await new ScriptedCluster().grow(3);
    leader = cluster.needLeader();
    follower = cluster.followers[0] ?? assert.fail();
    const rights = { role: 'app', prefix: null, db: null, validMs, ...verifierOf(Buffer.from(token)) } as const;
    await cluster.complete(root().execute({ type: 'create-token', name: 'web', ...rights }));
    client = new ClientProcess(cluster.world, [follower.machine], token);
    assert.ok((await cluster.complete(client.call(incrementCommand('first', 'count', { create: true })))).ok);
  }

  function holdProposals(): void {
    cluster.holds = (from, _, { type }) => from === follower.nodeId && type === 'MsgProp';
  }

  async function releaseAfter(waitMs: number): Promise<void> {
    await cluster.run(waitMs);
    cluster.release();
    await cluster.run(3_000);
  }

  for (const end of ['is revoked', 'expires', 'is revoked after its client has gone']) {
    it(`is not applied long after the token ${end}`, async () => {
      await start(end === 'expires' ? 1_000 : null);
      holdProposals();
      void write();
      await cluster.run(500);
      if (end.endsWith('gone')) client.close();
      await cluster.run(500);
      if (end !== 'expires') await revoke();
      await releaseAfter(5_100);
      assert.equal(await isApplied(), false);
    });
  }

  for (const hasGone of [false, true]) {
    it(`is not applied after a long partition that hid the revocation, if its client ${hasGone ? 'has gone' : 'waits'}`, async () => {
      await start();
      cluster.isolate(follower);
      void write();
      await cluster.run(500);
      if (hasGone) client.close();
      await revoke();
      await cluster.run(15_000);
      cluster.heal();
      await cluster.converge();
      await cluster.run(3_000);
      assert.equal(await isApplied(), false);
    });
  }

  it('is not applied if it waits for its turn when the token is revoked', async () => {
    await start();
    await cluster.complete(root().store('s', { text: 'v'.repeat(2 * 1_048_576) }));
    await cluster.converge();
    let finish = (): void => {};
    const { fairQueue } = follower.machine.node?.requests ?? assert.fail();
    fairQueue.addWithTimeout(4 * 1_048_576, TIMEOUT_MS, (end) => (finish = end), assert.ifError);
    const revision = () => leader.replica.machine.get('s')?.revision;
    const before = revision();
    void write();
    await cluster.run(500);
    await revoke();
    await cluster.run(1_000);
    follower.machine.incarnation?.enter(finish);
    await cluster.run(3_000);
    assert.equal(revision(), before);
  });

  it('completes after its first proposals have expired, while the token is valid', async () => {
    await start();
    holdProposals();
    const outcome = write();
    await releaseAfter(12_000);
    assert.ok((await cluster.complete(outcome)).ok);
  });

  it('gets longer proposals as it waits, so that one outlasts a slow link', async () => {
    await start();
    holdProposals();
    void write();
    await cluster.run(10_000);
    follower.machine.crash();
    await releaseAfter(7_000);
    assert.equal(await isApplied(), true);
  });

  it('expires with its timeout, however short that is', async () => {
    await start();
    holdProposals();
    assert.equal((await cluster.complete(write(300))).ok, false);
    await releaseAfter(50);
    assert.equal(await isApplied(), false);
  });
});
