/** What it costs a node to measure what it does, and to tell it. */
import { cp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Client } from '@holdfast/client';
import { ClusterProcess } from '../../../e2e/src/cluster-process.ts';
import { print } from '../../../e2e/src/proofs/telling.ts';
import { sleep } from '../../../e2e/src/waiting.ts';
import { Meters } from '../../../packages/monitoring/src/index.ts';
import { systemClock } from '../../../packages/node/src/system-clock.ts';
import { operationCodes } from '../../../packages/protocol/src/index.ts';
import { type Options, parseArguments } from '../arguments.ts';
import { buildClient } from '../client-pool.ts';
import { cpuUsOf } from '../cpu.ts';
import { freePorts } from '../free-port.ts';
import { measureSystem } from '../measure.ts';
import type { Workload } from '../model.ts';
import { Scene } from '../processes.ts';
import { holdfast } from '../systems/holdfast.ts';
import type { RunningSystem } from '../systems/system.ts';

const SESSIONS = 1_000;
/** Requests that are metered, and those of one frame: it is timed as a whole. */
const METERED = 8_000_000;
const FRAME = 16;
/** What a node does anyway is measured for so long. */
const IDLE_MS = 5_000;
const bundle = fileURLToPath(new URL('../../../packages/cli/dist/bundle', import.meta.url));

/** Processor time of one node for each scrape, one after the other; what it takes when nobody asks is not in it. */
async function costOfScrapes(count: number): Promise<number> {
  const [port = 0] = await freePorts(1);
  await using cluster = await ClusterProcess.start(1, ['--http', `127.0.0.1:${port}`]);
  await cluster.add();
  await cluster.add();
  await using client = new Client({ nodes: cluster.addresses });
  for (let i = 0; i < SESSIONS; i += 1) await client.store(`session-${i}`, 'x'.repeat(500));
  const scrape = async () => {
    const answer = await fetch(`http://127.0.0.1:${port}/metrics`);
    if (!(await answer.text()).includes(`holdfast_sessions ${SESSIONS}`)) throw new Error('the metrics are wrong');
  };
  const cpuMs = () => (cpuUsOf([cluster.nodes[0]?.pid ?? 0]) ?? Number.NaN) / 1_000;
  const spent = async (work: () => Promise<void>) => {
    const [beganMs, before] = [performance.now(), cpuMs()];
    await work();
    return { cpuMs: cpuMs() - before, tookMs: performance.now() - beganMs };
  };
  const idle = await spent(() => sleep(IDLE_MS));
  const busy = await spent(async () => {
    for (let i = 0; i < count; i += 1) await scrape();
  });
  return (busy.cpuMs - (idle.cpuMs * busy.tookMs) / idle.tookMs) / count;
}

/** Processor time of the meters alone for one request, in µs: too little for a benchmark to tell it from chance. */
function costOfMetering(): number {
  const clock = systemClock;
  const { requests } = new Meters(() => clock.monotonicMs());
  const beganUs = process.cpuUsage().user;
  for (let frame = 0; frame < METERED / FRAME; frame += 1) {
    const receivedAtMs = clock.monotonicMs();
    const repliedAtMs = clock.monotonicMs();
    for (let i = 0; i < FRAME; i += 1) requests.served(operationCodes.get, repliedAtMs - receivedAtMs + (i % 8));
  }
  return (process.cpuUsage().user - beganUs) / METERED;
}

/** Processor time of three nodes for one request: medians of all rounds. */
interface RequestCost {
  readonly workload: Workload;
  readonly withUs: number;
  readonly withoutUs: number;
}

/**
 * Runs the benchmark on two clusters at once, one as it is, and one whose meters do nothing: whatever else the machine has
 * to do slows both down alike.
 */
