/** What operators do to a running release. Each scenario leaves three healthy nodes to the next. */
import assert from 'node:assert/strict';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import type { Load } from '../containers/load.ts';
import { block, replaced } from '../containers/page.ts';
import { isReady } from './api.ts';
import { SPARE_TAGS } from './cluster.ts';
import { assertFilesPrivate } from './security.ts';
import type { Workspace } from './workspace.ts';

/** Long enough for a rollout that did not wait to evict a second pod. */
const DOWN_MS = 15_000;
/** After this long without a response, the rollout regards every unready pod as down. */
const SILENCE_MS = 30_000;
const tags = [...SPARE_TAGS];

/** @returns a summary */
export type Routine = (user: Workspace, load: Load) => Promise<string>;

function upgrade(values: string, timeout = '15m'): string {
  return replaced(replaced(block('Upgrade'), 'image.tag="$TAG"', values), '15m', timeout);
}

async function update(user: Workspace, load: Load): Promise<string> {
  const TAG = tags.shift() ?? '';
  const before = await user.belongings('holdfast');
  await user.run(block('Upgrade'), { TAG });
  await user.assertRolledOut(3, TAG);
  assert.deepEqual(await user.belongings('holdfast'), before);
  return load.check();
}

function updateWithPodDown(name: string, outlastsGrace = false): Routine {
  return async (user, load) => {
    const { spec } = await user.statefulSet();
    const graceMs = Number(spec?.template.spec?.terminationGracePeriodSeconds) * 1_000;
    const { [name]: _, ...others } = await user.podIds();
    const hold = await user.holdDown(name);
    const updated = update(user, load);
    const outage = async () => {
      using _ = hold;
      const isWaiting = async () => {
        const { stdout } = await user.attempt('kubectl logs job/holdfast-rollout');
        return stdout.includes(`waiting: not ready: ${name}`);
      };
      await until(`the rollout says that it waits for ${name}`, isWaiting, 120_000, 2_000);
      assert.doesNotMatch(
        await user.run('kubectl exec job/holdfast-rollout -- cat /proc/1/cmdline'),
        /rollout/,
        'as process 1, it would lose an early signal',
      );
      await sleep(DOWN_MS + (outlastsGrace ? graceMs : 0));
      const { [name]: __, ...left } = await user.podIds();
      assert.deepEqual(left, others, 'a healthy pod was deleted while another was down');
    };
    return (await Promise.all([updated, outage()]))[0];
  };
}

async function badImage(user: Workspace, load: Load): Promise<string> {
  const before = await user.podIds();
  assert.notEqual((await user.attempt(upgrade('image.tag=missing', '10s'))).code, 0);
  await user.run(block('Roll back'));
  await user.assertRolledOut();
  assert.deepEqual(await user.podIds(), before, 'an image that cannot be pulled must not reach a node');

  // Here the Jobs run, but no node can start.
  const failed = await user.attempt(upgrade("'extraEnv[0].name=HOLDFAST_LOG_LEVEL,extraEnv[0].value=wrong'", '60s'));
  assert.notEqual(failed.code, 0);
  const pods = await user.pods();
  assert.equal(pods.filter(({ metadata }) => before[metadata.name] === metadata.uid).length, 2);
  assert.equal(pods.filter(isReady).length, 2);
  await user.run(block('Roll back'));
  await user.assertRolledOut();
  return load.check();
}

/**
 * Upgrades to values with which the first new pod cannot run, restarts an old pod meanwhile, and rolls back.
 * @param waiting what the rollout must say about the new pod
 */
export async function restartDuringStuckUpgrade(
  user: Workspace,
  load: Load,
  values: string,
  waiting: RegExp,
): Promise<string> {
  const before = await user.podIds();
  await using helm = user.start(upgrade(values));
  await user.untilRolloutSays(helm, waiting);
  await load.check();
  const oldPods = async () => Object.entries(await user.podIds()).filter(([name, uid]) => before[name] === uid);
  const old = await oldPods();
  assert.equal(old.length, 2);
  const name = old[0]?.[0] ?? '';
  {
    using _ = await user.holdDown(name);
    await sleep(SILENCE_MS + DOWN_MS);
    assert.deepEqual(await oldPods(), old, 'an old pod was given up for a revision that cannot run');
  }
  await load.check({ mayFail: true });
  await helm.stop('SIGINT');
  await user.run(block('Roll back'));
  await user.assertRolledOut();
  assert.deepEqual(await oldPods(), old);
  return `the quorum returned with ${name}; during the rollback: ${await load.check()}`;
}

