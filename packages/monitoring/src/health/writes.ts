/** Whether writes succeed, whatever the cause if they do not. */
import { bad, type Check, type Found, warning } from './check.ts';
import type { JudgedCluster } from './cluster.ts';
import { memory } from './memory.ts';
import { disk } from './resources.ts';
import { names } from './wording.ts';

/** Fewer failures happen in any leader election. */
const FAILURES_MIN = 3;
const FAILED_SHARE = 0.01;

export const writes: Check = {
  name: 'writes',
  covers: ({ facts }) => facts?.writesDone !== undefined,
  summary(cluster) {
    if (cluster.storeRefusal !== undefined) return 'writes that add data are refused';
    const { done, refused, timedOut } = totalsOf(cluster);
    return `${done} completed, ${refused} refused and ${timedOut} timed out in the last 10 s`;
  },
  findings: (cluster) => (cluster.storeRefusal === undefined ? failures(cluster) : refusal(cluster)),
};

/** The checks that name the cause depend on reports of other nodes, which may be late or missing. */
function refusal(cluster: JudgedCluster): Found[] {
  if ([disk, memory].some((check) => check.findings(cluster).some(({ level }) => level === 'bad'))) return [];
  const text = `The cluster refuses to store sessions: ${cluster.storeRefusal}.`;
  return [bad('stores-refused', 'Sessions cannot be stored', text)];
}

function failures(cluster: JudgedCluster): Found[] {
  const { done, refused, timedOut } = totalsOf(cluster);
  // The quorum check explains those.
  if (cluster.leader === null) return [];
  const failed = refused + timedOut;
  if (failed < Math.max(FAILURES_MIN, FAILED_SHARE * (done + failed))) return [];
  const where = names(cluster.nodes.filter(({ facts }) => facts?.writesRefused || facts?.writesTimedOut));
  const counts = `Of ${done + failed} writes in the last 10 s, ${refused} were refused and ${timedOut} timed out, on ${where}.`;
  const [advice, command] =
    refused >= timedOut
      ? ['Find the busiest clients and reduce their load.', 'holdfast clients']
      : ["Check the leader's CPU and disk.", 'holdfast slowlog'];
  const text = `${counts} ${advice}`;
  if (done === 0) return [bad('writes-failing', 'Writes are failing', text, command)];
  return [warning('writes-refused', 'some writes fail', text, command)];
}

function totalsOf({ nodes }: JudgedCluster): Record<'done' | 'refused' | 'timedOut', number> {
  const sum = (fact: 'writesDone' | 'writesRefused' | 'writesTimedOut') =>
    nodes.reduce((total, { facts }) => total + (facts?.[fact] ?? 0), 0);
  return { done: sum('writesDone'), refused: sum('writesRefused'), timedOut: sum('writesTimedOut') };
}
