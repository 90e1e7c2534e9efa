import assert from 'node:assert/strict';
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
