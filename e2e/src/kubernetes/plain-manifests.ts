/** A cluster from deploy/kubernetes, and what each of its pods does on its own. */
import assert from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { until } from '../../../test-kit/src/waiting.ts';
import { block } from '../containers/page.ts';
import { pathOf } from './api.ts';
import type { Workspace } from './workspace.ts';

/** All nodes are killed, one loses its volume, and one is back first. */
async function killAll(user: Workspace): Promise<void> {
  await user.holdfast('store kept 1');
  const host = (await user.pods())[0]?.status?.podIP;
  const passes = async (path: string) => (await fetch(`http://${host}:8400${path}`)).ok;
  const [first, ...others] = await Promise.all([0, 1, 2].map((ordinal) => user.holdDown(`holdfast-${ordinal}`)));
  first?.[Symbol.dispose]();
  await until('it is alive', () => passes('/livez').catch(() => false), 120_000, 500);
  assert.equal(await passes('/readyz?probe=read&voter'), false, 'there is no majority');
  await user.run(block('Lose a host'));
  for (const hold of others) hold[Symbol.dispose]();
  await user.untilReplaced();
  assert.equal(await user.run('kubectl exec holdfast-2 -- holdfast get kept'), '1\n');
}

/** Runs the hook and sends the signal separately, because a deleted pod takes its exit code with it. */
async function stopLeader(user: Workspace): Promise<void> {
  const { metadata, spec, status } = await user.leader();
  const [shell, option, HOOK = ''] = spec?.containers[0]?.lifecycle?.preStop?.exec?.command ?? [];
  await user.run(`kubectl exec ${metadata.name} -- ${shell} ${option} "$HOOK"`, { HOOK });
  assert.notEqual((await user.leader()).metadata.name, metadata.name, 'it has handed over');
  await user.run(`kubectl exec ${metadata.name} -- sh -c 'kill 1'`);
  const ended = async () => {
    const last = (await user.api.get<Pod>(pathOf('pods', metadata))).status?.containerStatuses?.[0]?.lastState
      ?.terminated;
    return last?.containerID === status?.containerStatuses?.[0]?.containerID && last;
  };
  assert.equal((await until('the node has stopped', ended, 120_000, 500)).exitCode, 0);
  await user.untilReady();
}

export async function plainManifests(user: Workspace): Promise<string> {
  await user.run(block('Without Helm'));
  await user.run(block('Without Helm', 1));
  await user.assertRolledOut(3, '0.12.0');
  const before = await user.podIds();
  await user.run(block('Without Helm', 1));
  assert.deepEqual(await user.podIds(), before);
  assert.doesNotMatch(await user.run('kubectl logs holdfast-0'), /readable by other users/);
  // Restores need scratch space.
  await user.run('kubectl exec holdfast-0 -- mktemp');
  await killAll(user);
  await stopLeader(user);
  return 'a second run restarts no pod; the cluster returns from the loss of all processes and a volume';
}
