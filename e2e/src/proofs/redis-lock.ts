import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ClusterProcess } from '../cluster-process.ts';
import { addNode } from '../large-data/samples.ts';
import { Program, runProgram } from '../program.ts';
import { sleep } from '../waiting.ts';
import { print } from './telling.ts';

const script = fileURLToPath(new URL('../collections/programs/contended_lock.py', import.meta.url));
const threadsPerFollower = 4;
const incrementsPerPhase = 100;
const finishWithinMs = 60_000;

interface Totals {
  readonly increments: readonly number[];
  readonly errors: readonly string[];
}

/** Threads on both followers contend for one python-redis-lock, while the leader is killed or frozen. */
export async function proveRedisLock(rounds: number): Promise<boolean> {
  if ((await runProgram(['python3', '-c', 'import redis, redis_lock'])).code !== 0) {
    throw new Error('install python-redis-lock for the python3 in PATH');
  }
  await using cluster = await ClusterProcess.start(0);
  const nodes = [await addNode(cluster), await addNode(cluster), await addNode(cluster)];
  const file = join(cluster.directory, 'counter');
  const counter = async (): Promise<number> => Number(await readFile(file, 'utf8'));
  let holds = true;
  for (let round = 0; round < rounds; round += 1) {
    await writeFile(file, '0');
    const leader = await cluster.leader();
    if (leader === undefined) throw new Error('the cluster has no leader');
    const [first, second] = nodes.filter((node) => node !== leader).map(({ redisPort }) => String(redisPort));
    await using a = new Program(['python3', script, first ?? '', file, String(threadsPerFollower)]);
    await using b = new Program(['python3', script, second ?? '', file, String(threadsPerFollower)]);
    await a.until(async () => (await counter()) >= incrementsPerPhase, finishWithinMs);
    const isFrozen = round % 2 === 1;
    if (isFrozen) leader.freeze();
    else await leader.kill();
    await sleep(100);
    const before = await counter();
    await a.until(async () => (await counter()) >= before + incrementsPerPhase, finishWithinMs);
    const totals = await Promise.all([finish(a), finish(b)]);
    const increments = totals.flatMap((each) => each.increments);
    const errors = totals.flatMap((each) => each.errors);
    const [expected, actual] = [increments.reduce((sum, each) => sum + each), await counter()];
    print(
      `leader ${isFrozen ? 'frozen' : 'killed'}: counter ${actual} of ${expected}, by thread ${increments.join(' ')}`,
    );
    for (const error of errors) print(`  ${error}`);
    holds &&= actual === expected && errors.length === 0;
    await leader.kill();
    await leader.start();
  }
  return holds;
}

/** @throws {Error} if a thread stays blocked */
async function finish(program: Program): Promise<Totals> {
  program.child.stdin.end();
  const timer = setTimeout(() => void program.kill(), finishWithinMs);
  await program.succeeded().finally(() => clearTimeout(timer));
  return JSON.parse(program.stdout) as Totals;
}
