/** What the release check runs: CI, the simulator, and every stress test. */
import { posix } from 'node:path';
import { previousCommit } from '../../../packages/sessions/test/previous-release.ts';
import { suiteNames } from '../redis-suites/suites.ts';
import type { Step } from '../release-check/step.ts';
import { catalog } from './catalog.ts';

const SEED_PORTIONS = 12;
const SEEDS_PER_PORTION = 250;

/** A stress test. @param words the arguments of `npm run prove` */
function prove(words: string, minutes: number, isAlone: boolean): Step {
  const stressTest = catalog[words.split(' ')[0] ?? ''];
  if (stressTest === undefined) throw new Error(`the catalog has no stress test for "${words}"`);
  // The catalog names every test, so a step depends on its own entry instead of the catalog's files.
  const code = 'program' in stressTest ? stressTest.program : String(stressTest.load);
  const imported = /import\(["'](.+?)["']\)/.exec(code)?.[1];
  return {
    name: words.replaceAll(/["$]/g, ''),
    command: `npm run prove -- ${words}`,
    reads: [imported === undefined ? code : posix.join('e2e/src/stress-tests/topics', imported)],
    settings: JSON.stringify([code, 'size' in stressTest && stressTest.size, stressTest.smoke, previousCommit]),
    isAlone,
    minutes,
  };
}

const alone = (words: string, minutes: number): Step => prove(words, minutes, true);
const inLane = (words: string, minutes: number): Step => prove(words, minutes, false);

/**
 * An npm script or another command, which can read every file. Mocha's runner fills all cores, so it runs alone:
 * `command('NAME', 'npm test -- FILE FILE', MINUTES)`. A step in which mocha skips a test has not passed.
 */
function command(name: string, line: string, minutes: number): Step {
  return { name, command: line, reads: ['.'], isAlone: true, minutes };
}

/** The lab runs only during its own tests, because it would slow down the others. */
function inLab(name: string, machine: string, minutes: number): Step {
  const step = alone(`${name} "$LAB"`, minutes);
  const start = `trap '"$LAB_CONTROL" "$LAB" down' EXIT; "$LAB_CONTROL" "$LAB" ${machine}`;
  return { ...step, command: `${start}; ${step.command}`, reads: [...step.reads, 'e2e/lab'] };
}

/** A suite waits for each fsync, so its node's data directory is on a tmpfs. */
function redisSuite(name: string): Step {
  const step = alone(`redis-suites "$SUITES" ${name}`, name === 'valkey' || name === 'bullmq' ? 10 : 2);
  return { ...step, command: `TMPDIR=/dev/shm ${step.command}` };
}

/** The seeds are new for each content, but the same when a portion that has failed runs again. */
const seeds = Array.from(
  { length: SEED_PORTIONS },
  (_, index): Step => ({
    name: `seeds ${index + 1} of ${SEED_PORTIONS}`,
    command: `npm run simulate -- --processes 1 --seeds "$SEED..$((SEED + ${SEEDS_PER_PORTION - 1}))"`,
    reads: ['packages/simulation/src/main.ts', 'packages/simulation/src/worker.ts'],
    isAlone: false,
    minutes: 20,
  }),
);

const events = 'drain,kill,freeze,quorum,proxy-restart,lost-writes,planted';
const debianPackage = alone('debian-package --runtime "$RUNTIME"', 10);

/** Some run fewer rounds or cases than by default, but with the same criteria. Those that run alone keep this order. */
const chosenSteps: readonly Step[] = [
  command('types', 'npm run test:types', 1),
  command('ci', 'ETCD_RAFT_TESTDATA="$ETCD_RAFT_TESTDATA" .ci/run', 45),
  command('release-tier', 'npm run test:release', 5),
  ...seeds,
  // The upgrade, the package and a lost site.
  alone('upgrade "$PREVIOUS"', 15),
  inLane('old-data --cases cluster,encrypted-cluster', 10),
  inLane('old-data --cases plain,encrypted,memory,external --releases 0.1.0,0.2.0,0.11.0', 8),
  // It runs the commands of the manual that the package installs.
  { ...debianPackage, reads: [...debianPackage.reads, 'docs'] },
  alone('adoption', 10),
  alone('lost-site 5000', 3),
  // Applications.
  alone(`applications --routes proxy --size short --events ${events}`, 12),
  alone('applications --routes cluster --size short --events drain,kill', 5),
  inLane('logins --rounds 20 --steps cases', 180),
  inLane('logins --rounds 20 --steps removals', 45),
  inLane('logins --rounds 20 --steps installations', 5),
  inLane('logouts --rounds 20', 60),
  inLane('token-recipes 300', 3),
  inLane('toolchains linters esbuild rollup next-auth', 4),
  inLane('history-export', 3),
  alone('login-checks', 1),
  alone('express-rate', 1),
  alone('stream-libraries', 10),
  alone('messages --rounds 6', 3),
  // Overload and slow nodes.
  alone('overload --only native,scripts,proxy-mixed', 8),
  inLane('overload --smoke', 1),
  alone('slow-nodes --only leader-fsync-300,leader-cpu,follower-loss', 3),
  // Kills and partitions.
  inLane('kills --rounds 2', 2),
  inLane('mixed-history 5', 2),
  inLane('lease-history', 21),
  alone('slow-names', 2),
  alone('networks --only idle-firewall,drains', 5),
  inLane('networks --smoke', 3),
  // Disks and clocks.
  inLane('faults --rounds 2', 3),
  inLane('power-cuts 3', 2),
  inLane('temporary-data transfer limit', 5),
  inLane('temporary-data --smoke', 2),
  alone("clocks --only '3603.*restart|downtime.*3'", 4),
  // Other projects' test suites, containers, and growth over time.
  ...suiteNames.map(redisSuite),
  inLab('compose', 'docker', 6),
  inLab('kubernetes', 'kubernetes', 60),
  alone('soak --rate 70 --jobs 1 --sessions 5000 --election-ms 3000', 93),
  // Even in their smoke modes, these have fixed ports, fill a core, or time their faults.
  ...['npm-start', 'partitions', 'library-overload', 'comparison', 'proxy-restarts', 'shared-url', 'oauth2-proxy'].map(
    (name) => alone(`${name} --smoke`, 1),
  ),
];

const chosenNames = new Set(chosenSteps.map(({ name }) => name.split(' ')[0]));

/** Every other stress test runs in its smoke mode, which asserts no speed. */
export const releaseSteps: readonly Step[] = [
  ...chosenSteps,
  ...Object.entries(catalog).flatMap(([name, { smoke }]) =>
    smoke === undefined || chosenNames.has(name) ? [] : [inLane(`${name} --smoke`, 1)],
  ),
];
