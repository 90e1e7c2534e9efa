/** Counts the elections of a cluster without faults: at full load, and with its members 100 ms apart. */
import assert from 'node:assert/strict';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Client } from '@holdfast/client';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { ClusterProcess, command, commandIn, rotations } from '../cluster-process.ts';
import { markdownTable } from '../markdown-table.ts';
import { type Relay, startRelay } from '../relay.ts';
import { assertSpeed } from '../stress-tests/criteria.ts';
import { chosen, integerOptions } from '../stress-tests/options.ts';
import { print } from '../stress-tests/output.ts';
import { settled } from './settled.ts';

interface Build {
  readonly name: string;
  readonly command: string;
  readonly Client: typeof Client;
}

interface Scenario {
  readonly roundTripMs: number;
  /** For each of three clients. */
  readonly inFlight: number;
}

const scenarios: Readonly<Record<string, Scenario>> = {
  load: { roundTripMs: 0, inFlight: 512 },
  distance: { roundTripMs: 100, inFlight: 32 },
};
const SESSIONS = 100_000;
const data = 'x'.repeat(512);

const options = integerOptions({ minutes: 10, seconds: Number.MAX_SAFE_INTEGER }, ['beside', 'only']);
const durationMs = 1_000 * Math.min(60 * options.minutes, options.seconds);

async function buildIn(directory: string): Promise<Build> {
  const clone = resolve(process.env.INIT_CWD ?? '.', directory);
  const library: Pick<Build, 'Client'> = await import(pathToFileURL(join(clone, 'packages/client/dist/index.js')).href);
  return { name: directory, command: commandIn(clone), Client: library.Client };
}

async function run(build: Build, { roundTripMs, inFlight }: Scenario) {
  const relays: Relay[] = [];
  const clients: Client[] = [];
  await using cluster = await ClusterProcess.start(0);
  try {
    const addresses: string[] = [];
    while (addresses.length < 3) {
      const address = `127.0.0.1:${await freePort()}`;
      if (roundTripMs > 0) relays.push(await startRelay(address, 0));
      await cluster.add(['--listen', address, '--advertise', relays.at(-1)?.address ?? address], [], build.command);
      addresses.push(address);
    }
    const { term } = await settled(cluster);
    for (const relay of relays) relay.roundTripMs = roundTripMs;
    clients.push(...rotations(addresses).map((nodes) => new build.Client({ nodes })));
    const counts = { served: 0, failed: 0 };
    const untilMs = performance.now() + durationMs;
    const work = async (client: Client): Promise<void> => {
      while (performance.now() < untilMs) {
        const id = `s${Math.floor(SESSIONS * Math.random())}`;
        const request = Math.random() < 0.5 ? client.store(id, data) : client.get(id);
        counts[
          await request.then(
            () => 'served' as const,
            () => 'failed' as const,
          )
        ] += 1;
      }
    };
    await Promise.all(clients.flatMap((client) => Array.from({ length: inFlight }, () => work(client))));
    assert.ok(counts.served > 0);
    return { ...counts, elections: (await settled(cluster)).term - term };
  } finally {
    await Promise.all(clients.map((client) => client.close()));
    for (const relay of relays) relay[Symbol.dispose]();
  }
}

const builds = [{ name: 'this build', command, Client }, ...(options.beside ? [await buildIn(options.beside)] : [])];
const rows = [['scenario', 'build', 'elections', 'requests/s', 'failed']];
let hasMore = false;
for (const [name, scenario] of chosen('only', options.only, scenarios)) {
  const counted: number[] = [];
  for (const build of builds) {
    const { elections, served, failed } = await run(build, scenario);
    counted.push(elections);
    rows.push([name, build.name, String(elections), ((1_000 * served) / durationMs).toFixed(0), String(failed)]);
  }
  const [own = 0, other = 0] = counted;
  hasMore ||= own > other;
}
print(markdownTable(rows, 2));
assertSpeed(!hasMore, 'this build had more elections');
