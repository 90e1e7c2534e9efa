/** `npm run bench:bulk`: times the operations that handle all sessions at once. Requires Linux. */
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { command, commandIn } from '../../../e2e/src/cluster-process.ts';
import { Program } from '../../../e2e/src/program.ts';
import { UsageError } from '../arguments.ts';
import { findProgram } from '../processes.ts';
import { machineLine } from '../report.ts';
import { HoldfastServer } from './holdfast-server.ts';
import { type Options, type Path, parseOptions, type SystemName, usage } from './options.ts';
import { RedisServer } from './redis-server.ts';
import { type Metrics, Scenario, type ScenarioPorts } from './scenario.ts';
import { sizingTable, timesTable } from './tables.ts';

const holdfastOnly: readonly Path[] = ['replace', 'expiry', 'reclaim', 'merge'];

interface Result extends Metrics {
  readonly system: SystemName;
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

function rowOf(system: string, path: string, cells: readonly string[]): string {
  return `${system.padEnd(9)}${path.padEnd(8)}${cells.map((cell) => cell.padStart(11)).join('')}`;
}

/** @param ours this clone's result for the same path */
function resultLine(result: Result, ours: Result | undefined): string {
  const { system, path, seconds, cpuSeconds, memoryBytes, diskBytes, waits } = result;
  const sizes = [memoryBytes, diskBytes].map((bytes) => (bytes / 2 ** 20).toFixed(0));
  const longest = [waits?.readMs, waits?.writeMs].map((waitMs) => waitMs?.toFixed(0) ?? '-');
  let line = rowOf(system, path, [seconds.toFixed(2), cpuSeconds.toFixed(2), ...sizes, ...longest]);
  if (waits !== undefined && waits.failures > 0) line += `  ${waits.failures} probes failed`;
  if (ours === undefined || system === 'holdfast') return line;
  const ratio = (a: number, b: number) => (b === 0 ? '-' : (a / b).toFixed(2));
  return `${line}  holdfast/${system}: wall ${ratio(ours.seconds, seconds)}, CPU ${ratio(ours.cpuSeconds, cpuSeconds)}`;
}

/** Undefined if the system is not installed. */
function serverFactory(system: SystemName, options: Options, root: string): ScenarioPorts['createServer'] | undefined {
  if (system === 'redis') {
    const program = findProgram('redis-server');
    return program === undefined ? undefined : (directory, port) => new RedisServer(directory, port, program);
  }
  const { otherClone = '', sessionMemory, encryption } = options;
  const keyFile = encryption ? join(root, 'keys') : undefined;
  if (keyFile !== undefined) writeFileSync(keyFile, `${randomBytes(32).toString('hex')}\n`, { mode: 0o600 });
  const profileDirectory = options.profileDirectory && join(options.profileDirectory, system);
  if (profileDirectory !== undefined) mkdirSync(profileDirectory, { recursive: true });
  const settings = {
    command: system === 'other' ? commandIn(otherClone) : command,
    keyFile,
    sessionMemory,
    profileDirectory,
  };
  return (directory, port) => new HoldfastServer(directory, port, settings);
}

async function run(options: Options): Promise<boolean> {
  const root = mkdtempSync(join(options.directory ?? tmpdir(), 'holdfast-bench-bulk-'));
  process.on('exit', () => {
    for (const program of Program.running) void program.kill();
    rmSync(root, { recursive: true, force: true, maxRetries: 5 });
  });
  const machine = machineLine();
  const results: Result[] = [];
  const failures: { readonly system: SystemName; readonly path: Path; readonly problem: string }[] = [];
  const save = (): void => {
    if (options.jsonFile === undefined) return;
    mkdirSync(dirname(options.jsonFile), { recursive: true });
    const document = { at: new Date().toISOString(), machine, options, results, failures };
    writeFileSync(options.jsonFile, `${JSON.stringify(document, null, 2)}\n`);
  };
  save();
  print(`${machine}; ${options.sessions} sessions; writes per session: ${options.writes}`);
  print(rowOf('system', 'path', ['wall s', 'CPU s', 'memory MiB', 'disk MiB', 'read ms', 'write ms']));
  for (const system of options.systems) {
    const createServer = serverFactory(system, options, root);
    if (createServer === undefined) {
      print(`${system}: not installed, skipped`);
      continue;
    }
    const report = (metrics: Metrics): void => {
      const ours = results.find((result) => result.system === 'holdfast' && result.path === metrics.path);
      results.push({ system, ...metrics });
      print(resultLine({ system, ...metrics }, ours));
    };
    const directory = join(root, system);
    mkdirSync(directory);
    const scenario = new Scenario(options, { directory, createServer, report });
    for (const path of options.paths) {
      if (system === 'redis' && holdfastOnly.includes(path)) continue;
      await scenario.run(path).catch((error: unknown) => {
        const problem = error instanceof Error ? error.message : String(error);
        failures.push({ system, path, problem });
        print(`${rowOf(system, path, [])}FAILED: ${problem}`);
      });
      save();
    }
    await scenario.discardServers();
    rmSync(directory, { recursive: true, force: true });
  }
  const resultsOf = (name: SystemName) => results.filter(({ system }) => system === name);
  const ours = resultsOf('holdfast');
  if (ours.length > 0) print(`\n${sizingTable(ours, options.sessions)}\n\n${timesTable(ours, resultsOf('redis'))}`);
  return failures.length === 0;
}

process.once('SIGINT', () => process.exit(130));
process.once('SIGTERM', () => process.exit(143));

try {
  const options = parseOptions(process.argv.slice(2));
  if (options.help) process.stdout.write(usage);
  else process.exitCode = (await run(options)) ? 0 : 1;
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  process.stderr.write(`error: ${error.message}\n\n${usage}`);
  process.exitCode = 2;
}
