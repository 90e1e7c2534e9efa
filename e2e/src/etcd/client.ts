/** etcd's own Go client, in a child process. A JavaScript driver would understate what etcd can do. */
import { createHash } from 'node:crypto';
import { cpSync, existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { inParallel } from '../../../test-kit/src/waiting.ts';
import { cache, PATH } from '../applications/install.ts';
import { Program } from '../program.ts';

const source = fileURLToPath(new URL('client', import.meta.url));

/** Puts and linearizable gets of random keys. It runs entirely in the Go program. */
interface EtcdLoad {
  readonly callers: number;
  readonly keys: number;
  readonly valueBytes: number;
  /** From 0 to 1. */
  readonly writeShare: number;
  /** Each get is followed by a put of its key, and the two count as one request. */
  readonly putsAfterGet?: boolean;
  readonly seconds: number;
  /** Default: a closed loop. With a rate, a latency counts from when the request was due. */
  readonly perSecond?: number | undefined;
  /** With a seed, the intervals are exponentially distributed. Otherwise they are equal. */
  readonly seed?: number | undefined;
}

interface Response {
  readonly id: number;
  readonly result: unknown;
  readonly error?: string;
}

/** Returns the path of the program. Only the first call for each version of its source needs Go and a network. */
export async function buildEtcdClient(): Promise<string> {
  const hash = createHash('sha256');
  for (const name of readdirSync(source)) hash.update(readFileSync(join(source, name)));
  const cwd = join(cache, '../etcd-client', hash.digest('hex').slice(0, 16));
  const program = join(cwd, 'etcd-client');
  if (existsSync(program)) return program;
  console.error("Compiling etcd's client with Go …");
  cpSync(source, cwd, { recursive: true });
  await new Program(['go', 'build', '-mod=mod'], { cwd, env: { ...process.env, PATH } }).succeeded();
  return program;
}

export class EtcdClient extends Program {
  readonly #pending = new Map<number, (response: Response) => void>();
  readonly #timeoutMs: number;
  #lastId = 0;

  /** @param timeoutMs of each `write` and `read` */
  constructor(program: string, endpoint: string, timeoutMs = 30_000) {
    super([program, endpoint]);
    this.#timeoutMs = timeoutMs;
    createInterface(this.child.stdout).on('line', (line) => {
      const response: Response = JSON.parse(line);
      this.#pending.get(response.id)?.(response);
      this.#pending.delete(response.id);
    });
  }

  write(key: string, value: string): Promise<true> {
    return this.#request({ key, value });
  }

  read(key: string): Promise<string | null> {
    return this.#request({ key });
  }

  /** Reads these keys one after another, which must exist. Resolves to the duration in microseconds. */
  timeReads(keys: readonly string[]): Promise<number> {
    return this.#request({ keys });
  }

  /** Writes the keys that a load reads. */
  async createKeys({ keys, valueBytes }: Pick<EtcdLoad, 'keys' | 'valueBytes'>): Promise<void> {
    const value = 'v'.repeat(valueBytes);
    await inParallel(keys, 64, async (key) => void (await this.write(`key:${String(key).padStart(12, '0')}`, value)));
  }

  /** The latency of each request, in microseconds. @throws {Error} if any request fails */
  load(load: EtcdLoad): Promise<number[]> {
    return this.#request({ load });
  }

  async #request<Result>(request: object): Promise<Result> {
    const id = ++this.#lastId;
    const response = new Promise<Response>((resolve) => this.#pending.set(id, resolve));
    this.child.stdin.write(`${JSON.stringify({ id, timeoutMs: this.#timeoutMs, ...request })}\n`);
    const { result, error } = await this.whileRunning(response);
    if (error !== undefined) throw new Error(`etcd: ${error}`);
    return result as Result;
  }
}
