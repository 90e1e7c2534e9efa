/** Runs one framework's scenarios, and judges them. */
import assert from 'node:assert/strict';
import { inParallel } from '../../../test-kit/src/waiting.ts';
import { recipe } from '../applications/recipes.ts';
import { type Framework, startPair } from './framework.ts';
import type { Gates } from './gates.ts';
import { checkOrdinaryUse, checkOutage } from './ordinary.ts';
import { type Pair, type Race, races } from './races.ts';
import { countSkips } from './refreshes.ts';
import { Holdfast, type Store } from './stores.ts';

export const scenarios = ['control', 'refreshes', 'ordinary', 'races', 'failover', 'outage'] as const;
export type Scenario = (typeof scenarios)[number];

/** Fewer than a PHP server's workers, of which each held request occupies one. */
const CONCURRENCY = 5;
/** The control repeats a race that it expects to lose until it does, or up to this many rounds. */
const CONTROL_ROUNDS_MAX = 300;
/** With the default of 100 rounds, a user opens ten pages in a minute. */
const PAGE_MS_PER_ROUND = 60;

export interface Run {
  readonly store: Store;
  readonly gates: Gates;
  readonly directory: string;
  readonly scenarios: readonly Scenario[];
  readonly rounds: number;
  /** Gets each scenario's figures, or the error with which it failed. */
  readonly report: (scenario: Scenario, result: string | Error) => void;
}

function racesOf({ lacks = [] }: Framework): Race[] {
  if (lacks.includes('slow requests')) return ['busy'];
  return (Object.keys(races) as Race[]).filter((race) => race !== 'old ID' || !lacks.includes('cart'));
}

/** Resolves to the number of rounds that resolved to true. If one throws, it first waits for those that are running. */
async function count(
  framework: Framework,
  rounds: number,
  round: (index: number) => Promise<boolean>,
): Promise<number> {
  const errors: unknown[] = [];
  let found = 0;
  await inParallel(rounds, framework.concurrency ?? CONCURRENCY, async (index) => {
    if (errors.length === 0 && (await round(index).catch((error) => void errors.push(error)))) found += 1;
  });
  if (errors.length > 0) throw errors[0];
  return found;
}

async function control(pair: Pair, framework: Framework, rounds: number): Promise<string> {
  const figures: string[] = [];
  for (const race of racesOf(framework)) {
    const isExpected = framework.loses.includes(race);
    let [undone, failed, total] = [0, 0, 0];
    // Spring fails a request that finds part of a session, which a racing save has left.
    const fail = (): boolean => {
      failed += 1;
      return false;
    };
    do {
      undone += await count(framework, rounds, () => races[race](pair).catch(fail));
      total += rounds;
    } while (isExpected && undone === 0 && total < CONTROL_ROUNDS_MAX);
    assert.ok(undone > 0 || !isExpected, `${race}: no session came back without a policy, so the test shows nothing`);
    figures.push(`${race} ${undone} of ${total}${failed > 0 ? ` (${failed} failed)` : ''}`);
  }
  return `undone without a policy: ${figures.join(', ')}`;
}

async function finalLogouts(
  pair: Pair,
  framework: Framework,
  rounds: number,
  some = racesOf(framework),
): Promise<string> {
  for (const race of some) {
    const undone = await count(framework, rounds, () => races[race](pair));
    assert.equal(undone, 0, `${race}: ${undone} of ${rounds} sessions came back`);
  }
  return `none of ${rounds} undone: ${some.join(', ')}`;
}

/** Each race runs for its rounds, and for at least one whole failover. */
async function failover(pair: Pair, framework: Framework, rounds: number, store: Holdfast): Promise<string> {
  const figures: string[] = [];
  for (const race of racesOf(framework).filter((one) => one === 'slow write' || one === 'busy')) {
    let [kills, total, isOver] = [0, 0, false];
    const killing = (async () => {
      for (; !isOver; kills += 1) await store.killLeader();
    })().finally(() => {
      isOver = true;
    });
    const racing = (async () => {
      for (; !isOver && (total < rounds || kills === 0); total += rounds)
        await finalLogouts(pair, framework, rounds, [race]);
    })().finally(() => {
      isOver = true;
    });
    await Promise.allSettled([killing, racing]);
    await Promise.all([killing, racing]);
    figures.push(`${race} ${total} rounds with ${kills} kills`);
  }
  return `none undone: ${figures.join(', ')}`;
}

export async function runScenarios(framework: Framework, run: Run): Promise<void> {
  const { store, gates, directory, rounds, report } = run;
  const wants = (...some: Scenario[]): boolean => some.some((one) => run.scenarios.includes(one));
  await using pair = await startPair(framework, store, gates, directory);
  const step = async (scenario: Scenario, work: () => Promise<string>): Promise<void> => {
    if (!wants(scenario)) return;
    const output = () => pair.applications.map((application) => application.output.slice(-1_500)).join('\n');
    report(scenario, await work().catch((cause) => new Error(`${cause.stack}\n${output()}`)));
  };

  const isHoldfast = store instanceof Holdfast;
  await step('control', () => control(pair, framework, isHoldfast ? Math.min(rounds, 10) : rounds));
  if (!isHoldfast || !wants(...scenarios.slice(1))) return;
  const line = recipe([framework.policy], 'proxy');
  await step('refreshes', () => countSkips(pair, store, line, rounds * PAGE_MS_PER_ROUND));
  await using policy = await store.setPolicy(line);
  await step('ordinary', () => checkOrdinaryUse(pair, framework, store, policy.pattern).then(() => 'nothing breaks'));
  await step('races', () => finalLogouts(pair, framework, rounds));
  await step('failover', () => failover(pair, framework, rounds, store));
  if (framework.logsOutInOutage) return;
  await step('outage', () => checkOutage(pair, store).then(() => 'nobody is logged out'));
}
