// npm run prove -- kubernetes LAB [--only NAME,...] [--reuse-image] [--lanes N] [--sessions N]
import assert from 'node:assert/strict';
import { sleep } from '../../../test-kit/src/waiting.ts';
import { buildClone, buildPreviousRelease } from '../containers/images.ts';
import { exitIfRefused } from '../containers/lab.ts';
import type { Load } from '../containers/load.ts';
import { block } from '../containers/page.ts';
import { Report, readOptions } from '../containers/scenarios.ts';
import { Cluster, SPARE_TAGS } from './cluster.ts';
import { installations, NEED_PREVIOUS_RELEASE } from './installations.ts';
import { install } from './programs.ts';
import { routines } from './routine.ts';
import { assertFilesPrivate, assertSecured, secured } from './security.ts';
import { Workspace } from './workspace.ts';

/** Starting nodes is what costs the most CPU time. */
const STAGGER_MS = 20_000;
const CLUSTER_DNS = '10.96.0.10';
/** These take hosts away or use all CPU time, which would disturb the other lanes. */
const exclusive = ['power-loss', 'lost-host', 'evictions', 'lost-site'];
const [firstRoutine = '', ...laterRoutines] = Object.keys(routines);
/** One lane works through the routines. The others join it when they have run the rest. */
const known = [firstRoutine, ...Object.keys(installations), ...laterRoutines];
const { lab, names, mayReuseImage, counts } = await readOptions('kubernetes', known, { lanes: 1, sessions: 500_000 });
const needsPreviousRelease = names.some((name) => NEED_PREVIOUS_RELEASE.includes(name));
const report = new Report();
const removals: Promise<void>[] = [];
const queue = [...names];
let lanes = Math.min(counts.lanes, queue.length);
let releases = 0;

/** Only the last lane that still runs takes the exclusive scenarios. */
function take(isSuitable: (name: string) => boolean = () => true): string | undefined {
  const index = queue.findIndex((name) => isSuitable(name) && (lanes === 1 || !exclusive.includes(name)));
  return index < 0 ? undefined : queue.splice(index, 1)[0];
}

/** Installs a release, and runs routines on it until none is left or one breaks it. */
async function runRoutines(user: Workspace, first: string): Promise<void> {
  let started: Load | undefined;
  const installation = async () => {
    await user.run(await secured(user, block('Install')));
    await user.assertRolledOut(3, '0.12.0');
    started = await user.startMixedLoad();
    await assertSecured(user);
    await assertFilesPrivate(user);
    return started.check();
  };
  await report.run('install', installation, () => user.describe());
  if (started === undefined) return;
  await using load = started;
  for (let name: string | undefined = first; name !== undefined; name = take((each) => each in routines)) {
    const routine = routines[name];
    assert.ok(routine !== undefined);
    const scenario = () => routine(user, load);
    if (!(await report.run(name, scenario, () => user.describe()))) break;
  }
}

/** Scenarios mostly wait for probes and pauses, so with a core for each lane, several can run at a time, each in its own namespace. */
async function runLane(cluster: Cluster): Promise<void> {
  for (let name = take(); name !== undefined; name = take()) {
    const installation = installations[name];
    const user = await Workspace.create(cluster, installation === undefined ? `release-${++releases}` : name);
    if (installation === undefined) await runRoutines(user, name);
    else {
      const scenario = () => installation(user, counts.sessions);
      await report.run(name, scenario, () => user.describe());
    }
    removals.push(cluster.removeNamespace(user.namespace));
  }
  lanes -= 1;
}

await lab.enter('kubernetes', CLUSTER_DNS, async () => {
  await install();
  await buildClone(lab, mayReuseImage);
  if (needsPreviousRelease) await buildPreviousRelease(lab);
});
const cluster = await Cluster.open(lab).catch(exitIfRefused);
await cluster.push('0.12.0', SPARE_TAGS);
if (needsPreviousRelease) await cluster.push('0.11.0');
await Promise.all(Array.from({ length: lanes }, (_, lane) => sleep(lane * STAGGER_MS).then(() => runLane(cluster))));
await Promise.all(removals);
report.exit();
