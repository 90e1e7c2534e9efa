import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { judge, judgedStatus } from '@holdfast/monitoring';
import { type ClusterStatus, problemOf, type Request, RequestError } from '@holdfast/protocol';
import { SafeDrain } from '../src/drain/safe-drain.ts';
import type { SessionClient } from '../src/io.ts';

const GOSSIP_DELAY_MS = 2_000;

class Voter {
  readonly name: string;
  isUp = true;
  isReachable = true;
  appliedIndex = 90;
  markedAtMs = Number.POSITIVE_INFINITY;

  constructor(name: string) {
    this.name = name;
  }
}

/** Voters in virtual time. Requests take a random time, and marks reach the other nodes late. */
class Cluster {
  readonly voters: Voter[];
  readonly reports: string[] = [];
  nowMs = 0;
  #seed: number;
  readonly #timers: { atMs: number; fire: () => void }[] = [];

  constructor(size: number, seed = 1) {
    this.voters = Array.from({ length: size }, (_, index) => new Voter(`n${index + 1}`));
    this.#seed = seed;
  }

  get marked(): string[] {
    return this.voters.filter(({ markedAtMs }) => markedAtMs <= this.nowMs).map(({ name }) => name);
  }

  voter(name: string): Voter {
    return this.voters.find((voter) => voter.name === name) ?? assert.fail(name);
  }

  readonly sleep = (durationMs: number): Promise<void> =>
    new Promise((fire) => this.#timers.push({ atMs: this.nowMs + durationMs, fire }));

  async run<T>(work: Promise<T>): Promise<T> {
    work.catch(() => {});
    for (;;) {
      await setImmediate();
      const timer = this.#timers.sort((left, right) => left.atMs - right.atMs).shift();
      if (timer === undefined) return work;
      this.nowMs = timer.atMs;
      timer.fire();
    }
  }

  /** @returns `ok`, or why it was refused */
  drain(name: string, waits = false): Promise<string> {
    const ports = {
      client: this.#client(name),
      connectTo: async (address: string) => this.#client(address),
      monotonicMs: () => this.nowMs,
      sleep: this.sleep,
    };
    const member = { nodeId: Number(name.slice(1)), name, peerId: name, address: name, role: 'voter' } as const;
    const report = (message: string) => this.reports.push(message);
    const request = { member, forMs: 600_000, waits, timeoutMs: waits ? 300_000 : 5_000, report };
    return new SafeDrain(ports, request).run().then(() => 'ok', problemOf);
  }

  #client(name: string): SessionClient {
    const execute = async (request: Request): Promise<unknown> => {
      this.#seed = (this.#seed * 48_271) % 2_147_483_647;
      await this.sleep(this.#seed % 700);
      return this.#respond(this.voter(name), request);
    };
    return { execute, close: async () => {} } as SessionClient;
  }

  #respond(self: Voter, request: Request): unknown {
    if (!self.isUp || !self.isReachable)
      throw new RequestError({ code: 'UNREACHABLE', addresses: [], problem: 'down' });
    if (request.type === 'drain') self.markedAtMs = request.forMs > 0 ? this.nowMs : Number.POSITIVE_INFINITY;
    const nodes = this.voters.map(({ name, isUp, appliedIndex }) => {
      const unknown = { lag: null, sessions: null, version: null, disk: null, backup: null };
      const state = isUp ? 'up' : 'down';
      return { ...unknown, name, peerId: name, address: name, role: 'follower', state, appliedIndex } as const;
    });
    const status: ClusterStatus = { clusterId: 'c', leader: 'n1', term: 1, commitIndex: self.appliedIndex, nodes };
    if (request.type !== 'overview') return status;
    const cluster = judgedStatus(status, this.nowMs);
    const judged = cluster.nodes.map((node) => {
      const knownAtMs = this.voter(node.name).markedAtMs + (node.name === self.name ? 0 : GOSSIP_DELAY_MS);
      return { ...node, drainedUntilMs: knownAtMs <= this.nowMs ? this.nowMs + 1_000 : null };
    });
    return { overview: { clusterId: 'c', toldBy: self.name, ...judge({ ...cluster, nodes: judged }) } };
  }
}

describe('draining safely', function () {
  this.timeout(60_000);

  it('does not count a drained or lagging voter, and keeps an earlier mark', async () => {
    const cluster = new Cluster(3);
    assert.equal(await cluster.run(cluster.drain('n3')), 'ok');
    assert.match(await cluster.run(cluster.drain('n2')), /only 1 of 3 voters would be up; n3 is drained/);
    assert.equal(await cluster.run(cluster.drain('n3')), 'ok');
    cluster.voter('n1').appliedIndex = 10;
    assert.match(await cluster.run(cluster.drain('n3')), /n1 is lagging/);
    assert.deepEqual(cluster.marked, ['n3']);
  });

  it('relies on gossip for an unreachable voter, unless it waits', async () => {
    const cluster = new Cluster(3);
    cluster.voter('n3').isReachable = false;
    assert.match(await cluster.run(cluster.drain('n2', true)), /n3 does not respond/);
    assert.equal(await cluster.run(cluster.drain('n2')), 'ok');
    assert.match(cluster.reports.at(-1) ?? '', /cannot ask n3/);
    cluster.voter('n2').isReachable = false;
    assert.match(await cluster.run(cluster.drain('n1')), /n2 is drained/);
  });

  it('does not wait in a cluster that cannot spare a voter', async () => {
    const cluster = new Cluster(2);
    assert.match(await cluster.run(cluster.drain('n2', true)), /only 1 of 2/);
    assert.deepEqual(cluster.reports, []);
  });

  for (const size of [3, 5]) {
    it(`approves a minority of ${size} simultaneous drains, and unmarks the rest`, async () => {
      for (let seed = 1; seed <= 20; seed++) {
        const cluster = new Cluster(size, seed);
        const names = cluster.voters.map(({ name }) => name);
        const results = await cluster.run(Promise.all(names.map((name) => cluster.drain(name))));
        const approved = names.filter((_, index) => results[index] === 'ok');
        assert.ok(approved.length > 0 && approved.length < size / 2, `seed ${seed}: ${results}`);
        assert.deepEqual(cluster.marked, approved);
      }
    });

    it(`restarts ${size} voters that all wait, and keeps a quorum`, async () => {
      for (let seed = 1; seed <= 10; seed++) {
        const cluster = new Cluster(size, seed);
        let absent = 0;
        const restart = async (voter: Voter): Promise<void> => {
          assert.equal(await cluster.drain(voter.name, true), 'ok');
          assert.ok(++absent < size / 2, `seed ${seed}`);
          const restarted = { isUp: true, markedAtMs: Number.POSITIVE_INFINITY, appliedIndex: 10 };
          for (const step of [{ isUp: false }, restarted, { appliedIndex: 90 }]) {
            await cluster.sleep(seed * 700);
            Object.assign(voter, step);
          }
          absent -= 1;
        };
        await cluster.run(Promise.all(cluster.voters.map(restart)));
      }
    });
  }
});
