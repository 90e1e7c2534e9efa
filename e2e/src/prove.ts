// npm run prove -- NAME [ARGUMENTS | --smoke] [--proxy] | --list | --matrix | --all
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { catalog } from './stress-tests/catalog.ts';
import { releaseTests } from './stress-tests/release-tests.ts';
import type { SizedStressTest } from './stress-tests/stress-test.ts';

function usage(): number {
  console.error(`usage: npm run prove -- NAME [SIZE | --smoke] [--proxy] | --list | --all
  NAME  one of ${Object.keys(catalog).join(', ')}
  SIZE  a positive integer; --list explains it for each stress test`);
  return 2;
}

function list(): number {
  for (const [name, stressTest] of Object.entries(catalog)) {
    const args = 'size' in stressTest ? `[SIZE=${stressTest.size}]` : (stressTest.requires ?? '[OPTIONS]');
    const route = stressTest.hasProxyRoute ? ' [--proxy]' : '';
    console.log(
      `${name} ${args}${route}  (about ${stressTest.minutes} min)\n  ${stressTest.does}\n  Passes if ${stressTest.passesIf}.`,
    );
  }
  return 0;
}

/** The jobs of the weekly workflow: every stress test that needs no more than the previous release. */
function matrix(): number {
  const jobs = Object.entries(catalog).flatMap(([name, stressTest]) => {
    const needsRelease = name in releaseTests && 'requires' in stressTest;
    const timeoutMinutes = Math.min(360, 30 + 3 * stressTest.minutes);
    if ('requires' in stressTest && !needsRelease) return [];
    const routes = stressTest.hasProxyRoute ? ['', '--proxy'] : [''];
    return routes.map((route) => ({ name, route, needsRelease, timeoutMinutes }));
  });
  console.log(JSON.stringify(jobs));
  return 0;
}

function runProgram(program: string, args: readonly string[]): number {
  const path = fileURLToPath(new URL(`../../${program}`, import.meta.url));
  return spawnSync(process.execPath, [...process.execArgv, path, ...args], { stdio: 'inherit' }).status ?? 1;
}

async function runSized(stressTest: SizedStressTest, args: readonly string[]): Promise<number> {
  const size = Number(args[0] ?? stressTest.size);
  // With size 0 a stress test would pass without testing anything.
  if (!Number.isSafeInteger(size) || size < 1 || args.length > 1) return usage();
  await (await stressTest.load())(size);
  console.log('holds');
  return 0;
}

/** Each in its own process, so that a crash does not stop the rest. */
function runAll(): number {
  let hasFailed = false;
  const run = (name: string): string => {
    console.log(`\n${name}`);
    const startMs = performance.now();
    const holds = runProgram('e2e/src/prove.ts', name.split(' ')) === 0;
    hasFailed ||= !holds;
    return `${name}: ${holds ? 'holds' : 'DOES NOT HOLD'} (${Math.round((performance.now() - startMs) / 1_000)} s)`;
  };
  const results = Object.entries(catalog).flatMap(([name, stressTest]) => {
    if ('requires' in stressTest) return `${name}: skipped, needs ${stressTest.requires}`;
    return stressTest.hasProxyRoute ? [run(name), run(`${name} --proxy`)] : run(name);
  });
  console.log(`\n${results.join('\n')}`);
  return hasFailed ? 1 : 0;
}

async function main([name = '', ...given]: readonly string[]): Promise<number> {
  const args = given.filter((word) => word !== '--proxy');
  if (name === '--list' && given.length === 0) return list();
  if (name === '--matrix' && given.length === 0) return matrix();
  if (name === '--all' && given.length === 0) return runAll();
  const stressTest = Object.hasOwn(catalog, name) ? catalog[name] : undefined;
  if (stressTest === undefined) return usage();
  if (given.includes('--proxy')) {
    if (!stressTest.hasProxyRoute) {
      console.error(`error: ${name} has no route through the proxy`);
      return 2;
    }
    process.env.HOLDFAST_TEST_ROUTE = 'proxy';
  }
  const isSmoke = args.join() === '--smoke';
  const words = isSmoke ? stressTest.smoke?.split(' ') : args;
  if (words === undefined) {
    console.error(`error: ${name} has no smoke mode`);
    return 2;
  }
  if (isSmoke) process.env.HOLDFAST_TEST_SMOKE = '1';
  return 'program' in stressTest ? runProgram(stressTest.program, words) : runSized(stressTest, words);
}

process.exitCode = await main(process.argv.slice(2));
