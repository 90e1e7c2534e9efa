import { rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

/** Wall clocks of Node.js processes that a test can set while they run. */
export class NodeClocks {
  readonly #errorFile: string;
  /** Gives a process these clocks. */
  readonly variable: string;

  private constructor(directory: string) {
    this.#errorFile = join(directory, 'error');
    this.variable = `NODE_OPTIONS=--require ${join(directory, 'clock.cjs')}`;
  }

  static async create(directory: string): Promise<NodeClocks> {
    const clocks = new NodeClocks(directory);
    await writeFile(
      join(directory, 'clock.cjs'),
      `const read = () => Number(require('node:fs').readFileSync(${JSON.stringify(clocks.#errorFile)}, 'utf8'));
      const { now } = Date;
      let errorMs = read();
      setInterval(() => (errorMs = read()), 200).unref();
      Date.now = () => now() + errorMs;`,
    );
    return clocks;
  }

  async set(errorMs: number): Promise<void> {
    await writeFile(`${this.#errorFile}.new`, `${errorMs}`);
    await rename(`${this.#errorFile}.new`, this.#errorFile);
  }
}
