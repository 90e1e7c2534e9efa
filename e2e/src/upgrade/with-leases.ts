/** A rolling upgrade with `--lease-reads` on the nodes of both releases, under reads through every node and listener. */
import { Random } from '../../../test-kit/src/random.ts';
import { assertLeaseReads, readsBetween } from '../leases/read-counts.ts';
import { assertLinearizable, MixedHistory } from '../mixed-history/mixed-history.ts';
import { print } from '../stress-tests/output.ts';
import { untilSwitched } from './loaded-cluster.ts';
import { released } from './release.ts';

const ROUNDS_AFTER_SWITCH = 3;

/** Each round changes the leader three times, so both releases lead the mixed cluster. */
export async function upgradesWithLeases(): Promise<void> {
  await using mixed = await MixedHistory.start(new Random(Date.now()).next, [], {
    hasLeases: true,
    executable: released,
  });
  for (const node of mixed.nodes) {
    const isLast = node === mixed.nodes.at(-1);
    const round = await mixed.underUpgrade(node, isLast ? () => untilSwitched(mixed.nodes) : undefined);
    print(`leases, upgrade of ${node.name}${isLast ? ' and switch' : ''}: ${assertLinearizable(round)}`);
  }
  const before = await mixed.readCounts();
  for (let round = 0; round < ROUNDS_AFTER_SWITCH; round++)
    print(`leases, after the switch: ${assertLinearizable(await mixed.underFaults())}`);
  print(`leases, after the switch: ${assertLeaseReads(readsBetween(before, await mixed.readCounts()))}`);
}
