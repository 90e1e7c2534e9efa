/** An in-memory `Io`, in which commands run without a process, a clock or a network. */
import assert from 'node:assert/strict';
import type { DeleteManyOptions, RequestOptions, WatchEvent, WatchOptions } from '@holdfast/client';
import {
  type Answers,
  type ListFilter,
  type Overview,
  type Request,
  RequestError,
  type SessionMetadata,
} from '@holdfast/protocol';
import type {
  ConnectOptions,
  Io,
  NodeProcess,
  NodeSettings,
  Screen,
  SessionClient,
  StartedNode,
  StopReason,
} from '../src/io.ts';
import { run } from '../src/run.ts';

export const metadata: SessionMetadata = {
  createdAt: 1_000,
  lastAccessedAt: 2_000,
  expiresAt: 1_803_000,
  ttlMs: 1_800_000,
  sizeBytes: 12,
  accessCount: 4,
  lifetimeMs: null,
  revision: 7,
  user: 'ann',
  tags: ['web', 'beta'],
};

export interface Result {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
  /** Raw bytes of stdout. */
  readonly bytes: Buffer;
}

export class FakeIo implements Io {
  readonly #stdout: Buffer[] = [];
  readonly #stderr: string[] = [];
  readonly requests: { request: Request; options: RequestOptions | undefined }[] = [];
  readonly deletions: ListFilter[] = [];
  /** The progress that bulk deletions report. */
  deletionSteps: readonly number[] = [0];
  readonly connections: ConnectOptions[] = [];
  readonly started: NodeSettings[] = [];
  readonly spawned: FakeNodeProcess[] = [];
  closed = 0;
  env: Record<string, string | undefined> = {};
  packageDirectory: string | undefined;
  tty = false;
  /** Nobody reads stdout. */
  gone = false;
  readonly watches: WatchOptions[] = [];
  /** The events that watchers receive. */
  watchEvents: () => AsyncGenerator<WatchEvent<unknown>> = async function* () {};
  stdinText: string | undefined;
  /** The answer to a prompt. */
  typedLine = '';
  /** Standard input ends when this resolves. */
  stdinEnds: Promise<void> = Promise.resolve();
  /** Returns the response to each request; may throw. */
  respond: (request: Request) => unknown = () => metadata;
  /** Undefined imitates a scoped token, which gets no overview. */
  overview: (() => Overview) | undefined;
  node: () => Promise<StartedNode> = async () => {
    throw new Error('no node expected');
  };
  onSpawn: (process: FakeNodeProcess) => void = () => undefined;
  #stopListener: ((reason: StopReason) => void) | undefined;

