// Runs test files in several lanes. Each lane has one worker process at a time, which takes the next file of a queue.
import { execFileSync, fork } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, truncateSync } from 'node:fs';
import { availableParallelism, getPriority, setPriority, tmpdir } from 'node:os';
import { join } from 'node:path';
import mocharc from '../.mocharc.cjs';

/** Their timeouts are a few hundred milliseconds, so they run before the files that start nodes. */
const network = /^packages\/(client|transport)\//;
/** They use virtual time or none, so a delay does not disturb them. */
const computing =
  /^packages\/(api-json|base|linearizability|monitoring|protocol|raft|replica|sessions|simulation|storage|tables)\//;
/** They start many processes, which would starve a worker whose nodes all share its one thread. */
const spawning = /^(e2e|bench|packages\/cli)\/(?!test\/access\/)/;
/** They run again with a proxy in front of each node. */
const throughProxy = /^e2e\/test\/access\/(quotas|roles)\.test\.ts$/;

/** As `nice` counts: such a process gets a third of what another one gets, where both want all. */
export const BACKGROUND_NICENESS = 5;
const COMPUTING_NICENESS = 2;
/** More lanes would divide the ports too finely, and wait for the same few long files. */
const CORES_MAX = 6;
/** Mocha cannot end a test that blocks its thread. A test may also raise its timeout once it runs. */
const hungAfterMs = (timeoutMs) => 4 * timeoutMs + 5_000;
const CRASH_CHARACTERS = 1_000;

/**
 * @typedef {{ name: string, seconds: number, passes: number, failed: string[], skipped: string[] }} Result
 * @param {string[]} files relative to the root, in the order in which they should start
 * @param {string[]} options mocha's
 * @param {boolean} isShortTier
 * @returns {Promise<Result[]>}
 */
export async function runFiles(root, files, options, isShortTier) {
  const queueOf = (isMember, settings) => ({ files: files.filter(isMember), ...settings });
  const first = queueOf((file) => network.test(file));
  const pure = queueOf((file) => computing.test(file), { niceness: COMPUTING_NICENESS });
  const processes = queueOf((file) => spawning.test(file), { niceness: BACKGROUND_NICENESS });
  const inProcess = queueOf((file) => ![network, computing, spawning].some((kind) => kind.test(file)));
  const proxied = queueOf((file) => throughProxy.test(file), { route: 'proxy' });
  // Tests of nodes wait about half of the time, so each core has two lanes for them. A lane empties its queues in this order.
  const nodeLanes = [
    [first, processes, inProcess],
    [first, proxied, inProcess, processes],
  ];
  // A long test keeps several processes busy. Beside a third lane, they get so little time that their requests time out.
  const lanesOfCore = isShortTier ? [[pure], ...nodeLanes] : nodeLanes.map((queues) => [...queues, pure]);
  const lanes = Array(Math.min(availableParallelism(), CORES_MAX)).fill(lanesOfCore).flat();
  const scratch = mkdtempSync(join(tmpdir(), 'holdfast-test-'));
  process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));

  const results = [];
  async function runLane(queues, lane) {
    // The output of a single file appears as it runs. That of several would be interleaved.
    const log = files.length === 1 ? undefined : join(scratch, `${lane}`);
    for (const { files: queue, niceness = 0, route } of queues) {
      const env = {
        ...process.env,
        // See `test-kit/src/free-port.ts`.
        HOLDFAST_TEST_PORT_RANGE: `${lane}/${lanes.length}`,
        ...(route && { HOLDFAST_TEST_ROUTE: route }),
        // Node.js 22 and later then compile each module once, instead of at every start of the command.
        NODE_COMPILE_CACHE: join(root, 'node_modules/.cache/node'),
      };
      let worker;
      while (queue.length > 0) {
        if (!worker?.isAlive) worker = new Worker(options, { cwd: root, env }, niceness, log);
        const file = queue.shift();
        results.push({ name: route ? `${file} through the ${route}` : file, ...(await worker.run(file)) });
      }
      await worker?.end();
    }
  }
  await Promise.all(lanes.map(runLane));
  return results;
}

export function lowerPriority(pid, niceness) {
  setPriority(pid, Math.min(19, getPriority() + niceness));
}

/** A process of `test-worker.mjs`. */
class Worker {
  isAlive = true;
  #child;
  #exited;
  #log;

  /** @param {string | undefined} log a file for its output. Unlike a pipe, it is complete when a result arrives. */
  constructor(options, settings, niceness, log) {
    const output = log === undefined ? 'inherit' : openSync(log, 'a');
    this.#child = fork(new URL('test-worker.mjs', import.meta.url), options, {
      ...settings,
      execArgv: mocharc['node-option'].map((option) => `--${option}`),
      stdio: ['ignore', output, output, 'ipc'],
    });
    if (log !== undefined) closeSync(output);
    lowerPriority(this.#child.pid, niceness);
    this.#log = log;
    this.#exited = once(this.#child, 'exit').then(([code, signal]) => {
      this.isAlive = false;
      return signal ?? `exit code ${code}`;
    });
  }

  async run(file) {
    const startS = process.uptime();
    let [lastStep, isHung, watchdog] = ['starting', false, undefined];
    const finished = new Promise((resolve) => {
      this.#child.removeAllListeners('message').on('message', ({ step, timeoutMs, result }) => {
        clearTimeout(watchdog);
        if (result !== undefined) return resolve(result);
        lastStep = step;
        if (timeoutMs === 0) return;
        watchdog = setTimeout(() => {
          isHung = true;
          killTree(this.#child.pid);
        }, hungAfterMs(timeoutMs));
      });
    });
    // If the worker has gone, its exit says why.
    this.#child.send(file, () => {});
    const outcome = await Promise.race([finished, this.#exited]);
    clearTimeout(watchdog);
    const [seconds, output] = [process.uptime() - startS, this.#takeOutput()];
    if (output !== '') console.log(`${file}\n${output}\n`);
    if (typeof outcome !== 'string') return { seconds, ...outcome };
    const failure = `${isHung ? 'hung' : `crashed with ${outcome}`} in: ${lastStep}\n${output.slice(-CRASH_CHARACTERS)}`;
    return { seconds, passes: 0, failed: [failure], skipped: [] };
  }

  async end() {
    if (this.#child.connected) this.#child.disconnect();
    await this.#exited;
  }

  #takeOutput() {
    if (this.#log === undefined) return '';
    const output = readFileSync(this.#log, 'utf8');
    truncateSync(this.#log);
    return output.replace(/^\n+/, '').trimEnd();
  }
}

/** Ends a process, and the nodes and other programs that it has started. */
function killTree(pid) {
  const rows = execFileSync('ps', ['-A', '-o', 'pid=', '-o', 'ppid='], { encoding: 'utf8' }).matchAll(/(\d+) +(\d+)/g);
  const children = [...rows].map(([, child, parent]) => ({ child: Number(child), parent: Number(parent) }));
  const tree = [pid];
  for (const member of tree) tree.push(...children.filter(({ parent }) => parent === member).map(({ child }) => child));
  for (const member of tree) {
    try {
      process.kill(member, 'SIGKILL');
    } catch (error) {
      if (error.code !== 'ESRCH') throw error;
    }
  }
}
