// Tier: short
import assert from 'node:assert/strict';
import type { Connection } from '../src/connections/connection.ts';
import { withdraw, withdrawOverdue } from '../src/failover/leaving.ts';
import { ClientIdentity } from '../src/identity/identity.ts';

const identity = new ClientIdentity(new Uint8Array(16));
const requests = [
  { name: 'read', operation: 'get', ids: ['a'], sentAtMs: 100 },
  { name: 'write', operation: 'store', isWrite: true, identity, sentAtMs: 101 },
  { name: 'write of an old ID', operation: 'store', isWrite: true, identity: {}, sentAtMs: 0 },
  { name: 'backup', operation: 'backup-read', ids: [], sentAtMs: 0 },
];

/** The names of the requests that `leave` takes off a connection. */
function resent(state: object, leave: (connection: Connection) => void): string {
  const names: string[] = [];
  const drain = (isRecalled: (request: object) => boolean) =>
    names.push(...requests.filter(isRecalled).map(({ name }) => name));
  const abandon = () => names.push('everything');
  leave({ requests, backups: 0, liveness: {}, drain, abandon, ...state } as unknown as Connection);
  return names.join(', ') || 'nothing';
}

describe('a client that leaves a node', () => {
  const cases = [
    ['voluntary', 'a healthy node', {}, 'nothing'],
    ['voluntary', 'a slow node', { advice: 'slow' }, 'read, write'],
    ['refusing', 'a slow node', { advice: 'slow' }, 'nothing'],
    ['slow', 'a running backup', { backups: 1 }, 'read, write'],
    ['outrun', 'no backup', {}, 'everything'],
    ['outrun', 'a running backup', { backups: 1 }, 'read, write, write of an old ID'],
    ['outrun', 'a stalled backup', { backups: 1, requests: requests.slice(3) }, 'everything'],
    ['failed', 'a running backup', { backups: 1 }, 'everything'],
  ] as const;
  for (const [reason, name, state, expected] of cases) {
    it(`for the reason "${reason}", with ${name}, resends ${expected}`, () => {
      assert.equal(
        resent(state, (connection) => withdraw(connection, reason, identity)),
        expected,
      );
    });
  }

  it('continues no backup there if the node refuses requests', () => {
    resent({ backups: 1 }, (connection) => {
      withdraw(connection, 'refusing', identity);
      assert.equal(connection.backups, 0);
    });
  });

  it('resends overdue requests once another node has a leader, and an announced stall is over', () => {
    const main = { leader: 'a', identity };
    const overdue = (state: object, next: object | undefined) =>
      resent({ timeScale: 2, inFlightBytes: 1_048_576, ...state }, (left) =>
        withdrawOverdue(left, next as Connection, 1_100),
      );
    assert.equal(overdue({ liveness: { stalledUntilMs: 1_100 } }, main), 'read');
    for (const state of [{ liveness: { stalledUntilMs: 1_101 } }, { hasEnded: true }])
      assert.equal(overdue(state, main), 'nothing');
    for (const next of [undefined, { ...main, leader: null }]) assert.equal(overdue({}, next), 'nothing');
  });
});
