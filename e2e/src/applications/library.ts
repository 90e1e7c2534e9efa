/**
 * Libraries that come along with an application's Redis URL, with their default settings. Each program runs as `worker` and as
 * `caller`, and prints `ready`. A caller reads job IDs, and prints `ok ID` or `failed ID REASON`. A job prints `ran ID`.
 */
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { Program } from '../program.ts';
import { seconds } from '../proofs/telling.ts';
import { sleep, until } from '../waiting.ts';
import { cache, PATH } from './install.ts';

const hangMs = 30_000;
const pauseMs = 300;

export interface Library {
  readonly command: readonly string[];
  readonly callers: number;
  /** What the manual says that lost pub/sub messages do to it. */
  readonly withoutMessages?: Fault;
}

type Fault = 'lost' | 'run twice' | 'hung' | 'failed' | 'exited';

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

interface Job {
  runs: number;
  /** `ok`, or why the call has failed. */
  outcome?: string;
}

/** A worker and a caller of one library, and what became of their jobs. */
export class RunningLibrary {
  readonly name: string;
  readonly library: Library;
  readonly #worker: Program;
  readonly #caller: Program;
  readonly #jobs: Job[] = [];

  constructor(name: string, library: Library, urls: Readonly<Record<'worker' | 'caller', string>>) {
    this.name = name;
    this.library = library;
    this.#worker = this.#start('worker', urls.worker);
    this.#caller = this.#start('caller', urls.caller);
  }

  async ready(): Promise<void> {
    for (const program of [this.#worker, this.#caller]) await program.printed(/^ready$/m, 180_000);
  }

  /** Makes calls until the signal, and waits for their jobs. */
  async run(signal: AbortSignal): Promise<{ readonly faults: Fault[]; readonly summary: string }> {
    const first = this.#jobs.length;
    let slowestMs = 0;
    const call = async (): Promise<void> => {
      for (; !signal.aborted; await sleep(2 * pauseMs * Math.random())) {
        const [job, startMs]: [Job, number] = [{ runs: 0 }, performance.now()];
        // Lines have one length, so that several processes can read them from one stream.
        this.#caller.child.stdin.write(`${String(this.#jobs.push(job) - 1).padStart(7, '0')}\n`);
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
    const exited = [this.#worker, this.#caller].filter(({ hasEnded }) => hasEnded);
    const counts: [Fault, number][] = [
      ['lost', lost().length],
      ['run twice', jobs.filter(({ runs }) => runs > 1).length],
      ['hung', jobs.filter(({ outcome }) => outcome === 'hung').length],
      ['failed', failed.length],
      ['exited', exited.length],
    ];
    const counted = counts.map(([fault, count]) => `${count} ${fault}`).join(', ');
    const detail = exited[0]?.stderr.slice(-1_000) ?? failed[0]?.outcome ?? '';
    return {
      faults: counts.flatMap(([fault, count]) => (count > 0 ? [fault] : [])),
      summary: `${jobs.length} jobs, ${counted}, slowest call ${seconds(slowestMs)} ${detail}`,
    };
  }

  #start(role: string, url: string): Program {
    const env = { PATH, REDIS_URL: url };
    const program = new Program([...this.library.command, role], { cwd: join(cache, 'libraries'), env });
    createInterface(program.child.stdout).on('line', (line) => {
      const [, event, id, reason = 'ok'] = /^(ran|ok|failed) (\d+)(?: (.*))?$/.exec(line) ?? [];
      const job = this.#jobs[Number(id)];
      if (job === undefined) return;
      if (event === 'ran') job.runs += 1;
      else job.outcome ??= reason;
    });
    return program;
  }
}
