/** The health check for refused and timed-out writes. */
import type { NodeInfo } from '../node-info.ts';
import { bad, type Check, notice, type TitledFinding, warning } from './check.ts';
import type { JudgedCluster } from './cluster.ts';
import { memory } from './memory.ts';
import { disk } from './resources.ts';
import { names } from './wording.ts';

/** Any leader election can cause a few failures, so fewer than this are ignored. */
const FAILURES_MIN = 3;
const FAILED_SHARE = 0.01;
/**
 * With this many writes in progress, the cluster is reported as being at capacity. One instance of Holdfast's native
 * client library can reach this threshold, because by default it keeps up to 1,024 requests in flight.
 */
const SATURATED_WRITES = 512;
const CLIENTS = 'holdfast clients';

export const writes: Check = {
  name: 'writes',
  covers: ({ info }) => info?.writesDone !== undefined,
  summary(cluster) {
    if (cluster.storeRefusal !== undefined) return 'writes that add data are refused';
    const { done, refused, timedOut } = totalsOf(cluster);
    return `${done} completed, ${refused} refused and ${timedOut} timed out in the last 10 s`;
  },
  findings: (cluster) => (cluster.storeRefusal === undefined ? failures(cluster) : refusal(cluster)),
};

/**
 * Reports refused writes unless the disk or memory check already does. Those checks name the cause, but need reports
 * from other nodes, which may be late or missing.
 */
function refusal(cluster: JudgedCluster): TitledFinding[] {
  if ([disk, memory].some((check) => check.findings(cluster).some(({ level }) => level === 'bad'))) return [];
  const text = `The cluster refuses to store sessions: ${cluster.storeRefusal}.`;
  return [bad('stores-refused', 'Sessions cannot be stored', text)];
}

function failures(cluster: JudgedCluster): TitledFinding[] {
  const { done, refused, timedOut } = totalsOf(cluster);
  // The quorum check explains failures while there is no leader.
  if (cluster.leader === null) return [];
  const shedding = cluster.nodes.filter(({ info }) => info?.requestsShed);
  const shed = sumOf(cluster, 'requestsShed');
  if (done > 0 && shed >= Math.max(FAILURES_MIN, FAILED_SHARE * (done + shed))) {
    const text =
      `The cluster is overloaded: ${names(shedding)} refused ${shed} requests as not executed in the last 10 s, while ` +
      `${done} writes completed. Reduce the load of the busiest clients, or give the nodes more CPU or faster disks.`;
    return [warning('overloaded', 'the cluster is overloaded', text, CLIENTS)];
  }
  const failed = refused + timedOut;
  if (failed < Math.max(FAILURES_MIN, FAILED_SHARE * (done + failed))) return saturation(cluster);
  const where = names(cluster.nodes.filter(({ info }) => info?.writesRefused || info?.writesTimedOut));
  const counts = `Of ${done + failed} writes in the last 10 s, ${refused} were refused and ${timedOut} timed out, on ${where}.`;
  const [advice, command] =
    refused >= timedOut
      ? ['Find the busiest clients and reduce their load.', CLIENTS]
      : ["Check the leader's CPU and disk.", 'holdfast slowlog'];
  const text = `${counts} ${advice}`;
  if (done === 0) return [bad('writes-failing', 'Writes are failing', text, command)];
  return [warning('writes-refused', 'some writes fail', text, command)];
}

/**
 * Infers overload from the number of writes in progress. Under overload, native clients refuse excess requests without
 * sending them, so the nodes may count no failures.
 */
function saturation(cluster: JudgedCluster): TitledFinding[] {
  const pending = sumOf(cluster, 'writesPending');
  if (pending < SATURATED_WRITES) return [];
  const text =
    `The cluster is at its write capacity: ${pending} writes were in progress on average in the last 10 s. Unless this is a ` +
    'bulk load, it is overloaded, and native clients may be refusing requests with OVERLOADED.';
  return [notice('at-capacity', text, CLIENTS)];
}

function totalsOf(cluster: JudgedCluster): Record<'done' | 'refused' | 'timedOut', number> {
  const [done, refused] = [sumOf(cluster, 'writesDone'), sumOf(cluster, 'writesRefused')];
  return { done, refused, timedOut: sumOf(cluster, 'writesTimedOut') };
}

function sumOf({ nodes }: JudgedCluster, field: Extract<keyof NodeInfo, `writes${string}` | 'requestsShed'>): number {
  return nodes.reduce((total, { info }) => total + (info?.[field] ?? 0), 0);
}
