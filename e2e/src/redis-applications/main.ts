// Applications of other languages keep their sessions in a cluster whose nodes are killed: main.ts [KILLS]
import { setTimeout as sleep } from 'node:timers/promises';
import { freePort } from '../../../bench/src/free-port.ts';
import { ClusterProcess } from '../cluster-process.ts';
import { applications, isThere } from './applications.ts';
import { Balancer } from './balancer.ts';
import { RunningApplication } from './running.ts';
import { Visitor } from './visitor.ts';

const LIFETIME_S = 20;
const VISITORS_EACH = 2;
/** How long all nodes serve between two kills, and how long one is away. */
const CALM_MS = 3_000;
const AWAY_MS = 2_000;

const [killsText = '9', ...more] = process.argv.slice(2);
const kills = Number(killsText);
// Without a kill nothing would be shown.
if (!Number.isSafeInteger(kills) || kills < 1 || more.length > 0) {
  console.error('usage: npm run prove -- redis-applications [KILLS]');
  process.exitCode = 2;
} else {
  const holds = await proveApplications();
  console.log(holds ? 'holds' : 'DOES NOT HOLD');
  process.exitCode = holds ? 0 : 1;
}

async function proveApplications(): Promise<boolean> {
  const there = applications.filter(isThere);
  for (const { name } of applications.filter((application) => !there.includes(application))) {
    console.log(`${name}: skipped, since this machine lacks it`);
  }
  const ports = [await freePort(), await freePort(), await freePort()];
  const [first, ...others] = ports.map((port) => ['--redis', `127.0.0.1:${port}`]);
  await using cluster = await ClusterProcess.start(1, first);
  for (const flags of others) await cluster.add(flags);
  using balancer = await Balancer.start(ports);
  const running: RunningApplication[] = [];
  try {
    for (const application of there) {
      running.push(await RunningApplication.start(application, balancer.port, LIFETIME_S));
    }
    return await surviveKills(cluster, running);
  } finally {
    await Promise.all(running.map((application) => application.stop()));
  }
}

async function surviveKills(cluster: ClusterProcess, running: readonly RunningApplication[]): Promise<boolean> {
  const parties = running.map(({ name, origin }) => ({
    name,
    visitors: Array.from({ length: VISITORS_EACH }, (_, at) => new Visitor(origin, `user-${at}`, LIFETIME_S * 1_000)),
  }));
  const visitors = parties.flatMap((party) => party.visitors);
  const end = new AbortController();
  const visits = Promise.all(visitors.map((visitor) => visitor.visit(end.signal)));
  await Promise.race([visits, killInTurn(cluster)]);
  end.abort();
  await visits;
  await Promise.all(visitors.map((visitor) => visitor.leave()));

  for (const { name, visitors } of parties) {
    const sum = (what: 'changes' | 'logouts' | 'failures') =>
      visitors.reduce((total, visitor) => total + visitor[what], 0);
    const faults = visitors.flatMap((visitor) => visitor.faults);
    const done = `${sum('changes')} changes, ${sum('logouts')} logouts, ${sum('failures')} requests failed`;
    console.log(`${name}: ${done}; ${faults.length === 0 ? 'nothing wrong' : `WRONG: ${faults.join('; ')}`}`);
  }
  const ended = running.filter(({ hasEnded }) => hasEnded);
  for (const { name, output } of ended) console.log(`${name} ENDED: ${output.slice(-4_096)}`);
  return ended.length === 0 && visitors.every(({ changes, faults }) => changes > 0 && faults.length === 0);
}

async function killInTurn({ nodes }: ClusterProcess): Promise<void> {
  for (let count = 0; count < kills; count += 1) {
    const node = nodes[count % nodes.length];
    await sleep(CALM_MS);
    await node?.kill();
    await sleep(AWAY_MS);
    await node?.start();
  }
  await sleep(CALM_MS);
}
