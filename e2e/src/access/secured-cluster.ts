import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { ClusterProcess, holdfast, type NodeProcess } from '../cluster-process.ts';
import type { CommandResult } from '../program.ts';
import { ProxyProcess } from '../proxy-process.ts';
import { isThroughProxy } from '../redis-route.ts';

interface SecuredNode {
  readonly process: NodeProcess;
  readonly tokenFile: string;
  readonly httpPort: number;
  /** That of the proxy, if there is one. */
  readonly redisPort: number;
  readonly proxy: ProxyProcess | undefined;
}

/** Real nodes, each with its own token file. It records every secret and all output, for the canary search. */
export class SecuredCluster implements AsyncDisposable {
  readonly nodes: SecuredNode[] = [];
  readonly secrets: string[] = [];
  readonly output: string[] = [];
  readonly processes: ClusterProcess;
  /** Holds the token files. The data directories are in `processes.directory`. */
  readonly directory: string;
  root = this.newSecret();

  private constructor(directory: string, processes: ClusterProcess) {
    this.directory = directory;
    this.processes = processes;
  }

  static async create(): Promise<SecuredCluster> {
    const directory = await mkdtemp(join(tmpdir(), 'holdfast-access-'));
    await mkdir(join(directory, 'data'));
    return new SecuredCluster(directory, await ClusterProcess.start(0, [], join(directory, 'data')));
  }

  get last(): SecuredNode {
    return this.nodes.at(-1) ?? assert.fail('the cluster has no node');
  }

  newSecret(): string {
    const secret = randomBytes(32).toString('hex');
    this.secrets.push(secret);
    return secret;
  }

  async add(flags: readonly string[] = [], through: readonly string[] = []): Promise<void> {
    const tokenFile = join(this.directory, `token${this.nodes.length}`);
    await writeFile(tokenFile, this.root, { mode: 0o600 });
    const [httpPort, redisPort] = [await freePort(), await freePort()];
    const listeners = ['--http', `127.0.0.1:${httpPort}`, '--redis', `127.0.0.1:${redisPort}`];
    const process = await this.processes.add(
      [...flags, ...listeners, '--token-file', tokenFile, '--log-level', 'debug'],
      through,
    );
    const proxyFlags = ['--http', '127.0.0.1:0', '--log-level', 'debug'];
    const proxy = isThroughProxy ? await ProxyProcess.start([process.address], proxyFlags) : undefined;
    this.nodes.push({ process, tokenFile, httpPort, redisPort: proxy?.port ?? redisPort, proxy });
  }

  /** Runs a command with the root secret, through the last node. */
  async attempt(...args: string[]): Promise<CommandResult> {
    const { process, tokenFile } = this.last;
    const result = await holdfast([...args, '--node', process.address, '--token-file', tokenFile, '--timeout', '30s']);
    this.output.push(result.stderr);
    return result;
  }

  async run(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.attempt(...args);
    assert.equal(code, 0, stderr);
    this.output.push(stdout);
    return stdout;
  }

  async createToken(name: string, ...scope: string[]): Promise<string> {
    const { stdout, stderr } = await this.attempt('token', 'create', name, '--role', 'app', ...scope);
    this.secrets.push(/^hft\.\w+\.(\w{64})\n$/.exec(stdout)?.[1] ?? assert.fail(stderr));
    return stdout.trim();
  }

  /** The status of a GET request. */
  async http(port: number, path: string, token?: string): Promise<number> {
    const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
    const response = await fetch(`http://127.0.0.1:${port}${path}`, { headers });
    this.output.push(await response.text());
    return response.status;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.nodes.map(({ proxy }) => proxy?.kill()));
    await this.processes[Symbol.asyncDispose]();
    await rm(this.directory, { recursive: true, force: true });
  }
}
