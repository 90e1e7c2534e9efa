import { Random } from '../../../test-kit/src/random.ts';
import { sleep } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess } from '../cluster-process.ts';
import { Servers } from './servers.ts';
import { Users } from './users.ts';

/** Positions in `Servers.byRole`. */
const targets = { 'the leader': [0], 'a follower': [1], 'the other follower': [2], 'a majority': [0, 1] };

export type Pause = readonly [target: keyof typeof targets, durationMs: number];

/** Every build gets the same ones. Most are short. */
export function randomPauses(count: number, msMin: number, msMax: number): Pause[] {
  const random = new Random(2).next;
  return Array.from({ length: count }, (_, round) => [
    round % 3 === 0 ? 'the leader' : round % 3 === 1 ? 'a follower' : 'the other follower',
    Math.round(msMin + (msMax - msMin) * random() ** 2),
  ]);
}

export async function runPauses(
  servers: Servers,
  users: Users,
  pauses: readonly Pause[],
  settleMs: number,
): Promise<void> {
  for (const [target, durationMs] of pauses) {
    const nodes = (await servers.byRole()).filter((_, at) => targets[target].includes(at));
    for (const node of nodes) node.freeze();
    await sleep(durationMs);
    for (const node of nodes) node.thaw();
    await users.check(`paused ${target} (${nodes.map(({ name }) => name)}) for ${durationMs} ms`, settleMs);
  }
}

export async function proveLateWrites(freezes: number): Promise<void> {
  await using servers = new Servers(await ClusterProcess.start(0));
  await servers.addNodes();
  await using users = new Users(servers, { routes: ['redis', 'http', 'native'], timeoutsMs: [2_500], users: 6 });
  await users.warmUp();
  await runPauses(servers, users, [['a follower', 4_000], ...randomPauses(freezes - 1, 3_000, 30_000)], 4_000);
  users.assertNoLogoutUndone();
}
