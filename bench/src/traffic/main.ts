/** `npm run bench:traffic`: session traffic on Holdfast, another clone, Redis, etcd and a bare Node.js cluster. */
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { buildEtcdClient } from '../../../e2e/src/etcd/client.ts';
import { buildClient, ClientProcess, type LoadGenerator } from '../client-process.ts';
import { EtcdGenerator } from '../drivers/etcd.ts';
import type { Measurement, SystemName } from '../model.ts';
import { findProgram, Scene } from '../processes.ts';
import { machineLine, tableHead, tableRow } from '../report.ts';
import { runBenchmark } from '../run-benchmark.ts';
import { systemOf } from '../systems/catalog.ts';
import type { RunningSystem } from '../systems/system.ts';
import { measureRow, type Side } from './measure.ts';
import { type Options, parseOptions, usage } from './options.ts';
import { appliesTo, isProxied, type Row } from './rows.ts';
import { trafficTable } from './table.ts';

/** What a cached session occupies besides its value: 124 bytes, its ID, and the allocator's rounding. */
const SESSION_OVERHEAD_BYTES = 192;

type ClientFiles = Partial<Record<SystemName, string>> & { readonly holdfast: string };

async function flagsOf(row: Row, name: SystemName, { valueBytes }: Options, directory: string): Promise<string[]> {
  const { cachedShare, keys, hasLease, storage } = row;
  const keyFile = join(directory, 'keys');
  if (storage === 'encrypted' || isProxied(row))
    await writeFile(keyFile, `${randomBytes(32).toString('hex')}\n`, { mode: 0o600 });
  const cacheBytes = Math.round((cachedShare ?? 0) * keys * (valueBytes + SESSION_OVERHEAD_BYTES));
  return [
    ...(cachedShare === undefined ? [] : ['--session-memory', `${cacheBytes}`]),
    ...(hasLease === true && name === 'holdfast' ? ['--lease-reads'] : []),
    ...(storage === 'encrypted' ? ['--encryption-key-file', keyFile] : []),
    ...(isProxied(row) ? ['--token-file', keyFile] : []),
    ...(storage === 'compressed' ? ['--compression-threshold', '1'] : []),
  ];
}

/** Groups consecutive rows that can share their servers. A row that limits memory needs its own. */
function stagesOf(rows: readonly Row[]): [Row, ...Row[]][] {
  const needsOf = (row: Row): string => {
    const { roundTripMs = 0, hasLease, cachedShare, storage, name, group } = row;
    return cachedShare === undefined ? `${roundTripMs} ${hasLease} ${storage} ${isProxied(row) && group}` : name;
  };
  const stages: [Row, ...Row[]][] = [];
  for (const row of rows) {
    const last = stages.at(-1);
    if (last !== undefined && needsOf(last[0]) === needsOf(row)) last.push(row);
    else stages.push([row]);
  }
  return stages;
}

async function* measureStage(rows: [Row, ...Row[]], options: Options, files: ClientFiles): AsyncGenerator<Measurement> {
  const [first] = rows;
  const scenes: Scene[] = [];
  const running: RunningSystem[] = [];
  const clients: LoadGenerator[] = [];
  const start = async (name: SystemName): Promise<Side[]> => {
    const definition = await systemOf(
      name,
      options.otherClone,
      (directory) => flagsOf(first, name, options, directory),
      isProxied(first) ? Number(options.through === 'follower') : undefined,
    );
    const program = definition.program === undefined ? process.execPath : findProgram(definition.program);
    if (program === undefined) {
      console.error(`${name}: not installed, skipped`);
      return [];
    }
    if (name === 'etcd' && findProgram('go') === undefined) {
      console.error('etcd: its client needs Go, which is not installed; skipped');
      return [];
    }
    const delays = { roundTripMs: first.roundTripMs ?? 0, fsyncMs: options.fsyncMs };
    const scene = await Scene.create(name, options.directory, delays);
    scenes.push(scene);
    const system = await definition.start(scene, program);
    running.push(system);
    const client =
      name === 'etcd' ? new EtcdGenerator(await buildEtcdClient()) : new ClientProcess(files[name] ?? files.holdfast);
    clients.push(client);
    return [{ system, scene, client, warm: new Set() }];
  };
  const starts = options.systems.filter((name) => rows.some((row) => appliesTo(row, name))).map(start);
  try {
    const sides = (await Promise.all(starts)).flat();
    for (const row of rows)
      yield* measureRow(
        row,
        sides.filter(({ system }) => appliesTo(row, system.name)),
        options,
      );
  } finally {
    await Promise.allSettled(starts);
    await Promise.all([
      ...clients.map((client) => client[Symbol.asyncDispose]()),
      ...running.map((system) => system.close?.()),
    ]);
    await Promise.all(scenes.map((scene) => scene[Symbol.asyncDispose]()));
  }
}

/** One table for each group. */
function tablesOf(rows: readonly Row[], measurements: readonly Measurement[]): string {
  const measured = rows.filter(({ name }) => measurements.some(({ workload }) => workload === name));
  const groups = [...new Set(measured.map(({ group }) => group))];
  const tableOf = (group: string) =>
    trafficTable(
      measured.filter((row) => row.group === group),
      measurements,
    );
  return groups.map((group) => `\n${tableOf(group)}\n`).join('');
}

async function main(): Promise<number> {
  const options = parseOptions(process.argv.slice(2));
  if (options.help) {
    process.stdout.write(usage);
    return 0;
  }
  const { otherClone, rows } = options;
  const files = {
    holdfast: await buildClient(),
    ...(otherClone === undefined ? {} : { other: await buildClient(otherClone) }),
  };
  console.error(`${machineLine()}\n${tableHead}`);
  const measurements: Measurement[] = [];
  let hasFailed = false;
  for (const stage of stagesOf(rows)) {
    try {
      for await (const measurement of measureStage(stage, options, files)) {
        measurements.push(measurement);
        console.error(tableRow(measurement));
      }
    } catch (error) {
      hasFailed = true;
      console.error(
        `error: ${stage.map(({ name }) => name).join(', ')}: ${error instanceof Error ? error.message : error}`,
      );
    }
  }
  process.stdout.write(tablesOf(rows, measurements));
  if (options.markdownFile !== undefined) {
    await writeFile(
      options.markdownFile,
      tablesOf(
        rows,
        measurements.filter(({ system }) => system !== 'other'),
      ),
    );
  }
  return hasFailed || measurements.some(({ errors }) => errors > 0) ? 1 : 0;
}

await runBenchmark(main, usage);
