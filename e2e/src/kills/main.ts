// npm run prove -- kills [--rounds N] [--workloads LIST] [--faults LIST]
import { ClusterProcess } from '../cluster-process.ts';
import { settled } from '../failure-detection/settled.ts';
import { chosen, integerOptions } from '../stress-tests/options.ts';
import { print } from '../stress-tests/output.ts';
import { type Fault, faults, runWorkload } from './runner.ts';
import { transfers } from './transfers.ts';
import { increments, sessions } from './workloads.ts';

const options = integerOptions({ rounds: 10 }, ['workloads', 'faults']);
const round = chosen<Fault>('faults', options.faults, faults).map(([, fault]) => fault);
const sequence = Array.from({ length: options.rounds }, () => round).flat();
const workloads = chosen('workloads', options.workloads, { sessions: sessions(8), increments, transfers });

await using cluster = await ClusterProcess.start(3);
await settled(cluster);
for (const [name, workload] of workloads) {
  const { summary } = await runWorkload(cluster, workload, sequence);
  print(`${name}, ${sequence.length} faults: ${summary}`);
}
