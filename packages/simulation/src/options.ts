/** Options of `npm run simulate`. */
import { randomInt } from 'node:crypto';
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { UsageError, wholeNumber } from './command-line.ts';
import { type FaultKind, faultKinds, type WorkloadKind, workloadKinds } from './faults/kinds.ts';
import { INPUT_BYTES_MAX, NODES_MAX, PROXIES_MAX, type ProfileOptions } from './faults/profile.ts';
import { thresholdNames } from './faults/thresholds.ts';
import { SEED_MAX } from './world/random.ts';

const FRESH_SEEDS = 1_000;
/** By default, a seed that runs this long is reported as failed. An average seed takes about a second. */
const SEED_TIMEOUT_SECONDS = 300;
const SEED_TIMEOUT_SECONDS_MAX = 86_400;

export const USAGE = `npm run simulate -- [--seeds A..B] [--processes P]        run seeds (default: ${FRESH_SEEDS} from a random start, one process per core)
npm run simulate -- --minutes N [--processes P]           run fresh seeds, or those of --seeds, for this long
npm run simulate -- --seed N [--trace] [--history FILE]   replay one seed
  --nodes N      initial number of voters, at most ${NODES_MAX} (default: derived from the seed)
  --proxies N    number of Redis proxies, at most ${PROXIES_MAX} (default: derived from the seed)
  --seconds S    duration of the fault phase (default: derived from the seed)
  --lease-reads  turn lease reads on (default: derived from the seed)
  --workload W   use only one workload: ${workloadKinds.join(' ')}
  --faults LIST  comma-separated faults to inject, or "none": ${faultKinds.join(' ')}
  --fault-every MS   mean time between two faults of one kind in the focus, at most (default: derived from the seed)
  --thresholds LIST  comma-separated thresholds to minimize, "all" or "none" (default: the seed lowers some)
  --input-bytes N    size of the largest boundary input (default: derived from the seed)
  --seed-timeout S   seconds after which a search stops a seed and reports it as failed (default: ${SEED_TIMEOUT_SECONDS})
--workload and --faults replace the seed's focus. The other one is then drawn (faults), or "mix" (workload).
Such a run has proxies only with --proxies, or with a fault of proxies.
Exit codes: 0 all invariants held, 1 invariant violated, 2 usage error.`;

export interface Replay {
  readonly profile: ProfileOptions;
  readonly seed: number;
  readonly isTraced: boolean;
  /** The output file for the linearizability history. */
  readonly historyPath: string | undefined;
}

/** Seeds `from` to `to`, both included. */
interface SeedRange {
  readonly from: number;
  readonly to: number;
}

export interface Search {
  readonly profile: ProfileOptions;
  readonly seeds: SeedRange;
  readonly processes: number;
  /** How long the search keeps starting new seeds. May be infinite. */
  readonly durationMs: number;
  readonly seedTimeoutMs: number;
}

/** @throws {UsageError} for an invalid value; `parseArgs` throws its own error for an unknown option */
export function readOptions(args: readonly string[]): Replay | Search {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seed: { type: 'string' },
      seeds: { type: 'string' },
      trace: { type: 'boolean', default: false },
      history: { type: 'string' },
      processes: { type: 'string' },
      minutes: { type: 'string' },
      'seed-timeout': { type: 'string' },
      nodes: { type: 'string' },
      proxies: { type: 'string' },
      seconds: { type: 'string' },
      'lease-reads': { type: 'boolean' },
      workload: { type: 'string' },
      faults: { type: 'string' },
      'fault-every': { type: 'string' },
      thresholds: { type: 'string' },
      'input-bytes': { type: 'string' },
    },
  });
  const inputBytes = values['input-bytes'];
  const faultEvery = values['fault-every'];
  const profile: ProfileOptions = {
    nodes: values.nodes === undefined ? undefined : wholeNumber(values.nodes, 'nodes', 1, NODES_MAX),
    proxies: values.proxies === undefined ? undefined : wholeNumber(values.proxies, 'proxies', 0, PROXIES_MAX),
    seconds: values.seconds === undefined ? undefined : wholeNumber(values.seconds, 'seconds', 1),
    workload: workloadOf(values.workload),
    faults: faultsOf(values.faults),
    faultEveryMs: faultEvery === undefined ? undefined : wholeNumber(faultEvery, 'fault-every', 100),
    thresholds: thresholdsOf(values.thresholds),
    inputBytes: inputBytes === undefined ? undefined : wholeNumber(inputBytes, 'input-bytes', 16, INPUT_BYTES_MAX),
    ...(values['lease-reads'] === true && { leaseReads: true }),
  };
  const { seed, seeds, processes, minutes, trace, history, 'seed-timeout': timeout } = values;
  if (seed !== undefined && seeds === undefined) {
    if (processes !== undefined) throw new UsageError('--processes requires --seeds');
    if ((minutes ?? timeout) !== undefined)
      throw new UsageError('--minutes and --seed-timeout cannot be used with --seed');
    return { profile, seed: wholeNumber(seed, 'seed', 1, SEED_MAX), isTraced: trace, historyPath: history };
  }
  if (seed !== undefined) throw new UsageError('specify either --seed or --seeds');
  if (trace || history !== undefined) throw new UsageError('--trace and --history require --seed');
  const perCore = String(availableParallelism());
  return {
    profile,
    seeds: seeds === undefined ? freshSeeds(minutes === undefined ? FRESH_SEEDS : SEED_MAX >>> 1) : rangeOf(seeds),
    processes: wholeNumber(processes ?? perCore, 'processes', 1),
    durationMs: minutes === undefined ? Number.POSITIVE_INFINITY : 60_000 * wholeNumber(minutes, 'minutes', 1),
    seedTimeoutMs:
      1_000 * wholeNumber(timeout ?? String(SEED_TIMEOUT_SECONDS), 'seed-timeout', 1, SEED_TIMEOUT_SECONDS_MAX),
  };
}

function freshSeeds(count: number): SeedRange {
  const from = randomInt(1, SEED_MAX - count);
  return { from, to: from + count - 1 };
}

function rangeOf(text: string): SeedRange {
  const [first = '', last, ...more] = text.split('..');
  if (last === undefined || more.length > 0)
    throw new UsageError(`--seeds must be a range such as 1..1000, not "${text}"`);
  const from = wholeNumber(first, 'seeds', 1, SEED_MAX);
  return { from, to: wholeNumber(last, 'seeds', from, SEED_MAX) };
}

function workloadOf(name: string | undefined): WorkloadKind | undefined {
  const kind = workloadKinds.find((known) => known === name);
  if (kind !== name) throw new UsageError(`--workload: unknown workload "${name}"`);
  return kind;
}

function thresholdsOf(text: string | undefined): readonly string[] | undefined {
  if (text === undefined) return undefined;
  if (text === 'none') return [];
  const known = thresholdNames();
  const names = text === 'all' ? known : text.split(',');
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) throw new UsageError(`--thresholds: unknown threshold "${unknown}"`);
  return names;
}

function faultsOf(text: string | undefined): readonly FaultKind[] | undefined {
  if (text === undefined) return undefined;
  if (text === 'none') return [];
  return text.split(',').map((name) => {
    const kind = faultKinds.find((known) => known === name);
    if (kind === undefined) throw new UsageError(`--faults: unknown fault "${name}"`);
    return kind;
  });
}
