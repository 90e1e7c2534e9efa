/** `npm run explore`: visits every state of a small cluster, or takes random walks through a larger one. */
import { parseArgs } from 'node:util';
import { runCommand, UsageError, wholeNumber } from '../command-line.ts';
import { Random, SEED_MAX } from '../world/random.ts';
import { type Exploration, explore } from './explore.ts';
import { checkScope, defaultScope, type Scope } from './scope.ts';
import type { Violation } from './violation.ts';
import { type Walks, walk } from './walk.ts';

const USAGE = `npm run explore -- [options]     model-check the Raft implementation on a small cluster
  --nodes N        voters (default ${defaultScope.nodes})
  --terms N        terms after the first (default ${defaultScope.terms})
  --campaigns N    total election timeouts (default ${defaultScope.campaigns})
  --entries N      total proposals, excluding the leaders' own entries (default ${defaultScope.entries})
  --crashes N      total crashes, each losing all unfinished writes (default ${defaultScope.crashes})
  --duplicates N   total duplicated messages (default ${defaultScope.duplicates})
  --heartbeats N   total heartbeat timeouts (default ${defaultScope.heartbeats})
  --reads N        total linearizable reads (default ${defaultScope.reads})
  --product        enable pre-vote, check-quorum and forget-leader, as in production
  --paged          one entry in each append
  --apply-later    entries are applied at any time after they are committed
  --write-at-once  disk writes complete synchronously, as in most models of Raft
  --keep-all       include obsolete messages when comparing states
  --states N       maximum number of states to visit (default ${defaultScope.statesMax})
  --walks N        run N random walks instead of an exhaustive search; see also --seed N (default 1)
Any message may be lost or reordered. Exit codes: 0 all invariants hold, 1 violation, 2 usage error.`;

function main(): number {
  const { values } = parseArgs({
    options: {
      nodes: { type: 'string' },
      terms: { type: 'string' },
      campaigns: { type: 'string' },
      entries: { type: 'string' },
      crashes: { type: 'string' },
      duplicates: { type: 'string' },
      heartbeats: { type: 'string' },
      reads: { type: 'string' },
      states: { type: 'string' },
      walks: { type: 'string' },
      seed: { type: 'string' },
      product: { type: 'boolean', default: defaultScope.product },
      paged: { type: 'boolean', default: defaultScope.paged },
      'apply-later': { type: 'boolean', default: defaultScope.applyLater },
      'write-at-once': { type: 'boolean', default: defaultScope.writeAtOnce },
      'keep-all': { type: 'boolean', default: defaultScope.keepAll },
    },
  });
  const number = (
    name: Exclude<keyof typeof values, 'product' | 'paged' | 'apply-later' | 'write-at-once' | 'keep-all'>,
    preset: number,
    max?: number,
  ) => wholeNumber(values[name] ?? String(preset), name, 0, max);
  const scope = checkScope({
    nodes: number('nodes', defaultScope.nodes),
    terms: number('terms', defaultScope.terms),
    campaigns: number('campaigns', defaultScope.campaigns),
    entries: number('entries', defaultScope.entries),
    crashes: number('crashes', defaultScope.crashes),
    duplicates: number('duplicates', defaultScope.duplicates),
    heartbeats: number('heartbeats', defaultScope.heartbeats),
    reads: number('reads', defaultScope.reads),
    product: values.product,
    paged: values.paged,
    applyLater: values['apply-later'],
    writeAtOnce: values['write-at-once'],
    keepAll: values['keep-all'],
    statesMax: number('states', defaultScope.statesMax),
  });
  const walks = number('walks', 0);
  if (values.seed !== undefined && walks === 0) throw new UsageError('--seed requires --walks');
  console.log(describeScope(scope));
  const startMs = performance.now();
  const secondsSinceStart = () => (performance.now() - startMs) / 1_000;
  if (walks > 0) {
    const result = walk(scope, walks, new Random(number('seed', 1, SEED_MAX), 'walks'));
    return conclude(describeWalks(result, secondsSinceStart()), result.violation, 'nothing found');
  }
  let reportedAtSeconds = 0;
  const result = explore(scope, (depth, states) => {
    if (secondsSinceStart() - reportedAtSeconds < 10) return;
    reportedAtSeconds = secondsSinceStart();
    console.log(`  ${depth} events: ${format(states)} states after ${reportedAtSeconds.toFixed(0)} s`);
  });
  const successText = result.isComplete
    ? 'holds'
    : 'nothing found, but not complete: raise --states or make the scope smaller';
  return conclude(describeExploration(result, secondsSinceStart()), result.violation, successText);
}

function conclude(summary: string, violation: Violation | undefined, successText: string): number {
  console.log(summary);
  if (violation !== undefined) {
    console.log(`\n${violation.trace.join('\n')}\n\n${violation.problem}`);
    console.log('DOES NOT HOLD');
    return 1;
  }
  console.log(successText);
  return 0;
}

function describeScope({ statesMax, ...bounds }: Scope): string {
  const parts = Object.entries(bounds).flatMap(([name, value]) => {
    if (typeof value === 'number') return value > 0 ? [`${name} ${value}`] : [];
    return value ? [name] : [];
  });
  return `${parts.join(', ')}; at most ${format(statesMax)} states`;
}

function describeExploration(
  { states, localStates, messages, transitions, depth, ...rest }: Exploration,
  seconds: number,
): string {
  const end = rest.isComplete ? 'all there are' : 'not all';
  return [
    `${format(states)} states (${end}), ${format(transitions)} transitions, ${depth} events deep, in ${seconds.toFixed(1)} s:`,
    `${format(Math.round(states / seconds))} states/s; ${format(localStates)} states of single nodes, ${format(messages)} messages`,
  ].join(' ');
}

function describeWalks({ walks, transitions, depth }: Walks, seconds: number): string {
  return `${format(walks)} walks, ${format(transitions)} transitions, the longest ${depth} events, in ${seconds.toFixed(1)} s`;
}

function format(count: number): string {
  return count.toLocaleString('en');
}

void runCommand(USAGE, main);
