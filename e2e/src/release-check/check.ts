/** The command line of the release check, for any clone and any steps. */
import { availableParallelism, constants, homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { git } from '../../../scripts/file-graph.mjs';
import { chosen, integerOptions } from '../stress-tests/options.ts';
import { print } from '../stress-tests/output.ts';
import { Tree } from './inputs.ts';
import { Records } from './records.ts';
import { type Run, runSteps } from './runner.ts';
import type { KeyedStep, Step } from './step.ts';
import { verdictOf } from './verdict.ts';

export const cache: string = join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'holdfast');

export type Machine = Pick<Run, 'variables' | 'installs' | 'lackOf'>;
/** The absolute path that an option names, if it was given. */
export type PathOf = (option: 'runtime' | 'suites' | 'lab') => string | undefined;

export interface Check {
  readonly root: string;
  readonly steps: readonly Step[];
  /** See `Tree.keyed`. */
  readonly harness: readonly string[];
  /** Is called before any step runs. It returns the problems if no step can run on this machine. */
  readonly prepare: (open: readonly KeyedStep[], pathOf: PathOf) => Promise<Machine | string[]>;
}

const partsOf = ({ name }: Step): string[] => name.match(/^[\w-]+|(?<=--)smoke/g) ?? [];

/** @param args begins with `--release` or `--verdict` @returns the exit code */
export async function runCheck({ root, harness, prepare, ...check }: Check, args: readonly string[]): Promise<number> {
  const defaults = { lanes: availableParallelism(), minutes: Number.MAX_SAFE_INTEGER };
  const options = integerOptions(defaults, ['only', 'records', 'runtime', 'suites', 'lab'], args.slice(1));
  const pathOf = (option: Parameters<PathOf>[0] | 'records'): string | undefined =>
    options[option] && resolve(process.env.INIT_CWD ?? '.', options[option]);
  const allParts = Object.fromEntries(check.steps.flatMap(partsOf).map((part) => [part, part]));
  const parts = chosen('only', options.only, allParts).map(([part]) => part);
  if (git(root, 'status', '--porcelain') !== '')
    return refuse(['the release check tests a commit, but this clone has changes: commit them, or use another clone']);

  const commit = git(root, 'rev-parse', 'HEAD').trim();
  const tree = new Tree(root);
  const steps = check.steps.map((step) => tree.keyed(step, harness));
  const selected = steps.filter((step) => partsOf(step).some((part) => parts.includes(part)));
  const directory = pathOf('records') ?? join(cache, 'release-check');
  const records = new Records(directory);
  const open = (): KeyedStep[] => selected.filter((step) => !records.hasPassed(step));
  print(`Commit ${commit.slice(0, 9)} on Node.js ${process.versions.node}, with the records in ${directory}`);

  const interruption = new AbortController();
  if (args[0] === '--release' && open().length > 0) {
    const machine = await prepare(open(), pathOf);
    if (Array.isArray(machine)) return refuse(machine);
    for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const)
      process.on(name, () => interruption.abort(128 + constants.signals[name]));
    const { lanes, minutes } = options;
    await runSteps(selected, { root, commit, records, lanes, minutes, ...machine, signal: interruption.signal, print });
  }
  const { holds, text } = verdictOf(selected, records, options.lanes);
  print(selected.length === steps.length ? text : `${text} (only ${options.only}, not the whole release check)`);
  return interruption.signal.reason ?? (holds ? 0 : 1);
}

function refuse(problems: readonly string[]): number {
  for (const problem of problems) console.error(`error: ${problem}`);
  return 2;
}
