// npm run prove -- NAME [ARGUMENTS | --smoke] [--proxy] | --list | --matrix | --all | --smoke | --release | --verdict
import { catalog, smokeSteps } from './stress-tests/catalog.ts';
import { runSequence, runSource } from './stress-tests/sequence.ts';
import type { SizedStressTest } from './stress-tests/stress-test.ts';

function usage(): number {
  console.error(`usage: npm run prove -- NAME [SIZE | --smoke] [--proxy] | --list | --all | --smoke
       npm run prove -- --release [--only NAME,...] [--minutes N] [--lanes N] [--records DIR]
                                  [--runtime NODE] [--suites DIR] [--lab LAB]
       npm run prove -- --verdict [--only NAME,...] [--records DIR]
  NAME  one of ${Object.keys(catalog).join(', ')}
  SIZE  a positive integer; --list explains it for each stress test`);
  return 2;
}

function list(): number {
  // A reader such as `head` may close the pipe early.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') throw error;
  });
  for (const [name, stressTest] of Object.entries(catalog)) {
    const args = 'size' in stressTest ? `[SIZE=${stressTest.size}]` : (stressTest.requires ?? '[OPTIONS]');
    const route = stressTest.hasProxyRoute ? ' [--proxy]' : '';
    console.log(
      `${name} ${args}${route}  (about ${stressTest.minutes} min)\n  ${stressTest.does}\n  Passes if ${stressTest.passesIf}.`,
    );
  }
  return 0;
}

/** The jobs of the weekly workflow: every stress test that needs no more than an earlier release, and the smoke runs. */
function matrix(): number {
  const jobs = Object.entries(catalog).flatMap(([name, stressTest]) => {
    const releases = ('program' in stressTest && stressTest.releaseCommits) || [];
    const commits = 'requires' in stressTest ? releases : ['', ...releases];
    const timeoutMinutes = Math.min(360, 30 + 3 * stressTest.minutes);
    const routes = stressTest.hasProxyRoute ? ['', '--proxy'] : [''];
    return routes.flatMap((route) => commits.map((releaseCommit) => ({ name, route, releaseCommit, timeoutMinutes })));
  });
  console.log(JSON.stringify([...jobs, { name: '--smoke', route: '', releaseCommit: '', timeoutMinutes: 180 }]));
  return 0;
}

async function runSized(stressTest: SizedStressTest, args: readonly string[]): Promise<number> {
  const size = Number(args[0] ?? stressTest.size);
  // With size 0 a stress test would pass without testing anything.
  if (!Number.isSafeInteger(size) || size < 1 || args.length > 1) return usage();
  await (await stressTest.load())(size);
  console.log('holds');
  return 0;
}

function runAll(): number {
  const steps: string[][] = [];
  for (const [name, stressTest] of Object.entries(catalog)) {
    if ('requires' in stressTest) console.log(`${name}: skipped, needs ${stressTest.requires}`);
    else steps.push([name], ...(stressTest.hasProxyRoute ? [[name, '--proxy']] : []));
  }
  return runSequence(steps);
}

async function main([name = '', ...given]: readonly string[]): Promise<number> {
  const args = given.filter((word) => word !== '--proxy');
  if (name === '--list' && given.length === 0) return list();
  if (name === '--matrix' && given.length === 0) return matrix();
  if (name === '--all' && given.length === 0) return runAll();
  if (name === '--smoke' && given.length === 0) return runSequence(smokeSteps);
  if (name === '--release' || name === '--verdict') {
    const { runCheck } = await import('./release-check/check.ts');
    return runCheck((await import('./release-check/release.ts')).releaseCheck, [name, ...given]);
  }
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
  const words = isSmoke ? stressTest.smoke?.split(' ').filter(Boolean) : args;
  if (words === undefined) {
    console.error(`error: ${name} has no smoke mode`);
    return 2;
  }
  if (isSmoke) process.env.HOLDFAST_TEST_SMOKE = '1';
  return 'program' in stressTest ? runSource(stressTest.program, words) : runSized(stressTest, words);
}

process.exitCode = await main(process.argv.slice(2));