  get stdout() {
    return {
      isTTY: this.tty,
      isGone: this.gone,
      write: (chunk: string | Uint8Array) => void this.#stdout.push(Buffer.from(chunk)),
      caughtUp: async () => {},
    };
  }
  get stderr() {
    return {
      isTTY: this.tty,
      isGone: false,
      write: (chunk: string | Uint8Array) => void this.#stderr.push(`${chunk}`),
      caughtUp: async () => {},
    };
  }
  get stdin() {
    return {
      isTTY: this.stdinText === undefined,
      readLine: async () => this.typedLine,
      readAll: async (sizeBytesMax: number) => {
        await this.stdinEnds;
        const bytes = Buffer.from(this.stdinText ?? '');
        return bytes.length > sizeBytesMax ? undefined : bytes;
      },
    };
  }
  commandLine = (): Uint8Array | undefined => undefined;
  /** The cluster's clock is ahead by this. */
  clockDifferenceMs = 0;
  wallOffsetMs = 0;
  nowMs(): number {
    return 3_000;
  }
  async connect(options: ConnectOptions): Promise<SessionClient> {
    this.connections.push(options);
    return {
      execute: async <O extends Request['type']>(
        request: Extract<Request, { type: O }>,
        requestOptions?: RequestOptions,
      ): Promise<Answers[O]> => {
        this.requests.push({ request, options: requestOptions });
        if (request.type === 'overview') return this.#overviewNow() as Answers[O];
        const response = this.respond(request) as Answers[O];
        if (request.type === 'history') return { history: { items: [] }, ...response };
        return request.type === 'watch' ? { next: { revision: 1, order: 0 }, ...response } : response;
      },
      delete: async (ids: readonly string[], requestOptions?: RequestOptions) => {
        this.requests.push({ request: { type: 'delete', ids }, options: requestOptions });
        return (this.respond({ type: 'delete', ids }) as Answers['delete']).deleted;
      },
      deleteByUser: async (user: string, options?: DeleteManyOptions) => this.#deleteMany({ user }, options),
      deleteMatching: async (filter: ListFilter, options?: DeleteManyOptions) => this.#deleteMany(filter, options),
      endedSessions: async (user: string) =>
        (this.respond({ type: 'history', filter: { user }, limit: 50, cursor: null }) as Answers['history']).history,
      endedSessionsSince: async (since, { limit = 50, cursor = null } = {}) =>
        (this.respond({ type: 'history-since', filter: {}, since, limit, cursor }) as Answers['history-since']).history,
      watch: (watchOptions: WatchOptions) => {
        this.watches.push(watchOptions);
        const begin = async () => watchOptions.fromRevision ?? 8;
        return Object.assign(this.watchEvents(), { begin, position: '9.1' });
      },
      // Bytes and JSON values stay apart, as msgpack keeps them.
      encodeValue: (value: unknown) =>
        value instanceof Uint8Array ? Buffer.concat([Buffer.from('!'), value]) : Buffer.from(JSON.stringify(value)),
      decodeValue: (data: Uint8Array) =>
        data[0] === 33 ? new Uint8Array(data.subarray(1)) : (JSON.parse(Buffer.from(data).toString()) as unknown),
      wallOffsetMs: () => this.wallOffsetMs,
      clusterNowMs: () => (this.requests.length === 0 ? undefined : this.nowMs() + this.clockDifferenceMs),
      close: async () => {
        this.closed += 1;
      },
    };
  }
  #overviewNow(): Answers['overview'] {
    if (this.overview === undefined) throw new RequestError({ code: 'FORBIDDEN', problem: 'scoped', hint: '' });
    return { overview: this.overview() };
  }
  #deleteMany(filter: ListFilter, options: DeleteManyOptions | undefined): number {
    this.deletions.push(filter);
    for (const deleted of this.deletionSteps) options?.onProgress?.(deleted);
    return this.deletionSteps.at(-1) ?? 0;
  }
  /** The terminal's size; undefined for no terminal. */
  screen: { columns: number; rows: number; readonly pictures: string[][]; isOpen: boolean } | undefined;
  press: (key: string) => void = () => {};
  openScreen(onChange: (key: string | undefined) => void): Screen | undefined {
    const { screen } = this;
    if (screen === undefined) return undefined;
    screen.isOpen = true;
    this.press = onChange;
    return {
      columns: screen.columns,
      rows: screen.rows,
      show: (lines) => void screen.pictures.push([...lines]),
      close: () => {
        screen.isOpen = false;
      },
    };
  }
  startNode(settings: NodeSettings): Promise<StartedNode> {
    this.started.push(settings);
    return this.node();
  }
  spawnNode(args: readonly string[]): FakeNodeProcess {
    const process = new FakeNodeProcess(args, 100 + this.spawned.length);
    this.spawned.push(process);
    setImmediate(() => this.onSpawn(process));
    return process;
  }
  onStop(listener: (reason: StopReason) => void): void {
    this.#stopListener = listener;
  }
  sendUserSignal: () => void = () => assert.fail('SIGUSR2 would end the process');
  onUserSignal(listener: () => void): void {
    this.sendUserSignal = listener;
  }
  stop(reason: StopReason): void {
    this.#stopListener?.(reason);
  }

  get output(): string {
    return Buffer.concat(this.#stdout).toString();
  }
  get errors(): string {
    return this.#stderr.join('');
  }

  /** Runs one command line, its words separated by spaces unless given as a list. */
  async run(line: string | readonly string[]): Promise<Result> {
    const exitCode = await run(typeof line === 'string' ? line.split(' ') : line, this);
    return { exitCode, stdout: this.output, stderr: this.errors, bytes: Buffer.concat(this.#stdout) };
  }
}

export class FakeNodeProcess implements NodeProcess {
  readonly args: readonly string[];
  onOutputLine: ((line: string) => void) | undefined;
  onErrorLine: ((line: string) => void) | undefined;
  readonly exited: Promise<{ code: number | null; signal: string | null }>;
  readonly pid: number;
  stopped = false;
  #exit: (how: { code: number | null; signal: string | null }) => void = () => undefined;

  constructor(args: readonly string[], pid: number) {
    this.pid = pid;
    this.args = args;
    this.exited = new Promise((resolve) => {
      this.#exit = resolve;
    });
  }
  /** The value of an option it was started with. */
  option(name: string): string {
    return this.args[this.args.indexOf(name) + 1] ?? '';
  }
  becomeReady(): void {
    const [name, address] = [this.option('--name'), this.option('--listen')];
    const ready = {
      event: 'ready',
      name,
      address,
      clusterId: 'c1',
      http: `http.of.${name}`,
      redis: this.option('--redis'),
    };
    this.onOutputLine?.(JSON.stringify(ready));
  }
  end(code: number | null, signal: string | null = null): void {
    this.#exit({ code, signal });
  }
  resume(): void {}
  stop(): void {
    this.stopped = true;
    this.end(0);
  }
}