async function costOfMeters(rounds: number, print: (line: string) => void): Promise<readonly RequestCost[]> {
  const options = parseArguments(
    '--seconds 3 --warm-up 1 --in-flight 256 --workloads store,get --keys 10000'.split(' '),
  );
  const clientFile = await buildClient();
  const unmetered = await withoutMeters();
  await using metered = await Contender.start(join(bundle, 'main.js'));
  await using other = await Contender.start(join(unmetered, 'main.js'));
  for (let round = 1; round <= rounds; round += 1) {
    await Promise.all([metered, other].map((one) => one.measure(options, clientFile)));
    const shown = options.workloads.map(
      (workload) => `${workload} ${metered.last(workload)} / ${other.last(workload)}`,
    );
    print(`round ${round} of ${rounds}, µs with / without meters: ${shown.join(', ')}`);
  }
  await rm(unmetered, { recursive: true });
  return options.workloads.map((workload) => ({
    workload,
    withUs: metered.medianUs(workload),
    withoutUs: other.medianUs(workload),
  }));
}

class Contender implements AsyncDisposable {
  readonly #scene: Scene;
  readonly #system: RunningSystem;
  readonly #costsUs = new Map<string, number[]>();

  private constructor(scene: Scene, system: RunningSystem) {
    this.#scene = scene;
    this.#system = system;
  }

  static async start(command: string): Promise<Contender> {
    const scene = await Scene.create('meters', undefined);
    return new Contender(scene, await holdfast('holdfast', undefined, command).start(scene, process.execPath));
  }

  async measure(options: Options, clientFile: string): Promise<void> {
    for (const { workload, serverCpuUs, errors } of await measureSystem(
      this.#system,
      this.#scene,
      options,
      clientFile,
      () => {},
    )) {
      if (errors > 0) throw new Error(`${errors} requests failed`);
      this.#costsUs.set(workload, [...(this.#costsUs.get(workload) ?? []), serverCpuUs]);
    }
  }

  last(workload: Workload): string {
    return (this.#costsUs.get(workload)?.at(-1) ?? Number.NaN).toFixed(1);
  }

  medianUs(workload: Workload): number {
    const sorted = (this.#costsUs.get(workload) ?? []).toSorted((a, b) => a - b);
    return sorted[sorted.length >> 1] ?? Number.NaN;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#system.close?.();
    await this.#scene[Symbol.asyncDispose]();
  }
}

/** What the way of a request has for the meters, in the built command, and what stands there without them. */
const metering: readonly (readonly [string, string])[] = [
  ['add(tookMs){', 'add(tookMs){return;'],
  ['served(operationCode,tookMs){', 'served(operationCode,tookMs){return;'],
  ['failed(operationCode,failureCode,tookMs){', 'failed(operationCode,failureCode,tookMs){return;'],
  ['receivedAtMs=this.#ports.clock.monotonicMs()', 'receivedAtMs=0'],
  ['#measure(replies){', '#measure(replies){return;'],
];

/** A copy of the built command that measures nothing. @returns its directory */
async function withoutMeters(): Promise<string> {
  // Beside the original, so that it finds the same packages.
  const copy = join(dirname(bundle), 'bundle-without-meters');
  await rm(copy, { recursive: true, force: true });
  await cp(bundle, copy, { recursive: true });
  let found = 0;
  for (const name of await readdir(copy)) {
    const file = join(copy, name);
    let text = await readFile(file, 'utf8');
    for (const [metered, unmetered] of metering) {
      found += text.split(metered).length - 1;
      text = text.replaceAll(metered, unmetered);
    }
    await writeFile(file, text);
  }
  if (found !== metering.length) throw new Error(`the command has ${found} of ${metering.length} places that measure`);
  return copy;
}

const METER_ROUNDS = 15;

export async function proveMetrics(scrapes: number): Promise<boolean> {
  const scrapeMs = await costOfScrapes(scrapes);
  print(`${scrapes} scrapes: ${scrapeMs.toFixed(2)} ms of processor time each`);
  const costs = await costOfMeters(METER_ROUNDS, print);
  for (const { workload, withUs, withoutUs } of costs) {
    const times = `${withUs.toFixed(1)} µs with meters, ${withoutUs.toFixed(1)} µs without`;
    print(`processor time of three nodes for a ${workload}: ${times} (medians)`);
  }
  const meteringUs = costOfMetering();
  print(`of it the meters take ${meteringUs.toFixed(3)} µs`);
  const isNoticed = ({ withUs, withoutUs }: RequestCost) => meteringUs > withUs / 100 || withUs > 1.1 * withoutUs;
  return scrapeMs <= 10 && !costs.some(isNoticed);
}
