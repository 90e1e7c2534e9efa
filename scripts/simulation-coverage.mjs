// Branch coverage of the product under simulation alone. The argument, 200 by default, is the number of seeds.
import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { resolve, sep } from 'node:path';

const packages = [
  'raft',
  'node',
  'frontend',
  'replica',
  'sessions',
  'tables',
  'logins',
  'redis',
  'proxy',
  'client',
  'storage',
  'backup',
];
const areas = packages.map((name) => `${name}/src`);
const directory = 'coverage/simulation';
const seeds = Number(process.argv[2] ?? 200);

rmSync(directory, { recursive: true, force: true });
const env = { ...process.env, NODE_V8_COVERAGE: `${directory}/raw` };
const command = ['packages/simulation/dist/main.js', '--processes', '1', '--seeds', `1..${seeds}`];
execFileSync(process.execPath, command, { env, stdio: 'inherit' });

const report = [
  ...['node_modules/c8/bin/c8.js', 'report', '--temp-directory', `${directory}/raw`, '--reports-dir', directory],
  ...['--reporter', 'text', '--reporter', 'json-summary', '--exclude-after-remap'],
  ...areas.flatMap((area) => ['--include', `packages/${area}/**`]),
];
execFileSync(process.execPath, report, { stdio: 'inherit' });

const files = Object.entries(JSON.parse(readFileSync(`${directory}/coverage-summary.json`, 'utf8')));
for (const area of areas) {
  const own = files.filter(([path]) => path.startsWith(resolve('packages', area) + sep));
  const sum = (key) => own.reduce((total, [, { branches }]) => total + branches[key], 0);
  console.log(`${area}: ${((100 * sum('covered')) / sum('total')).toFixed(1)}% of ${sum('total')} branches`);
}
