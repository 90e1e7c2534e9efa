// npm run prove -- express-rate [TURNS]
import assert from 'node:assert/strict';
import { Agent, get } from 'node:http';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { assertSpeed } from '../stress-tests/criteria.ts';
import { print } from '../stress-tests/output.ts';
import type { App } from './app.ts';
import { expressOnOneConnection } from './frameworks/express.ts';
import { Servers } from './servers.ts';
import { Site } from './site.ts';
import { prepareWorkspace } from './workspace.ts';

const VISITORS = 50;
/** Short turns alternate, so that other work on the machine slows both sides alike. */
const TURN_MS = 500;
const WARM_UP_TURNS = 8;
const RATIO_MIN = 0.7;
const turns = Number(process.argv[2] ?? 40);
assert.ok(Number.isInteger(turns) && turns > 0, 'the number of turns must be a positive whole number');

/** Logs the visitors in. Resolves to a function that lets them open pages for one turn, and resolves to their rate. */
async function visitorsOf(app: App): Promise<() => Promise<number>> {
  const agent = new Agent({ keepAlive: true });
  const logIn = async (): Promise<() => Promise<void>> => {
    const account = await app.register();
    const cookie = [...(await app.logIn(account)).cookies].map((pair) => pair.join('=')).join('; ');
    return () =>
      new Promise((resolve, reject) => {
        get(app.origin, { agent, headers: { cookie } }, (response) => {
          let body = '';
          response.on('data', (chunk) => (body += chunk));
          response.on('end', () => (body.includes(account.name) ? resolve() : reject(new Error(body))));
        }).on('error', reject);
      });
  };
  const visitors = await Promise.all(Array.from({ length: VISITORS }, logIn));
  return async () => {
    const startMs = performance.now();
    let pages = 0;
    const visit = async (openPage: () => Promise<void>): Promise<void> => {
      for (; performance.now() < startMs + TURN_MS; pages += 1) await openPage();
    };
    await Promise.all(visitors.map(visit));
    return (pages * 1_000) / (performance.now() - startMs);
  };
}

const median = (values: readonly number[]): number => values.toSorted((a, b) => a - b)[values.length >> 1] ?? NaN;

const [plain, checked]: [number[], number[]] = [[], []];
{
  await using directory = await temporaryDirectory();
  await using servers = await Servers.start(3);
  const workspace = await prepareWorkspace(expressOnOneConnection, directory.path, 'path');
  await using site = new Site(expressOnOneConnection, workspace, servers);
  const without = await visitorsOf(await site.withoutPackage());
  const withPackage = await visitorsOf(await (await site.spawn(() => ({}))).listening());
  for (let turn = -WARM_UP_TURNS; turn < turns; turn += 1) {
    const [first, second] = [await without(), await withPackage()];
    if (turn < 0) continue;
    plain.push(first);
    checked.push(second);
  }
}
const ratio = median(checked.map((rate, turn) => rate / (plain[turn] ?? NaN)));
print(`pages a second: ${median(plain).toFixed(0)} without the package, and ${median(checked).toFixed(0)} with it`);
print(`the median ratio of ${turns} pairs of turns is ${ratio.toFixed(2)}`);
assertSpeed(ratio >= RATIO_MIN, `the ratio is below ${RATIO_MIN}`);
print('holds');
process.exit(0);
