// The clients of a stress test, in a network namespace that reaches the nodes: main.ts NAME SIZE PLACES_AS_JSON
import assert from 'node:assert/strict';
import { findAnomaly } from '../../../packages/linearizability/src/index.ts';
import { Random } from '../../../test-kit/src/random.ts';
import { assertLeaseReads } from '../leases/read-counts.ts';
import { isThroughProxy } from '../redis-route.ts';
import { print } from '../stress-tests/output.ts';
import { lies } from './lies.ts';
import { assertLinearizable, MixedHistory } from './mixed-history.ts';
import { type NodeHost, oneWayFollowers, type Partition, partitions } from './network.ts';

/** A round with fewer shows nothing. */
const acknowledgedMin = 50;

const [name, size, hosts = ''] = process.argv.slice(2);
const hasLeases = name === 'lease-history';
await using mixed = await MixedHistory.start(new Random(Date.now()).next, JSON.parse(hosts) as NodeHost[], {
  hasLeases,
});
const faults = [...partitions, ...(hasLeases ? oneWayFollowers : []), undefined];
const endMs = performance.now() + 1_000 * Number(size);
for (let round = 0; hasLeases ? performance.now() < endMs : round < Number(size); round += 1) {
  const partition = faults[round % faults.length];
  const hasTransactions = name === 'redis-order' || (hasLeases && round % 4 === 1);
  const summary = await (hasTransactions ? checkTransactions : checkOperations)(partition);
  print(`${round + 1}, ${partition?.name ?? 'the leader is frozen'}: ${summary}`);
}
if (hasLeases) print(assertLeaseReads(await mixed.readCounts()));
for (const [planted, lie] of name === 'redis-order' ? [] : Object.entries(lies)) {
  assert.equal((await mixed.withLies(lie)).result.verdict, 'violation', `a planted ${planted} was not detected`);
}

async function checkOperations(partition: Partition | undefined): Promise<string> {
  return assertLinearizable(await mixed.underFaults(partition));
}

async function checkTransactions(partition: Partition | undefined): Promise<string> {
  const history = await mixed.transactionsUnderFaults(partition);
  const acknowledged = history.filter(({ status }) => status === 'ok').length;
  assert.equal(findAnomaly(history), undefined);
  assert.ok(acknowledged >= acknowledgedMin, `only ${acknowledged} transactions were acknowledged`);
  const unknown = history.filter(({ status, description }) => status === 'unknown' && !/^expiry/.test(description));
  if (isThroughProxy) assert.deepEqual(unknown, [], 'a proxy must hide every single failure');
  return `${acknowledged} of ${history.length} acknowledged, ${unknown.length} unknown: no anomaly`;
}
