import { accessSync, constants } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import type { NodeProcess } from '../../e2e/src/cluster-process.ts';
import { Program } from '../../e2e/src/program.ts';
import { until } from '../../e2e/src/waiting.ts';

/** Where the program is on PATH (or in the places of system programs); undefined when it is not installed. */
export function findProgram(name: string): string | undefined {
  const folders = [...(process.env.PATH ?? '').split(delimiter), '/usr/sbin', '/usr/local/sbin', '/sbin'];
  return folders
    .filter((folder) => folder !== '')
    .map((folder) => join(folder, name))
    .find((path) => {
      try {
        accessSync(path, constants.X_OK);
        return true;
      } catch {
        return false;
      }
    });
}

/** Everything one system's run leaves behind: processes and a temporary directory. */
export class Scene {
  readonly directory: string;
  readonly servers: (Program | NodeProcess)[] = [];

  private constructor(directory: string) {
    this.directory = directory;
  }

  static async create(name: string, parentDirectory: string | undefined): Promise<Scene> {
    return new Scene(await mkdtemp(join(parentDirectory ?? tmpdir(), `holdfast-bench-${name}-`)));
  }

  start(command: string, args: readonly string[]): void {
    this.servers.push(new Program([command, ...args], { cwd: this.directory }));
  }

  /** Ids of the processes that run. */
  get processIds(): number[] {
    return this.servers.flatMap(({ hasEnded, pid }) => (hasEnded ? [] : (pid ?? [])));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { hasEnded, stderr } of this.servers) if (hasEnded) console.error(`a server exited early:\n${stderr}`);
    await Promise.all(this.servers.splice(0).map((server) => server.kill()));
    await rm(this.directory, { recursive: true, force: true, maxRetries: 3 });
  }
}

/** Like `until`, for a server that fails requests while it starts. The last failure is the timeout's cause. */
export function waitFor<T>(what: string, timeoutMs: number, poll: () => Promise<T | undefined>): Promise<T> {
  let cause: unknown;
  const note = (error: unknown): undefined => {
    cause = error;
  };
  return until(what, () => poll().catch(note), timeoutMs).catch((error: Error) => {
    throw new Error(cause === undefined ? error.message : `${error.message}: ${cause}`, { cause });
  });
}
