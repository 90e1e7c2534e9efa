// npm run prove -- logins [--only Django,Spring] [--cases quick,failover] [--steps cases,removals] [--rounds 100]
import assert from 'node:assert/strict';
import { parseArgs } from 'node:util';
import { chosen } from '../applications/chosen.ts';
import { print, seconds } from '../stress-tests/output.ts';
import { casesOf, type NamedCase } from './cases/index.ts';
import type { Framework } from './framework.ts';
import { frameworks } from './frameworks/index.ts';
import { isFailure, type Result, runCases } from './runner.ts';
import { Servers } from './servers.ts';

const text = { type: 'string' } as const;
const { values } = parseArgs({ options: { only: text, cases: text, steps: text, rounds: text } });
const variants = chosen(values.only, Object.keys(frameworks));
const allCases = variants.flatMap((variant) => casesOf(frameworks[variant] as Framework));
const wanted = chosen(values.cases, [...new Set(allCases.map(({ name }) => name)), 'quick']);
const isWanted = ({ name, isSlow }: NamedCase): boolean =>
  wanted.includes(name) || (wanted.includes('quick') && !isSlow);
const steps = chosen(values.steps ?? (values.cases && 'cases'), ['cases', 'removals', 'installations']);
const rounds = Number(values.rounds ?? 100);
assert.ok(Number.isInteger(rounds) && rounds > 0, '--rounds must be a positive whole number');

const failures: string[] = [];

async function runVariant(variant: string, framework: Framework, servers: Servers): Promise<void> {
  const fail = (what: string, details: string): void => {
    failures.push(`${variant}, ${what}`);
    print(`  ${what}: FAILS: ${details.replaceAll('\n', '\n      ')}`);
  };
  const check = async (
    what: string,
    run: Omit<Parameters<typeof runCases>[1], 'servers' | 'rounds'>,
  ): Promise<void> => {
    const report = (result: Result): void => {
      const { name, outcome, details, tookMs } = result;
      if (isFailure(result)) fail(what + name, details);
      else print(`  ${what}${name} (${seconds(tookMs)}): ${outcome}${details && `: ${details}`}`);
    };
    await runCases(framework, { servers, rounds, report, ...run }).then(
      ({ results, logs }) => results.some(isFailure) && print(logs),
      (error: Error) => fail(`${what}setup`, error.message),
    );
  };

  const names = casesOf(framework).flatMap((one) => (isWanted(one) ? one.name : []));
  if (names.length === 0) return;
  const reason = await framework.install?.();
  if (reason !== undefined) return fail('setup', reason);
  if (steps.includes('cases')) await check('', { names });
  for (const removal of steps.includes('removals') ? (framework.removals ?? []) : []) {
    if (!names.includes(removal.case)) continue;
    const what = `${removal.case} without ${removal.what}`;
    await runCases(framework, { servers, rounds: Math.min(rounds, 16), names: [removal.case], removal }).then(
      ({ results: [result] }) =>
        result?.outcome === 'fails'
          ? print(`  ${what}: noticed: ${result.details.split('\n')[0]?.slice(0, 100)}`)
          : fail(
              what,
              result?.outcome === 'breaks' ? `no assertion failed: ${result.details}` : 'the case does not notice',
            ),
      (error: Error) => fail(what, error.message),
    );
  }
  for (const origin of steps.includes('installations') ? (framework.installations ?? []) : [])
    await check(`installed from ${origin}: `, { origin, names: ['page', 'logout'] });
}

{
  const needsThree = steps.includes('cases') && allCases.some((one) => isWanted(one) && one.needs === 'three nodes');
  await using servers = await Servers.start(needsThree ? 3 : 1);
  for (const variant of variants) {
    print(variant);
    await runVariant(variant, frameworks[variant] as Framework, servers);
  }
}
print(failures.length === 0 ? 'holds' : `DOES NOT HOLD: ${failures.join('; ')}`);
process.exit(failures.length === 0 ? 0 : 1);
