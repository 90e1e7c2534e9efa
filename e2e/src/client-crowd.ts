import { ForkedModule } from './program.ts';

export type Task =
  /** New clients, so many at a time, until each was served once. */
  | { readonly what: 'open'; readonly count: number; readonly atOnce: number; readonly link: 'direct' | 'libp2p' }
  /** Every client stores a session. */
  | { readonly what: 'use' }
  | { readonly what: 'close' };

/** What a task took, and why it failed if it did. */
export interface Done {
  readonly tookMs: number;
  /** Of the processor, for the process of the clients. */
  readonly cpuMs: number;
  readonly problem: string | undefined;
}

/** Many clients in a process of their own. */
export class ClientCrowd implements AsyncDisposable {
  readonly #process: ForkedModule<Task, Done>;

  private constructor(process: ForkedModule<Task, Done>) {
    this.#process = process;
  }

  static async start(addresses: readonly string[]): Promise<ClientCrowd> {
    return new ClientCrowd(await ForkedModule.start(new URL('./client-crowd-main.ts', import.meta.url), addresses));
  }

  /** @throws {Error} when a client was not served */
  async run(task: Task): Promise<Done> {
    const done = await this.#process.request(task);
    if (done.problem !== undefined) throw new Error(`a client was not served: ${done.problem}`);
    return done;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#process.stop();
  }
}
