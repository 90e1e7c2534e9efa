import { type ChildProcess, fork } from 'node:child_process';
import { transformSync } from 'esbuild';
import type { MutatedSource } from './mutant.ts';

export interface TestName {
  /** Relative to the repository root. */
  readonly file: string;
  readonly title: string;
}

export interface Cost {
  readonly cpuMs: number;
  /** How long the event loop had nothing to do. */
  readonly idleMs: number;
  /** How often the test passed the site of any mutant. */
  readonly steps: number;
}

export interface TestRun {
  /** Undefined if the test passed. */
  readonly failure: string | undefined;
  /** The IDs of the mutants that could have changed this run. */
  readonly reached: ReadonlySet<string>;
  readonly cost: Cost;
}

export type WorkerRequest =
  | { readonly type: 'sources'; readonly codeByUrl: Readonly<Record<string, string>> }
  | { readonly type: 'list'; readonly file: string }
  | ({ readonly type: 'run'; readonly mutant: string | undefined; readonly limit: Cost } & TestName);

const root = new URL('../../../../', import.meta.url);
const execArgv = [
  `--import=${new URL('scripts/typescript/register.mjs', root)}`,
  '--conditions=@holdfast/source',
  // A mutated loop may allocate forever.
  '--max-old-space-size=1024',
];

/** Runs one test at a time against mutated sources, in a child process that is started again whenever it has ended. */
export class TestProcess {
  readonly #codeByUrl: Record<string, string> = {};
  #child: ChildProcess | undefined;

  constructor(sources: readonly MutatedSource[]) {
    for (const { file, code } of sources)
      this.#codeByUrl[new URL(file, root).href] = transformSync(code, { loader: 'ts', target: 'node20.19' }).code;
  }

  async list(file: string): Promise<readonly TestName[]> {
    const titles = await this.#request<readonly string[]>({ type: 'list', file });
    if (titles === undefined) throw new Error(`${file} does not load; run it with npx mocha to see why`);
    return titles.map((title) => ({ file, title }));
  }

  async run({ file, title }: TestName, mutant: string | undefined, limit: Cost): Promise<TestRun> {
    const run = await this.#request<TestRun>({ type: 'run', file, title, mutant, limit });
    return run ?? { failure: 'crash or CPU time limit', reached: new Set(), cost: limit };
  }

  stop(): void {
    this.#child?.kill('SIGKILL');
    this.#child = undefined;
  }

  /** Resolves to undefined if the process ends first. */
  #request<T>(request: WorkerRequest): Promise<T | undefined> {
    const child = this.#child?.connected ? this.#child : this.#start();
    return new Promise((resolve) => {
      const end = (response?: unknown): void => {
        child.off('message', end).off('disconnect', end);
        resolve(response as T | undefined);
      };
      child.on('message', end).on('disconnect', end);
      child.send(request, (error) => error && end());
    });
  }

  #start(): ChildProcess {
    const options = { cwd: root, execArgv, stdio: 'ignore', serialization: 'advanced' } as const;
    this.#child = fork(new URL('./worker.ts', import.meta.url), options);
    this.#child.send({ type: 'sources', codeByUrl: this.#codeByUrl } satisfies WorkerRequest);
    return this.#child;
  }
}
