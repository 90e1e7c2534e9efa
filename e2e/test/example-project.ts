/** A temporary project in which the manual's examples run through a real shell and plain Node.js, with no loader. */
import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { freePorts } from '../../test-kit/src/free-port.ts';
import { command as CLI } from '../src/cluster-process.ts';
import { Program } from '../src/program.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));
const execute = promisify(execFile);

/** The first of three consecutive free ports. */
export async function freeRange(): Promise<number> {
  const [first = 0, ...rest] = await freePorts(3);
  return rest.every((port, index) => port === first + index + 1) ? first : freeRange();
}

export class ExampleProject implements AsyncDisposable {
  readonly #directory: string;
  readonly #replacements: ReadonlyMap<string, string>;
  readonly #programs: Program[] = [];

  private constructor(directory: string, replacements: ReadonlyMap<string, string>) {
    this.#directory = directory;
    this.#replacements = replacements;
  }

  /** @param replacements maps the addresses in the manual to free ones; it must include the CLI's default address */
  static async create(replacements: ReadonlyMap<string, string>): Promise<ExampleProject> {
    const directory = await mkdtemp(join(tmpdir(), 'holdfast-examples-'));
    const modules = join(directory, 'node_modules');
    // Linking the compiled packages avoids the slow packing step, which package.test.ts covers.
    const exports = {
      './*': './packages/*/dist/index.js',
      './express-session': './packages/adapters/express-session/dist/index.js',
    };
    const manifest = { name: 'holdfast', exports };
    await mkdir(join(modules, 'holdfast'), { recursive: true });
    await writeFile(join(modules, 'holdfast', 'package.json'), JSON.stringify(manifest));
    await symlink(join(root, 'packages'), join(modules, 'holdfast', 'packages'));
    for (const name of ['express', 'express-session']) {
      await symlink(join(root, 'e2e', 'node_modules', name), join(modules, name));
    }
    return new ExampleProject(directory, replacements);
  }

  write(name: string, text: string): Promise<void> {
    return writeFile(join(this.#directory, name), this.#withAddresses(text));
  }

  /** Returns the script's output, and rejects if any of its commands fails. */
  async run(script: string): Promise<string> {
    return (await execute(...this.#shell(script))).stdout;
  }

  /** Starts a script that ends with `exec`, and waits until its output matches `ready`. */
  async start(script: string, ready: RegExp): Promise<Program> {
    const [shell, args, options] = this.#shell(script);
    const program = new Program([shell, ...args], options);
    this.#programs.push(program);
    await program.printed(ready);
    return program;
  }

  #shell(script: string): [string, string[], { cwd: string; env: NodeJS.ProcessEnv; timeout: number }] {
    const { TMPDIR } = process.env;
    const PATH = `${join(root, 'node_modules', '.bin')}${delimiter}${process.env.PATH}`;
    const env = { PATH, TMPDIR, CLI, HOLDFAST_NODE: this.#withAddresses('127.0.0.1:7400') };
    const adapted = this.#withAddresses(script).replaceAll('npx holdfast', 'node "$CLI"');
    return ['sh', ['-ec', adapted], { cwd: this.#directory, env, timeout: 300_000 }];
  }

  #withAddresses(text: string): string {
    return [...this.#replacements].reduce((result, [from, to]) => result.replaceAll(from, to), text);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#programs.map((program) => program.stop()));
    await rm(this.#directory, { recursive: true, force: true });
  }
}
