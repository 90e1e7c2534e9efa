/** The units of Valkey's own test suite that ask for what Holdfast has. It is written in Tcl. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../adoption/run.ts';
import { leftOutOf, type Suite, type SuiteRun, summaryOf } from './suite.ts';

const typeUnits = ['string', 'incr', 'hash', 'set', 'list', 'list-2', 'list-3', 'zset', 'stream', 'stream-cgroups'];
const otherUnits = [
  'hyperloglog',
  'sort',
  'expire',
  'keyspace',
  'scan',
  'multi',
  'protocol',
  'pubsub',
  'pubsubshard',
  'quit',
  'scripting',
  'tracking',
];

/** These units run from a copy with one replacement. */
const replacements: Readonly<Record<string, readonly [original: string | RegExp, replacement: string]>> = {
  // It runs its tests twice under the same names, with FUNCTION and with EVAL.
  scripting: ['is_eval {0 1}', 'is_eval {1}'],
  // Its first block needs no server of its own, unlike the tests of replication behind it.
  pubsubshard: ['pubsubshard external:skip', 'pubsubshard'],
  // Holdfast has no stream nodes whose size could be set.
  stream: [/r config set stream-node-max-entries \d+/g, ''],
  'stream-cgroups': [/r config set stream-node-max-entries \d+/g, ''],
};

function prepareUnit(name: string, folder: string): string {
  const unit = `unit/${typeUnits.includes(name) ? 'type/' : ''}${name}`;
  const replacement = replacements[name];
  if (replacement === undefined) return unit;
  const text = readFileSync(join(folder, `tests/${unit}.tcl`), 'utf8');
  writeFileSync(join(folder, `tests/tmp/${name}.tcl`), text.replace(...replacement));
  return `tmp/${name}`;
}

async function runUnit(name: string, folder: string, port: number): Promise<SuiteRun> {
  const unit = prepareUnit(name, folder);
  const words = ['./runtest', '--host', '127.0.0.1', '--port', `${port}`, '--clients', '1', '--durable'];
  words.push('--single', unit, ...leftOutOf('valkey').flatMap((test) => ['--skiptest', test]));
  // These inspect Redis's memory layout, or need DEBUG, PFDEBUG, its replication stream, RDB files or values of gigabytes.
  words.push('--ignore-encoding', '--ignore-digest');
  words.push('--tags', '-needs:debug -needs:pfdebug -needs:repl -needs:save -needs:config-maxmemory -large-memory');
  const { code, stdout, stderr } = await run(words, folder, { isAllowedToFail: true });
  const reported = (kind: string) => [
    ...stdout.matchAll(new RegExp(`^\\S*\\[\\S*${kind}\\S*\\]: (.*(?:\\n\\w.*)?)`, 'gm')),
  ];
  const failed = [...reported('err'), ...reported('exception')].map(([, test = '']) => test);
  if (code !== 0 && failed.length === 0) failed.push(`${stdout.slice(-1_000)}${stderr}`);
  return {
    passed: reported('ok').length,
    failed,
    leftOut: reported('skip').length,
    skipped: reported('ignore').length,
  };
}

export const valkey: Suite = {
  name: 'valkey',
  program: 'runtest',
  async run(folder, port) {
    const runs: SuiteRun[] = [];
    for (const name of process.env.VALKEY_UNITS?.split(',') ?? [...typeUnits, ...otherUnits]) {
      const result = await runUnit(name, folder, port);
      console.log(`valkey ${name}: ${summaryOf(result)}`);
      runs.push(result);
    }
    const total = (count: Exclude<keyof SuiteRun, 'failed'>) => runs.reduce((sum, each) => sum + each[count], 0);
    const failed = runs.flatMap((each) => each.failed);
    return { passed: total('passed'), failed, leftOut: total('leftOut'), skipped: total('skipped') };
  },
};
