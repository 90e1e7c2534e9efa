import assert from 'node:assert/strict';
import { Requester, rootPrincipal } from '@holdfast/frontend';
import type { Request } from '@holdfast/protocol';
import { encodeValue, storeCommand } from '@holdfast/protocol';
import { builtInVersions } from '@holdfast/sessions';
import { MemberCluster, type StartOptions } from './member-cluster.ts';

describe('a held upgrade', () => {
  const names = ['n1', 'n2', 'n3'];
  const next = builtInVersions.max;
  const previous = next - 1;
  let cluster: MemberCluster;

  const versions = () => [...new Set(cluster.running.map(({ meters }) => meters.facts.current.machineVersion))];
  const finding = () =>
    cluster
      .machine('n1')
      .member?.observation.overview()
      .verdict.findings.find(({ code }) => code === 'upgrade-held');

  async function restart(name: string, options: StartOptions = {}): Promise<void> {
    await cluster.kill(name);
    await cluster.start(name, `${name}:7400`, options);
    await cluster.serve(name);
    await cluster.clock.pass(3_000);
  }

  beforeEach(async () => {
    cluster = new MemberCluster();
    for (const name of names) {
      await cluster.start(name, `${name}:7400`, { versionMax: previous, join: name === 'n1' ? [] : ['n1:7400'] });
      await cluster.serve(name);
    }
  });
  afterEach(() => cluster.kill(...cluster.running.map(({ name }) => name)));

  it('is reported, can be rolled back, and switches when the last hold is released', async () => {
    for (const name of names) await restart(name, { holdUpgrade: true });
    assert.deepEqual(versions(), [previous]);
    await cluster.until(() => /by n1, n2 and n3/.test(finding()?.text ?? ''), 'the hold is reported');
    await restart('n2', { versionMax: previous });
    for (const name of names) await restart(name);
    assert.deepEqual(versions(), [next]);
    await restart('n1', { holdUpgrade: true });
    assert.deepEqual([versions(), finding()], [[next], undefined]);
  });

  it('holds when it was added late to one node, and that node is down', async () => {
    await restart('n3');
    await restart('n3', { holdUpgrade: true });
    await cluster.kill('n3');
    await restart('n1');
    await restart('n2');
    assert.deepEqual(versions(), [previous]);
  });
});

describe('the state machine version', () => {
  const names = ['n1', 'n2', 'n3'];
  let cluster: MemberCluster;

  const versions = () => cluster.running.map(({ meters }) => meters.facts.current.machineVersion);
  const logOf = (name: string) => cluster.machine(name).log.join('\n');

  async function outcomeOf(request: Request, name = 'n1'): Promise<string> {
    let outcome = '';
    new Requester(cluster.machine(name).requests, rootPrincipal('127.0.0.1:1')).execute(request).then(
      () => (outcome = 'ok'),
      (error: Error) => (outcome = error.message),
    );
    await cluster.until(() => outcome !== '', 'a reply');
    return outcome;
  }

  /** Stops a cluster at version 2, and starts two of its three members with this release. */
  async function upgradeTwo(options: StartOptions = {}): Promise<void> {
    cluster = new MemberCluster();
    for (const name of names) {
      await cluster.start(name, `${name}:7400`, { versionMax: 2, join: name === 'n1' ? [] : ['n1:7400'] });
      await cluster.serve(name);
    }
    assert.equal(await outcomeOf(storeCommand('a', encodeValue(1), {})), 'ok');
    await cluster.kill(...names);
    for (const name of ['n1', 'n2']) await cluster.start(name, `${name}:7400`, options);
    await cluster.serve('n1', 'n2');
    await cluster.clock.pass(7_000);
  }

  afterEach(() => cluster.kill(...cluster.running.map(({ name }) => name)));

  it('is the newest as soon as a new cluster serves, which logs no upgrade', async () => {
    cluster = await MemberCluster.start(3);
    assert.deepEqual(versions(), new Array(3).fill(builtInVersions.max));
    await cluster.clock.pass(3_000);
    for (const name of names) assert.doesNotMatch(logOf(name), /version|upgrade/);
  });

  for (const [holdUpgrade, expected] of [
    [false, builtInVersions.max],
    [true, 3],
  ] as const) {
    it(`names the member that it waits for after a full stop, and then switches to ${expected}`, async () => {
      await upgradeTwo({ holdUpgrade });
      assert.deepEqual(versions(), [2, 2]);
      assert.match(logOf('n2'), /the upgrade is waiting for n3:/);
      assert.match(await outcomeOf({ type: 'revoke-token', name: 'a' }), /waiting for n3/);
      const { findings } = cluster.machine('n1').member?.observation.overview().verdict ?? assert.fail();
      assert.match(findings.find(({ code }) => code === 'upgrade-waiting')?.text ?? '', /waiting for n3:/);
      await cluster.start('n3', 'n3:7400', { holdUpgrade });
      await cluster.serve('n3');
      assert.equal(cluster.machine('n3').meters.facts.current.machineVersion, expected);
      await cluster.clock.pass(2_000);
      for (const name of names) assert.match(logOf(name), new RegExp(`switched to state machine version ${expected}`));
    });
  }

  it('switches when the missing member is removed', async () => {
    await upgradeTwo();
    const leader = cluster.machine('n1').member?.status().leader ?? assert.fail();
    assert.equal(await outcomeOf({ type: 'remove-member', nodeId: 3 }, leader), 'ok');
    await cluster.clock.pass(2_000);
    assert.deepEqual(versions(), [builtInVersions.max, builtInVersions.max]);
  });
});
