/** The command line and the report of a container test. */
import { parseArgs } from 'node:util';
import { print } from '../stress-tests/output.ts';
import { exitIfRefused, Lab } from './lab.ts';
import { RequestsFailed } from './load.ts';

interface Options<Count extends string> {
  readonly lab: Lab;
  readonly names: readonly string[];
  readonly mayReuseImage: boolean;
  readonly counts: Readonly<Record<Count, number>>;
}

/** @param defaults further options, each a positive integer */
export async function readOptions<Count extends string>(
  test: string,
  known: readonly string[],
  defaults: Readonly<Record<Count, number>>,
): Promise<Options<Count>> {
  const further = Object.keys(defaults) as Count[];
  const { values, positionals } = parseArgs({
    strict: false,
    options: Object.fromEntries(['only', ...further].map((name) => [name, { type: 'string' as const }])),
  });
  const names = values.only?.toString().split(',') ?? known;
  const counts: Record<Count, number> = { ...defaults };
  for (const name of further) counts[name] = Number(String(values[name] ?? defaults[name]));
  const isValid =
    positionals.length === 1 &&
    Object.keys(values).every((name) => ['only', 'reuse-image', ...further].includes(name)) &&
    names.every((name) => known.includes(name)) &&
    further.every((name) => Number.isInteger(counts[name]) && counts[name] > 0);
  if (!isValid) {
    console.error(`usage: npm run prove -- ${test} LAB [--only NAME,...] [--reuse-image]${further.map((name) => ` [--${name} N]`).join('')}
  LAB   the directory of a lab that a script in e2e/lab has started; see docs/internals/container-tests.md
  NAME  one of ${known.join(', ')}`);
    process.exit(2);
  }
  const lab = await Lab.open(positionals[0] ?? '').catch(exitIfRefused);
  return { lab, names, mayReuseImage: values['reuse-image'] === true, counts };
}

export class Report {
  readonly #failed: string[] = [];

  /**
   * @param scenario resolves to a summary
   * @param describe what helps to understand a failure
   * @returns whether the cluster is fit for another scenario
   */
  async run(name: string, scenario: () => Promise<string>, describe: () => Promise<string>): Promise<boolean> {
    const startMs = performance.now();
    try {
      const summary = await scenario();
      print(`${name} (${Math.round((performance.now() - startMs) / 1_000)} s): ${summary}`);
      return true;
    } catch (error) {
      this.#failed.push(name);
      print(`${name} FAILED: ${(error as Error).stack}\n${await describe()}`);
      return error instanceof RequestsFailed;
    }
  }

  exit(): never {
    print(this.#failed.length === 0 ? 'holds' : `DOES NOT HOLD: ${this.#failed.join(', ')}`);
    process.exit(this.#failed.length === 0 ? 0 : 1);
  }
}
