import { rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

/** Wall clocks and uptimes of Node.js processes that a test can set while they run. */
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
      `const read = () => JSON.parse(require('node:fs').readFileSync(${JSON.stringify(clocks.#errorFile)}, 'utf8'));
      const { now } = Date;
      const os = require('node:os');
      const { uptime } = os;
      let errors = read();
      setInterval(() => (errors = read()), 200).unref();
      Date.now = () => now() + errors.errorMs;
      os.uptime = () => uptime() + errors.uptimeErrorMs / 1000;
      require('node:module').syncBuiltinESMExports();`,
    );
    return clocks;
  }

  async set(errorMs: number, uptimeErrorMs = 0): Promise<void> {
    await writeFile(`${this.#errorFile}.new`, JSON.stringify({ errorMs, uptimeErrorMs }));
    await rename(`${this.#errorFile}.new`, this.#errorFile);
  }
}