/** Drains the hosts of all three pods at once. */
async function evictions(user: Workspace, load: Load): Promise<string> {
  const before = await user.pods();
  await Promise.all(before.map(({ spec }) => user.run(block('Drain a host'), { HOST: spec?.nodeName ?? '' })));
  const after = await user.untilReady();
  assert.ok(after.every((pod) => before.every(({ metadata }) => metadata.uid !== pod.metadata.uid)));
  await user.assertRolledOut();
  return load.check();
}

async function resize(user: Workspace, count: number): Promise<void> {
  await user.run(replaced(block('Scale'), 'replicas=5', `replicas=${count}`));
  await user.assertRolledOut(count);
}

async function scale(user: Workspace, load: Load): Promise<string> {
  const before = await user.belongings('holdfast');
  await resize(user, 5);
  await resize(user, 3);
  assert.deepEqual(await user.belongings('holdfast'), before, 'only the claims of the removed members are deleted');
  return load.check();
}

/** The second time, the new pods have the names of removed members. */
async function scaleTwice(user: Workspace, load: Load): Promise<string> {
  await scale(user, load);
  await resize(user, 5);

  // Lowering the count alone leaves three of five voters, none of which may then be evicted.
  await user.run('kubectl scale statefulset holdfast --replicas=3');
  await user.untilReady(3);
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: 'holdfast-0' } };
  const path = `/api/v1/namespaces/${user.namespace}/pods/holdfast-0/eviction`;
  await assert.rejects(user.api.send('POST', path, eviction), /disruption budget/);
  await resize(user, 3);
  return load.check();
}

async function lostVolume(user: Workspace, load: Load): Promise<string> {
  const before = await user.belongings();
  {
    using _ = await user.holdDown('holdfast-2');
    await user.run(block('Lose a host'));
  }
  await user.untilReplaced();
  assert.notEqual((await user.belongings())[2], before[2]);
  await user.run('kubectl exec holdfast-2 -- holdfast check');
  await user.assertRolledOut();
  return load.check();
}

/** Cuts the power of the leader's host. @param isFinal the pod and its volume are replaced on another host */
function powerLoss(isFinal: boolean): Routine {
  return async (user, load) => {
    const { metadata, spec } = await user.leader();
    {
      await using _ = await user.cluster.lab.powerOff(spec?.nodeName ?? '');
      await user.run(`kubectl wait --for=condition=ready=false pod/${metadata.name} --timeout=3m`);
      await load.progress();
      if (isFinal) {
        await user.run(replaced(block('Lose a host'), 'holdfast-2', metadata.name));
        await user.untilReplaced();
      }
    }
    await user.run(`kubectl wait --for=condition=ready node/${spec?.nodeName} --timeout=3m`);
    await user.untilReady();
    await user.run(`kubectl exec ${metadata.name} -- holdfast check`);
    await user.assertRolledOut();
    return load.check();
  };
}

/** The new user owns none of the files, and has only the access that the kubelet gives its group. */
async function newUser(user: Workspace, load: Load): Promise<string> {
  const values = ['runAsUser=2000', 'runAsGroup=2000', 'fsGroup=2000', 'fsGroupChangePolicy=Always'];
  await user.run(upgrade(values.map((value) => `podSecurityContext.${value}`).join()));
  await user.assertRolledOut();
  assert.equal(await user.run('kubectl exec holdfast-0 -- id -u'), '2000\n');
  await assertFilesPrivate(user);
  return load.check();
}

async function allPods(user: Workspace, load: Load): Promise<string> {
  await user.run('kubectl delete pods --selector app.kubernetes.io/name=holdfast');
  await user.untilReady();
  await user.assertRolledOut();
  await user.assertSidecarNeverRestarted();
  return load.check({ mayFail: true });
}

async function growVolume(user: Workspace, load: Load): Promise<string> {
  const before = await user.podIds();
  await user.run(block('Grow a volume'));
  await user.assertRolledOut();
  assert.deepEqual(await user.podIds(), before, 'no pod restarts');
  assert.equal(await user.run('kubectl get pvc -o jsonpath={..spec.resources.requests.storage}'), '20Gi 20Gi 20Gi');
  return load.check();
}

export const routines: Readonly<Record<string, Routine>> = {
  'pod-0-down': updateWithPodDown('holdfast-0', true),
  'bad-image': badImage,
  pending: (user, load) =>
    restartDuringStuckUpgrade(user, load, 'resources.requests.cpu=64', /Pending: .*Insufficient cpu/),
  'lost-volume': lostVolume,
  'all-pods': allPods,
  evictions,
  'grow-volume': growVolume,
  scale,
  'scale-twice': scaleTwice,
  'pod-1-down': updateWithPodDown('holdfast-1'),
  'pod-2-down': updateWithPodDown('holdfast-2'),
  update,
  'new-user': newUser,
  'power-loss': powerLoss(false),
  'lost-host': powerLoss(true),
};
