/** `npm run bench`: a real three-node cluster, measured beside the peers that are installed. */
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { type Options, parseArguments, usage } from './arguments.ts';
import { buildClient } from './client-pool.ts';
import { measureSystem } from './measure.ts';
import type { Measurement, SystemName } from './model.ts';
import { findProgram, Scene } from './processes.ts';
import { measureRealistic } from './realistic/measure.ts';
import { machineLine, mediansOf, ratioLine, ratiosOf, tableHead, tableRow } from './report.ts';
import { runBenchmark } from './run-benchmark.ts';
import { systemOf } from './systems/catalog.ts';
import { type Contender, measureInTurns } from './turns.ts';

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

/** Starts the systems that are installed, each in a scene of its own, and measures them once all run. */
async function run(
  [name, ...others]: readonly SystemName[],
  options: Options,
  started: readonly Contender[] = [],
): Promise<Measurement[]> {
  if (name === undefined) return measure(started, options);
  const system = await systemOf(name, options.otherClone);
  const program = system.program === undefined ? process.execPath : findProgram(system.program);
  if (program === undefined) {
    print(`${name}: not installed, skipped`);
    return run(others, options, started);
  }
  const clientFile = await buildClient(name === 'other' ? options.otherClone : undefined);
  await using scene = await Scene.create(name, options.directory);
  const running = await system.start(scene, program);
  print(`${name}: three nodes; an acknowledged write is ${running.durability}`);
  try {
    return await run(others, options, [...started, { system: running, scene, clientFile }]);
  } finally {
    await running.close?.();
  }
}

async function measure(contenders: readonly Contender[], options: Options): Promise<Measurement[]> {
  const measurements: Measurement[] = [];
  const note = (measurement: Measurement) => {
    measurements.push(measurement);
    print(tableRow(measurement));
  };
  if (options.isRealistic) for (const contender of contenders) note(await measureRealistic(contender, options));
  else if (options.inTurns) for await (const measurement of measureInTurns(contenders, options)) note(measurement);
  else
    for (const { system, scene, clientFile } of contenders)
      await measureSystem(system, scene, options, clientFile, note);
  return measurements;
}

async function main(): Promise<number> {
  const options = parseArguments(process.argv.slice(2));
  if (options.help) {
    process.stdout.write(usage);
    return 0;
  }
  const machine = machineLine();
  print(`${machine}; ${options.keys} sessions of 36-byte ids and 512-byte values`);
  print(`warm-up ${options.warmUpSeconds} s, then ${options.seconds} s each; servers and clients share this machine`);
  print(tableHead);
  const measurements: Measurement[] = [];
  const failures: { readonly system: SystemName; readonly problem: string }[] = [];
  const measureAll = async (rate: number | undefined): Promise<void> => {
    for (const names of options.inTurns ? [options.systems] : options.systems.map((name) => [name])) {
      try {
        measurements.push(...(await run(names, { ...options, rate })));
      } catch (error) {
        const problem = error instanceof Error ? error.message : String(error);
        for (const system of names) failures.push({ system, problem });
        process.stderr.write(`error: ${names.join(', ')}: ${problem}\n`);
      }
    }
  };
  let { rate } = options;
  if (options.isRealistic && rate === undefined) {
    await measureAll(undefined);
    if (failures.length > 0) return 1;
    rate = Math.ceil(Math.min(...measurements.map(({ operationsPerSecond }) => operationsPerSecond)) / 2);
    print(`half of the lowest peak: ${rate} requests per second`);
  }
  // Systems alternate, because the speed of a shared machine changes within minutes.
  for (let round = 1; round <= options.rounds; round += 1) {
    if (options.rounds > 1) print(`round ${round} of ${options.rounds}`);
    await measureAll(rate);
  }
  const medians = mediansOf(measurements);
  if (options.rounds > 1) {
    print(`medians of ${options.rounds} rounds`);
    for (const median of medians) print(tableRow(median));
  }
  const ratios = ratiosOf(medians);
  for (const ratio of ratios) print(ratioLine(ratio));
  if (options.jsonFile !== undefined) {
    await mkdir(dirname(options.jsonFile), { recursive: true });
    const document = { at: new Date().toISOString(), machine, options, measurements, medians, ratios, failures };
    await writeFile(options.jsonFile, `${JSON.stringify(document, null, 2)}\n`);
    print(`written: ${options.jsonFile}`);
  }
  const broken = measurements.some(({ errors }) => errors > 0);
  return failures.length > 0 || broken ? 1 : 0;
}

await runBenchmark(main, usage);
