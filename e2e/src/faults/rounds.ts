/** Injects faults into three nodes under load, one node at a time, and checks every response. */
import assert from 'node:assert/strict';
import { Random } from '../../../test-kit/src/random.ts';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { CheckedLoad } from '../checked-load.ts';
import { ClusterProcess, type NodeProcess } from '../cluster-process.ts';
import { NodeDisks } from '../mounts.ts';
import { Pace } from '../pace.ts';
import { isSmoke } from '../stress-tests/criteria.ts';
import { print, seconds } from '../stress-tests/output.ts';
import type { Fault, FaultSetting } from './fault.ts';
import { allVote, holdTheSame, toldBy } from './members.ts';

const NODES = 3;
const SESSIONS = 2_000;
/** A node that refuses to start is started again so often, as an operator would. */
const STARTS_MAX = 3;

/**
 * In each round, hurts the next node and lets the cluster heal. Then every session is read at every node.
 * @throws {Error} at a wrong reply, or when the node does not come back, or the cluster does not heal
 */
export async function runFaults(
  { flags, mount }: FaultSetting,
  seed: number,
  ...plan: readonly (readonly [fault: Fault, rounds: number])[]
): Promise<void> {
  const random = new Random(seed);
  await using disks = await NodeDisks.create(mount);
  await using cluster = await ClusterProcess.start(NODES, flags, disks.directory);
  await using load = new CheckedLoad(cluster.addresses, SESSIONS, random.next, isSmoke ? new Pace() : undefined);
  await load.start();
  const [{ nodes }, { mounts }] = [cluster, disks];
  const steps = plan.flatMap(([fault, rounds]) => Array.from({ length: rounds }, (_, round) => ({ fault, round })));
  for (const [step, { fault, round }] of steps.entries()) {
    const [victim, witness] = [nodes[step % NODES] ?? assert.fail(), nodes[(step + 1) % NODES] ?? assert.fail()];
    const refusals: string[] = [];
    const startAgain = () => startOf(victim, refusals);
    const title = `${fault.name} ${round + 1}, ${victim.name}`;
    try {
      await load.acknowledge(50);
      const how = await fault.strike({ round, victim, witness, nodes, mounts, load, random, startAgain });
      const beganMs = performance.now();
      const isHealed = new AbortController();
      const healed = heal(witness, load).finally(() => isHealed.abort());
      await Promise.all([healed, keepRunning(victim, refusals, isHealed.signal)]);
      print(`${title}: ${how}; healed in ${seconds(performance.now() - beganMs)}`);
    } catch (error) {
      throw new Error(`${title}: ${error}\n${await toldBy(witness)}`, { cause: error });
    }
    for (const line of [...refusals, warningOf(victim.stderr)]) if (line !== '') print(`  said: ${line}`);
    assert.deepEqual(load.wrong, []);
  }
  const { acknowledged, inDoubt, refused, reads } = load.counts;
  print(
    `${acknowledged} writes acknowledged, ${inDoubt} in doubt, ${refused} refused; none of ${reads} reads was wrong`,
  );
  assert.ok(acknowledged > 0 && reads > 0);
}

async function heal(witness: NodeProcess, load: CheckedLoad): Promise<void> {
  await until('all vote', () => allVote(witness, NODES));
  await load.readAll();
  await until('all hold the same', () => holdTheSame(witness, NODES));
}

/** What a node ends with: its own word, or LevelDB's on keys that it finds out of their order. */
const lastWord = /^error: .*$|^.* Assertion .* failed\.$/m;

/** A node may find what was done to it later, and end: it must say why, and is started again. */
async function keepRunning(victim: NodeProcess, refusals: string[], signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    if (victim.hasEnded) {
      const said = lastWord.exec(victim.stderr)?.[0];
      if (said === undefined) throw new Error(`it ended without a word: ${victim.stderr}`);
      refusals.push(said);
      await startOf(victim, refusals);
    }
    await sleep(200);
  }
}

/** @throws {Error} when it refuses too often, or does not say why */
async function startOf(victim: NodeProcess, refusals: string[]): Promise<void> {
  for (let start = 1; ; start += 1) {
    try {
      await victim.start();
      return;
    } catch (error) {
      const said = /^error: .*$/m.exec(victim.stderr)?.[0];
      if (said === undefined || start === STARTS_MAX) throw error;
      refusals.push(said);
    }
  }
}

/** The first warning or error that it wrote since it was started, without its time. */
function warningOf(stderr: string): string {
  const line = stderr.split('\n').find((text) => / (warn|error) /.test(text)) ?? '';
  return line.replace(/^\S+ +/, '').slice(0, 140);
}
