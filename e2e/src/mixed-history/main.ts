// The clients of a stress test, in a network namespace that reaches the nodes: main.ts NAME ROUNDS PLACES_AS_JSON
import assert from 'node:assert/strict';
import { findAnomaly } from '../../../packages/linearizability/src/index.ts';
import { Random } from '../../../test-kit/src/random.ts';
import { isThroughProxy } from '../redis-route.ts';
import { print } from '../stress-tests/output.ts';
import { lies } from './lies.ts';
import { MixedHistory } from './mixed-history.ts';
import { type NodeHost, type Partition, partitions } from './network.ts';

/** A round with fewer shows nothing. */
const acknowledgedMin = 50;

const [name, rounds, hosts = ''] = process.argv.slice(2);
await using mixed = await MixedHistory.start(new Random(Date.now()).next, JSON.parse(hosts) as NodeHost[]);
const faults = [...partitions, undefined];
for (let round = 0; round < Number(rounds); round += 1) {
  const partition = faults[round % faults.length];
  const summary = await (name === 'redis-order' ? checkTransactions : checkOperations)(partition);
  print(`${round + 1}, ${partition?.name ?? 'the leader is frozen'}: ${summary}`);
}
for (const [planted, lie] of name === 'redis-order' ? [] : Object.entries(lies)) {
  assert.equal((await mixed.withLies(lie)).result.verdict, 'violation', `a planted ${planted} was not detected`);
}

async function checkOperations(partition: Partition | undefined): Promise<string> {
  const { operations, result } = await mixed.underFaults(partition);
  assert.ok(result.ok, result.verdict === 'violation' ? result.explanation : result.verdict);
  const unknown = operations.filter(({ status }) => status === 'info').length;
  return `${operations.length} operations, ${unknown} unknown: ${result.verdict}`;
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
