/** `npm run simulate`: replays one seed, or runs many. */
import { openSync, writeFileSync } from 'node:fs';
import { formatHistory } from '@holdfast/linearizability';
import { runCommand, UsageError } from './command-line.ts';
import { profileOf } from './faults/profile.ts';
import { type Replay, readOptions, type Search, USAGE } from './options.ts';
import { runSeeds } from './parallel.ts';
import { explain } from './replay.ts';
import { SearchSummary } from './search-summary.ts';
import { Simulation } from './simulation.ts';
import { formatLine } from './world/trace.ts';

async function main(): Promise<number> {
  const command = readOptions(process.argv.slice(2));
  return 'seeds' in command ? search(command) : replay(command);
}

async function replay({ seed, profile: options, isTraced, historyPath }: Replay): Promise<number> {
  // Open the file first, so that a bad path fails before a long run.
  const historyFile = historyPath === undefined ? undefined : openForWriting(historyPath);
  const simulation = new Simulation(
    seed,
    profileOf(seed, options),
    isTraced ? (line) => console.log(formatLine(line)) : undefined,
  );
  const result = await simulation.run();
  if (historyFile !== undefined) writeFileSync(historyFile, formatHistory(simulation.history));
  const { traceHash, virtualMs, counts, thresholdHits, recoveryMs, violation, profile } = result;
  if (violation !== undefined) {
    console.log(await explain(result, options));
    return 1;
  }
  console.log(`seed ${seed}: every invariant held over ${(virtualMs / 1_000).toFixed(1)} virtual seconds`);
  console.log(`trace hash ${traceHash}`);
  console.log(
    `nodes ${profile.nodes}, proxies ${profile.proxies}, workload ${[profile.workload, ...profile.companions].join(' + ')}, faults: ${[...profile.faults].join(' ') || 'none'}`,
  );
  console.log(`recovered ${Math.round(recoveryMs ?? 0)} ms after the last fault; ${JSON.stringify(counts)}`);
  console.log(`threshold hits ${JSON.stringify(thresholdHits)}`);
  return 0;
}

async function search(command: Search): Promise<number> {
  const { seeds, processes, durationMs } = command;
  const isTimed = Number.isFinite(durationMs);
  console.log(
    isTimed ? `seeds from ${seeds.from}, for ${durationMs / 60_000} min` : `seeds ${seeds.from}..${seeds.to}`,
  );
  const startedAtMs = performance.now();
  const summary = new SearchSummary();
  await runSeeds(command, (report) => {
    summary.add(report);
    if (report.violation !== undefined) console.log(`${report.violation.explanation}\n`);
    if (summary.seeds % 500 === 0) console.log(summary.progress);
  });
  console.log(summary.lines(performance.now() - startedAtMs, processes).join('\n'));
  return summary.violations === 0 ? 0 : 1;
}

function openForWriting(path: string): number {
  try {
    return openSync(path, 'w');
  } catch (error) {
    throw new UsageError(`--history: ${error instanceof Error ? error.message : error}`);
  }
}

void runCommand(USAGE, main);
