// npm run prove -- kills [--rounds N] [--workloads LIST] [--faults LIST]
import { parseArgs } from 'node:util';
import { ClusterProcess } from '../cluster-process.ts';
import { print } from '../proofs/telling.ts';
import { type Fault, faults, runWorkload } from './runner.ts';
import { transfers } from './transfers.ts';
import { increments, sessions } from './workloads.ts';

const workloads = { sessions: sessions(8), increments, transfers };
const text = { type: 'string' } as const;
const { values } = parseArgs({ options: { rounds: text, workloads: text, faults: text } });

function refuse(problem: string): never {
  console.error(`error: ${problem}`);
  process.exit(2);
}

function chosen<T>(option: 'workloads' | 'faults', all: Readonly<Record<string, T>>): [string, T][] {
  const names = values[option]?.split(',') ?? Object.keys(all);
  return names.map((name) => [name, all[name] ?? refuse(`--${option} takes ${Object.keys(all).join(', ')}`)]);
}

const rounds = Number(values.rounds ?? 10);
if (!Number.isSafeInteger(rounds) || rounds < 1) refuse('--rounds takes a positive integer');
const round = chosen<Fault>('faults', faults).map(([, fault]) => fault);
const sequence = Array.from({ length: rounds }, () => round).flat();
const selected = chosen('workloads', workloads);

await using cluster = await ClusterProcess.start(3);
for (const [name, workload] of selected) {
  const { summary } = await runWorkload(cluster, workload, sequence);
  print(`${name}, ${sequence.length} faults: ${summary}`);
}
