// Public test suites of Redis and of its clients ask a node or a proxy, from folders of the user's: main.ts DIR [SUITE...]
import { existsSync } from 'node:fs';
import { createConnection } from 'node:net';
import { join, resolve } from 'node:path';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { ClusterProcess } from '../cluster-process.ts';
import { ProxyProcess } from '../proxy-process.ts';
import { isThroughProxy } from '../redis-route.ts';
import { type Suite, type SuiteRun, summaryOf } from './suite.ts';
import { suiteNames, suites } from './suites.ts';

const [directory, ...names] = process.argv.slice(2);
const selected = names.length === 0 ? suites : suites.filter(({ name }) => names.includes(name));
if (directory === undefined || selected.length < names.length) {
  console.error(`usage: npm run prove -- redis-suites DIR [SUITE...] [--proxy]
  DIR    has the repositories of the suites, with what they need installed
  SUITE  one of ${suiteNames.join(', ')}`);
  process.exitCode = 2;
} else {
  let passed = 0;
  let failed = 0;
  for (const suite of selected) {
    const run = await runOn(suite, join(resolve(directory), suite.name));
    if (run === undefined) {
      // A suite that was named must run.
      if (names.length > 0) failed += 1;
      continue;
    }
    passed += run.passed;
    failed += run.failed.length;
    console.log(`${suite.name}: ${summaryOf(run)}`);
    for (const test of run.failed) console.log(`  FAILED ${test}`);
  }
  // Where no suite is there, nothing is shown.
  const holds = passed > 0 && failed === 0;
  console.log(holds ? 'holds' : 'DOES NOT HOLD');
  process.exitCode = holds ? 0 : 1;
}

async function runOn(suite: Suite, folder: string): Promise<SuiteRun | undefined> {
  const program = join(folder, suite.program);
  if (!existsSync(program)) {
    console.log(`${suite.name}: skipped, since there is no ${program}`);
    return undefined;
  }
  const port = suite.port ?? (await freePort());
  if (await isTaken(port)) {
    console.log(`${suite.name}: skipped, since it asks port ${port}, which another program has`);
    return undefined;
  }
  const listen = ['--redis', `127.0.0.1:${port}`];
  await using cluster = await ClusterProcess.start(1, isThroughProxy ? [] : listen);
  await using _proxy = isThroughProxy ? await ProxyProcess.start(cluster.addresses, listen) : undefined;
  return await suite.run(folder, port);
}

function isTaken(port: number): Promise<boolean> {
  return new Promise((tell) => {
    const socket = createConnection(port, '127.0.0.1');
    socket.once('connect', () => tell(true)).once('error', () => tell(false));
    socket.once('connect', () => socket.destroy());
  });
}
