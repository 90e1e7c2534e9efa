import assert from 'node:assert/strict';
import type { Request } from '@holdfast/protocol';
import { encodeValue, storeCommand } from '@holdfast/protocol';
import { builtInVersions, SERVED_VERSION } from '@holdfast/sessions';
import { ScriptedCluster, type ScriptedNode } from '../../../test-kit/src/scripted-cluster.ts';

const numbers = [1, 2, 3];
const [previous, next] = [builtInVersions.max - 1, builtInVersions.max];
let cluster: ScriptedCluster;

const versions = () => cluster.live.map(({ internals }) => internals.environment.meters.info.current.machineVersion);
const finding = (wanted: string) =>
  cluster
    .node(1)
    .internals.observation.overview()
    .verdict.findings.find(({ code }) => code === wanted);

/** Stops a node, and sets the program and the options of its next start. */
function install(number: number, { version = next, holdUpgrade = false } = {}): ScriptedNode {
  const node = cluster.node(number);
  node.machine.kill();
  node.machine.version = version;
  node.machine.config = { holdUpgrade };
  return node;
}

describe('a held upgrade', () => {
  async function restart(...options: Parameters<typeof install>): Promise<void> {
    await cluster.join(install(...options));
    await cluster.run(3_000);
  }

  beforeEach(async () => {
    cluster = await new ScriptedCluster({ firstVersion: previous }).grow(3);
  });

  it('is reported, can be rolled back, and switches when the last hold is released', async () => {
    for (const number of numbers) await restart(number, { holdUpgrade: true });
    assert.deepEqual(versions(), [previous, previous, previous]);
    await cluster.until(() => /by m1, m2 and m3/.test(finding('upgrade-held')?.text ?? ''), 'the hold is reported');
    await restart(2, { version: previous });
    for (const number of numbers) await restart(number);
    assert.deepEqual(versions(), [next, next, next]);
    await restart(1, { holdUpgrade: true });
    assert.deepEqual([versions(), finding('upgrade-held')], [[next, next, next], undefined]);
  });

  it('holds when it was added late to one node, and that node is down', async () => {
    await restart(3);
    await restart(3, { holdUpgrade: true });
    cluster.node(3).machine.kill();
    await restart(1);
    await restart(2);
    assert.deepEqual(versions(), [previous, previous]);
  });
});

describe('the state machine version', () => {
  function outcomeOf(request: Request, { machine } = cluster.node(1)): Promise<string> {
    return cluster.complete(cluster.requester(machine).execute(request)).then(
      () => 'ok',
      ({ message }) => message,
    );
  }

  /** Stops a cluster at version 2, and starts two of its three members with this release. */
  async function upgradeTwo(options = {}): Promise<void> {
    cluster = await new ScriptedCluster({ firstVersion: 2 }).grow(3);
    assert.equal(await outcomeOf(storeCommand('a', encodeValue(1), {})), 'ok');
    const two = numbers.map((number) => install(number, options)).slice(0, 2);
    await cluster.boot(...two);
    await cluster.run(10_000);
  }

  it('is the newest as soon as a new cluster serves, which logs no upgrade', async () => {
    cluster = await new ScriptedCluster().grow(3);
    assert.deepEqual(versions(), new Array(3).fill(builtInVersions.max));
    await cluster.run(3_000);
    for (const { log } of cluster.live) assert.doesNotMatch(log.join(), /version|upgrade/);
  });

  for (const [holdUpgrade, expected] of [
    [false, builtInVersions.max],
    [true, SERVED_VERSION],
  ] as const) {
    it(`serves no client after a full stop, names the member that it waits for, and then switches to ${expected}`, async () => {
      await upgradeTwo({ holdUpgrade });
      assert.deepEqual(versions(), [2, 2]);
      const wait = /the upgrade is waiting for m3:/;
      for (const node of cluster.live) {
        const { readiness } = node.internals.observation;
        assert.deepEqual([node.machine.serving, readiness.health], [undefined, 'not_ready']);
        assert.equal(node.log.filter((line) => wait.test(line)).length, 1);
        for (const probe of ['read', 'write'] as const) assert.match((await readiness.problem(probe)) ?? '', wait);
        assert.match(await outcomeOf(storeCommand('b', encodeValue(1), {}), node), wait);
        assert.match(await outcomeOf({ type: 'get', id: 'a', stale: true }, node), wait);
      }
      assert.equal(cluster.world.counts.forwardedFrames, 0);
      const { level, text } = finding('upgrade-waiting') ?? assert.fail();
      assert.match(`${level} ${text}`, /^bad The upgrade is waiting for m3: no client is served by m1 and m2/);
      assert.equal(finding('upgrade-held'), undefined);
      await cluster.join(cluster.node(3));
      await cluster.converge();
      assert.equal(await outcomeOf({ type: 'get', id: 'a', stale: false }), 'ok');
      assert.equal(versions()[2], expected);
      await cluster.run(2_000);
      for (const { log } of cluster.live)
        assert.match(log.join(), new RegExp(`switched to state machine version ${expected}`));
    });
  }

  it('switches when the missing member is removed', async () => {
    await upgradeTwo();
    assert.equal(await outcomeOf({ type: 'remove-member', nodeId: 3 }, cluster.needLeader()), 'ok');
    await cluster.converge();
    assert.deepEqual(versions(), [next, next]);
  });

  it('switches when the missing member rejoins without its data', async () => {
    await upgradeTwo();
    cluster.node(3).machine.clear({ keepsKey: true });
    await cluster.join(cluster.node(3));
    await cluster.converge();
    assert.deepEqual(versions(), [next, next, next]);
  });
});
