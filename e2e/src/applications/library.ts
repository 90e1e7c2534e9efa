/**
 * Libraries that come along with an application's Redis URL, with their default settings. Each program runs as `worker` and as
 * `caller`, and prints `ready`. A caller reads job IDs, and prints `ok ID` or `failed ID REASON`. A job prints `ran ID`.
 */
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { Program } from '../program.ts';
import { seconds } from '../stress-tests/output.ts';
import { cache, PATH } from './install.ts';

const hangMs = 30_000;
const pauseMs = 300;
const restartMs = 5_000;

export interface Library {
  readonly command: readonly string[];
  readonly callers: number;
  /** Worker processes that share the jobs. The default is one. */
  readonly workers?: number;
  /** What the manual says that lost pub/sub messages do to it. It is excused once for each kill or freeze. */
  readonly withoutMessages?: Fault;
}

type Fault = 'lost' | 'run twice' | 'hung' | 'failed' | 'exited' | 'workers stuck';
type Role = 'worker' | 'caller';

export const libraries = {
  Celery: { command: ['python', 'celery_jobs.py'], callers: 8, withoutMessages: 'hung' },
  Sidekiq: { command: ['ruby', 'sidekiq_jobs.rb'], callers: 2 },
  Channels: { command: ['python', 'channel_layers.py', 'core.RedisChannelLayer'], callers: 2 },
  'Channels on pub/sub': {
    command: ['python', 'channel_layers.py', 'pubsub.RedisPubSubChannelLayer'],
    callers: 2,
    withoutMessages: 'lost',
  },
  Bull: { command: [process.execPath, 'bull.mjs'], callers: 2 },
  'rate-limiter-flexible': { command: [process.execPath, 'rate-limiter.mjs'], callers: 2 },
} satisfies Record<string, Library>;

/** These use streams. They connect through `REDIS_SENTINELS` if that is set. */
export const streamLibraries = {
  BullMQ: { command: [process.execPath, 'bullmq.mjs'], callers: 4, workers: 2 },
  RQ: { command: ['python', 'rq_jobs.py'], callers: 1 },
  Taskiq: { command: ['python', 'taskiq_jobs.py'], callers: 3, workers: 2 },
  'Socket.IO on streams': { command: [process.execPath, 'socket-io-streams.mjs'], callers: 4 },
} satisfies Record<string, Library>;

interface Job {
  runs: number;
  /** `ok`, or why the call has failed. */
  outcome?: string;
}

/** The workers and the caller of one library, and what became of their jobs. */
export class RunningLibrary {
  readonly name: string;
  readonly library: Library;
  readonly #environments: Readonly<Record<Role, NodeJS.ProcessEnv>>;
  /** The caller, followed by the workers. */
  readonly #programs: Program[] = [];
  readonly #exited: Program[] = [];
  /** The indexes of the programs that have run a job since the last fault. */
  readonly #working = new Set<number>();
  readonly #jobs: Job[] = [];

  constructor(name: string, library: Library, environments: Readonly<Record<Role, NodeJS.ProcessEnv>>) {
    this.name = name;
    this.library = library;
    this.#environments = environments;
    for (let index = 0; index <= (library.workers ?? 1); index += 1) this.#start(index);
  }

  async ready(): Promise<void> {
    for (const program of this.#programs) await program.printed(/^ready$/m, 180_000);
  }

  /** Makes calls until every worker has run a job after the signal, and waits for the remaining jobs. */
  async run(
    signal: AbortSignal,
  ): Promise<{ readonly faults: [fault: Fault, count: number][]; readonly summary: string }> {
    const first = this.#jobs.length;
    let slowestMs = 0;
    let deadlineMs = Infinity;
    signal.addEventListener('abort', () => {
      this.#working.clear();
      deadlineMs = performance.now() + 2 * hangMs;
    });
    const stuck = (): number => (this.library.workers ?? 1) - this.#working.size;
    const isDone = (): boolean => signal.aborted && (stuck() === 0 || performance.now() > deadlineMs);
    const call = async (): Promise<void> => {
      for (; !isDone(); await sleep(2 * pauseMs * Math.random())) {
        const [job, startMs]: [Job, number] = [{ runs: 0 }, performance.now()];
        // Lines have one length, so that several processes can read them from one stream.
        this.#programs[0]?.child.stdin.write(`${String(this.#jobs.push(job) - 1).padStart(7, '0')}\n`);
        await until('the call returns', async () => job.outcome, hangMs, 20).catch(() => {});
        job.outcome ??= 'hung';
        slowestMs = Math.max(slowestMs, performance.now() - startMs);
      }
    };
    await Promise.all(Array.from({ length: this.library.callers }, call));
    const jobs = this.#jobs.slice(first);
    const lost = (): Job[] => jobs.filter(({ runs, outcome }) => runs === 0 && /^(ok|hung)$/.test(outcome ?? ''));
    await until('all jobs have run', async () => lost().length === 0, hangMs).catch(() => {});
    const failed = jobs.filter(({ outcome }) => outcome !== 'ok' && outcome !== 'hung');
    const exited = this.#exited.splice(0);
    const counts: [Fault, number][] = [
      ['lost', lost().length],
      ['run twice', jobs.filter(({ runs }) => runs > 1).length],
      ['hung', jobs.filter(({ outcome }) => outcome === 'hung').length],
      ['failed', failed.length],
      ['exited', exited.length],
      ['workers stuck', stuck()],
    ];
    const counted = counts.map(([fault, count]) => `${count} ${fault}`).join(', ');
    const detail =
      exited[0]?.stderr.match(/\S*Error\b.*/g)?.at(-1) ?? exited[0]?.stderr.slice(-1_000) ?? failed[0]?.outcome ?? '';
    return {
      faults: counts.filter(([, count]) => count > 0),
      summary: `${jobs.length} jobs, ${counted}, slowest call ${seconds(slowestMs)} ${detail}`,
    };
  }

  /** Starts a program, and starts it again whenever it exits, as a supervisor does. */
  #start(index: number): void {
    const role: Role = index === 0 ? 'caller' : 'worker';
    const env = { PATH, ...this.#environments[role] };
    const program = new Program([...this.library.command, role], { cwd: join(cache, 'libraries'), env });
    createInterface(program.child.stdout).on('line', (line) => {
      const [, event, id, reason = 'ok'] = /^(ran|ok|failed) (\d+)(?: (.*))?$/.exec(line) ?? [];
      const job = this.#jobs[Number(id)];
      if (job === undefined) return;
      if (event === 'ran') {
        job.runs += 1;
        this.#working.add(index);
      } else job.outcome ??= reason;
    });
    program.child.once('exit', () => {
      this.#exited.push(program);
      setTimeout(() => this.#start(index), restartMs);
    });
    this.#programs[index] = program;
  }
}
