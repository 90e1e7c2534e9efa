import assert from 'node:assert/strict';
import { RequestError } from '@holdfast/protocol';
import type { Agreement } from '@holdfast/storage';
import type { Host } from '@holdfast/transport';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { startBootstrapServer } from '../src/bootstrap/bootstrap-server.ts';
import { checkExpect } from '../src/bootstrap/config-checks.ts';
import { findCluster } from '../src/bootstrap/find-cluster.ts';
import type { Candidate } from '../src/bootstrap/rules.ts';
import type { JoinReply } from '../src/membership/join-protocol.ts';
import { MemberDirectory } from '../src/membership/member-directory.ts';
import { PeerQueries } from '../src/rpc/peer-query.ts';
import { silentLog } from './silent-log.ts';
import { TestNetwork } from './test-network.ts';

describe('an empty node that searches for its cluster', () => {
  let clock: ManualClock;
  let network: TestNetwork;
  /** What names stand for; others for themselves. */
  let endpoints: Record<string, string[]>;
  const joinReply: JoinReply = {
    clusterId: 'old',
    nodeId: 7,
    shards: 64,
    epoch: 0,
    configurationIndex: 9,
    members: [],
  };

  beforeEach(() => {
    clock = new ManualClock();
    network = new TestNetwork(clock);
    endpoints = {};
  });

  /** A node that starts now. */
  class Starter {
    readonly host: Host;
    readonly told: string[] = [];
    readonly promised: (Agreement | null)[] = [];
    readonly requested: (readonly string[])[] = [];
    result: Agreement | JoinReply | undefined;
    failure: unknown;

    constructor(name: string, names: readonly string[], token = 'secret', more: Partial<Candidate> = {}) {
      const address = `${name}:1`;
      this.host = network.host(`key-${name}`, address, { loopback: false });
      const own = { peerId: this.host.peerId, nonce: `nonce-${name}`, name, address, machineVersion: 1 };
      const self: Candidate = { ...own, agreement: null, ...more };
      let standing = self;
      const { host } = this;
      const ports = { host, clock, token: () => new TextEncoder().encode(token) };
      startBootstrapServer({ ...ports, state: () => standing });
      findCluster({
        ...ports,
        resolveAddress: async (name) => endpoints[name] ?? [name],
        address: 'elsewhere:1',
        lastPeerIds: new Map(),
        names,
        expect: names.length,
        self,
        saveAgreement: async (agreement) => {
          this.promised.push(agreement);
          standing = { ...self, agreement };
        },
        propose: () => ({ clusterId: `by-${name}`, shards: 8 }),
        join: async (addresses) => {
          this.requested.push(addresses);
          if (this.requested.length === 1) throw new RequestError({ code: 'NO_QUORUM', problem: 'nobody leads' });
          return joinReply;
        },
        log: (_, text) => this.told.push(text),
        signal: undefined,
      }).then(
        (result) => {
          this.result = result;
        },
        (error) => {
          this.failure = error;
        },
      );
    }
  }

  it('bootstraps a cluster once all other nodes have started', async () => {
    const names = ['a:1', 'b:1', 'c:1'];
    const [a, b] = [new Starter('a', names), new Starter('b', names)];
    await clock.pass(10_000);
    assert.deepEqual([a.promised, b.promised, a.result], [[], [], undefined]);
    assert.match(
      a.told.join('\n'),
      /^waiting for 3 empty nodes.*; discovered 2, including this one; unreachable: c:1 \(.*\)$/,
    );
    const c = new Starter('c', names);
    await clock.pass(10_000);
    for (const { result, promised } of [a, b, c]) {
      assert.ok(result !== undefined && 'founders' in result);
      assert.equal(result.clusterId, 'by-a');
      assert.deepEqual(
        result.founders.map(({ nodeId, name }) => [nodeId, name]),
        [
          [2, 'a'],
          [3, 'b'],
          [4, 'c'],
        ],
      );
      assert.deepEqual(promised, [result]);
    }
    assert.equal(a.told.length, 1);
  });

  it('counts a node with two names once, and finds itself by its key', async () => {
    endpoints = { 'alias:1': ['b:1'], 'me:1': ['a:1'] };
    const a = new Starter('a', ['me:1', 'b:1', 'alias:1']);
    new Starter('b', ['a:1', 'b:1', 'alias:1']);
    await clock.pass(20_000);
    assert.equal(a.result, undefined);
    assert.deepEqual(a.told, [
      'waiting for 3 empty nodes to bootstrap a cluster; discovered 2, including this one; b:1 and alias:1 resolve to the same node',
    ]);
  });

  it('does not consider a peer gone if its name resolves to another node, as after a move', async () => {
    const initialMember = (name: string, nodeId: number) => {
      const own = { peerId: `key-${name}`, nonce: `nonce-${name}`, name, address: `${name}:1` };
      return { ...own, nodeId, machineVersion: 1 };
    };
    const initialMembers = [initialMember('a', 2), initialMember('b', 3), initialMember('c', 4)];
    const agreement = { clusterId: 'agreed', shards: 8, founders: initialMembers, isWithdrawn: false };
    endpoints = { 'b:1': ['c:1'] };
    const names = ['a:1', 'b:1', 'c:1'];
    const a = new Starter('a', names, 'secret', { agreement });
    new Starter('c', names, 'secret', { agreement });
    await clock.pass(5_000);
    assert.deepEqual([a.promised, a.result], [[], undefined]);
    endpoints = {};
    new Starter('b', names, 'secret', { agreement });
    await clock.pass(5_000);
    assert.equal(a.result, agreement);
  });

  it('joins a member, even one without the bootstrap protocol, and waits for its majority', async () => {
    const old = network.host('key-old', 'old:1', { loopback: false });
    new PeerQueries({ host: old, clock, clusterId: 'old', directory: new MemberDirectory(), log: silentLog }).start();
    const a = new Starter('a', ['a:1', 'b:1', 'old:1']);
    await clock.pass(10_000);
    assert.deepEqual([a.result, a.requested, a.promised], [joinReply, [['old:1'], ['old:1']], []]);
  });

  it('refuses a node with another token, and says so', async () => {
    const names = ['a:1', 'b:1'];
    const [a, b] = [new Starter('a', names), new Starter('b', names, 'other')];
    await clock.pass(10_000);
    assert.deepEqual([a.result, b.result], [undefined, undefined]);
    assert.match(a.told.join('\n'), /unreachable: b:1 \(.*uses a different token.*\); copy the same token file/);
  });

  it('fails with an error if waiting cannot help', async () => {
    const names = ['a:1', 'b:1'];
    new Starter('a', names, 'secret', { name: 'same' });
    const b = new Starter('b', names, 'secret', { name: 'same' });
    endpoints = { 'all:1': ['a:1', 'b:1'] };
    const c = new Starter('c', ['all:1', 'c:1']);
    await clock.pass(10_000);
    assert.match(String(b.failure), /the node at a:1 is also named same/);
    assert.match(String(c.failure), /all:1 resolves to more than one node/);
  });

  it('is refused if the expected number is unreachable, or two halves could each bootstrap a cluster', () => {
    assert.throws(() => checkExpect(3, ['a:1', 'b:1', 'a:1']), /--expect is 3, but --join lists only 2/);
    assert.throws(() => checkExpect(2, ['a:1', 'b:1', 'c:1', 'd:1']), /--expect 2 is not a majority of 4 nodes/);
    checkExpect(3, ['a:1', 'b:1', 'c:1', 'd:1']);
    checkExpect(1, ['a:1']);
  });
});
