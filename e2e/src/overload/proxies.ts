/** Compares logouts beside the same load, on direct connections and through fifty proxies. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { sleep } from '../../../test-kit/src/waiting.ts';
import { isSmoke } from '../stress-tests/criteria.ts';
import { print } from '../stress-tests/output.ts';
import { closedLoop, openLoop, type Tally } from './load.ts';
import { encodeCommand, logoutTarget, redisTarget } from './targets.ts';

const proxies = isSmoke ? 5 : 50;
/** Logouts go through these too, and through the others. */
const noisyProxies = 0.8 * proxies;
const logoutsPerSecond = 10;
/** The applications begin during this share of the time. Nodes that share a core cannot read from all of them at once. */
const RAMP_SHARE = 0.3;

/** The commands that one application repeats, each on a connection of its own. */
export type Noise = (application: number) => readonly string[];

/** Together, the applications have ten times as many bytes in flight as a node admits. */
export function largeValues(application: number): string[] {
  return [0, 1].map((at) => encodeCommand('SET', `large:${application}:${at}`, 'v'.repeat(524_288)));
}

/** Returns the logouts, or undefined if any command has failed. */
async function logoutsBeside(noise: Noise, ports: readonly number[], seconds: number): Promise<Tally | undefined> {
  const opening = Array.from({ length: noisyProxies }, (_, at) =>
    noise(at).map((command) => redisTarget([ports[at % ports.length] ?? 0], 1, () => command)),
  );
  const targets = await Promise.all(opening.flat());
  const load = Promise.all(
    targets.map(async (target, at) => {
      const delaySeconds = (RAMP_SHARE * seconds * at) / targets.length;
      await sleep(1_000 * delaySeconds);
      return closedLoop(target, 1, seconds - delaySeconds);
    }),
  );
  const logouts = await (await openLoop(logoutTarget(ports), logoutsPerSecond, seconds)).settled(10_000);
  const tallies = await load;
  await Promise.all(targets.map((target) => target[Symbol.asyncDispose]()));
  const counts = tallies.map(({ ok }) => ok);
  const failed = tallies.reduce((sum, { sent, ok }) => sum + sent - ok, 0);
  const total = counts.reduce((sum, count) => sum + count, 0);
  print(
    `    load: ${total} commands, ${Math.min(...counts)} to ${Math.max(...counts)} per connection; ${failed} failed`,
  );
  print(`    logouts: ${logouts}`);
  return failed === 0 && logouts.ok === logouts.sent ? logouts : undefined;
}

/** They share one new process. */
export async function startProxies(
  count: number,
  nodes: readonly string[],
): Promise<AsyncDisposable & { ports: number[] }> {
  const child = fork(new URL('proxies-main.ts', import.meta.url), [String(count), ...nodes]);
  const ended = once(child, 'exit').then(() => Promise.reject(new Error('the proxies did not start')));
  const [ports] = await Promise.race([once(child, 'message'), ended]);
  return { ports, [Symbol.asyncDispose]: async () => void child.kill() };
}

/** @param leaderPort proxies send their writes to the leader, so the direct connections go there too */
export async function compareRoutes(
  noise: Noise,
  nodes: readonly string[],
  leaderPort: number,
  seconds: number,
): Promise<boolean> {
  await using started = await startProxies(proxies, nodes);
  const { ports } = started;
  // A proxy connects to the leader with its first write.
  await (await openLoop(logoutTarget(ports), 50, proxies / 25)).settled(10_000);
  print('  directly');
  const direct = await logoutsBeside(noise, [leaderPort], seconds);
  print(`  through ${proxies} proxies`);
  const proxied = await logoutsBeside(noise, ports, seconds);
  if (direct === undefined || proxied === undefined) return false;
  // The p99 of so few logouts is one checkpoint or collection, so it gets a wider margin.
  return (
    proxied.percentileMs(0.5) <= 1.5 * direct.percentileMs(0.5) + 50 &&
    proxied.percentileMs(0.99) <= Math.max(1_000, 2 * direct.percentileMs(0.99))
  );
}
