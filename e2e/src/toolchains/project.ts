/** An application outside the clone, which has installed the packed file. */
import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { plainEnvironment } from '../adoption/run.ts';
import type { ClusterProcess } from '../cluster-process.ts';
import { Program } from '../program.ts';

/** Detects a command that never exits. It is not a bound on speed. */
const HANG_MS = 480_000;

export interface Toolchain {
  /** The packages that the application installs beside Holdfast. */
  readonly packages: readonly string[];
  check(project: Project): Promise<void>;
}

export class Project {
  readonly folder: string;
  readonly packed: string;
  readonly cluster: ClusterProcess;

  constructor(folder: string, packed: string, cluster: ClusterProcess) {
    this.folder = folder;
    this.packed = packed;
    this.cluster = cluster;
  }

  async install(packages: readonly string[]): Promise<void> {
    await this.write({ 'package.json': '{ "private": true, "type": "module" }' });
    await this.run('npm', 'install', '--no-audit', '--no-fund', '--prefer-offline', this.packed, ...packages);
  }

  /** Writes files, with the cluster's addresses instead of the manual's. */
  async write(files: Readonly<Record<string, string>>): Promise<void> {
    for (const [name, text] of Object.entries(files)) {
      const path = join(this.folder, name);
      await mkdir(dirname(path), { recursive: true });
      await writeFile(path, text.replaceAll(/\['127\.0\.0\.1:7400'.*?\]/g, JSON.stringify(this.cluster.addresses)));
    }
  }

  read(name: string): Promise<string> {
    return readFile(join(this.folder, name), 'utf8');
  }

  start(words: readonly string[], variables: NodeJS.ProcessEnv = {}): Program {
    const PATH = [join(this.folder, 'node_modules', '.bin'), dirname(process.execPath), process.env.PATH].join(':');
    const env = { ...plainEnvironment(), PATH, NEXT_TELEMETRY_DISABLED: '1', DO_NOT_TRACK: '1', ...variables };
    return new Program(words, { cwd: this.folder, env, timeout: HANG_MS, killSignal: 'SIGKILL' });
  }

  /** Runs a command that must exit by itself, with 0. @returns its output */
  async run(...words: readonly string[]): Promise<string> {
    const program = this.start(words);
    await program.succeeded();
    return program.output;
  }

  /** Runs a program that must print `works` and nothing else. */
  async assertWorks(file: string): Promise<void> {
    assert.equal(await this.run('node', file), 'works\n', file);
  }

  /** Runs a web server that reads its port from `PORT` and prints it, until `visit` has finished. */
  async serve(words: readonly string[], visit: (origin: string) => Promise<void>): Promise<void> {
    const port = await freePort();
    await using server = this.start(words, { HOST: '127.0.0.1', PORT: `${port}` });
    await server.printed(new RegExp(`:${port}`));
    await server.whileRunning(visit(`http://127.0.0.1:${port}`));
  }
}

/** The JavaScript and TypeScript examples on a page of the installed manual. */
export async function examplesOf(project: Project, page: string): Promise<string[]> {
  const text = await project.read(join('node_modules', 'holdfast', page));
  return Array.from(text.matchAll(/^```(?:js|ts|typescript)\n(.*?)^```/gms), ([, code = '']) => code);
}
