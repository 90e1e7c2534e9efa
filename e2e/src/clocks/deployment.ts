import assert from 'node:assert/strict';
import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { until } from '../../../test-kit/src/waiting.ts';
import type { ClusterProcess } from '../cluster-process.ts';
import { NodeClocks } from '../node-clocks.ts';
import type { Release } from '../old-data/releases.ts';

export const SESSIONS = 100;
const ids = Array.from({ length: SESSIONS }, (_, index) => `s${index}`);

/** The error of all clocks, or that of each node's. */
type Errors = number | readonly number[];

/** A cluster with sessions and a token, whose nodes have clocks of their own. */
export class Deployment {
  readonly cluster: ClusterProcess;
  readonly clocks: NodeClocks[] = [];
  readonly #ttlMs: number;
  /** Of the median clock. */
  #errorMs = 0;
  #storedAtMs = 0;
  /** The older release that the nodes run until their first restart. Only its own programs can talk to them. */
  #release: Release | undefined;

  constructor(cluster: ClusterProcess, ttlMs: number) {
    this.cluster = cluster;
    this.#ttlMs = ttlMs;
  }

  /** What the nodes have logged since their last start. */
  get log(): string {
    return this.cluster.nodes.map(({ stderr }) => stderr).join('');
  }

  async create(errorsMs: readonly number[], release?: Release): Promise<void> {
    this.#release = release;
    for (const _ of errorsMs)
      this.clocks.push(await NodeClocks.create(await mkdtemp(join(this.cluster.directory, 'clock-'))));
    await this.set(errorsMs);
    for (const { variable } of this.clocks) await this.cluster.add([], ['env', variable], release?.command);
    await using client = this.#client();
    this.#storedAtMs = Date.now();
    await Promise.all(ids.map((id) => client.store(id, { id }, { ttlMs: this.#ttlMs })));
    await this.createToken();
  }

  async createToken(): Promise<void> {
    const words = ['token', 'create', 'web', '--role', 'app', '--expires', `${this.#ttlMs / 1_000}s`];
    await (this.#release?.run(...words, '--node', this.cluster.addresses.join()) ?? this.cluster.run(...words));
  }

  /** Sets the clocks while the nodes run, and waits until the cluster has recorded that. */
  async step(errorsMs: Errors): Promise<void> {
    await this.set(errorsMs);
    await this.followed();
  }

  /** Stops all nodes, sets the clocks, and starts the nodes again with this release. */
  async restart(errorsMs: Errors): Promise<void> {
    const { nodes } = this.cluster;
    await Promise.all(nodes.map((node) => node.stop()));
    await this.set(errorsMs);
    this.#release = undefined;
    await Promise.all(nodes.map((node) => node.restart()));
  }

  async followed(): Promise<void> {
    await using client = this.#client();
    const hasFollowed = async (): Promise<boolean> => {
      const { logTimeMs, wallOffsetMs } = await client.execute<'time'>({ type: 'time' });
      return Math.abs(logTimeMs + wallOffsetMs - Date.now() - this.#errorMs) < 1_500;
    };
    await until('the cluster follows its clocks', hasFollowed, 60_000, 500);
  }

  /** Asserts how many sessions are left, that none of them will end early, and the state of the token. */
  async expect(sessions: number, token: 'active' | 'expired'): Promise<void> {
    await using client = this.#client();
    const left = (await Promise.all(ids.map((id) => client.get(id)))).flatMap((session) => session ?? []);
    const { logTimeMs } = await client.execute<'time'>({ type: 'time' });
    const earliestMs = Math.min(...left.map(({ metadata }) => Number(metadata.expiresAt) - logTimeMs));
    const state = /\b(active|expired)\b/.exec(await this.cluster.run('token', 'list'))?.[1];
    console.log(`  ${left.length} of ${SESSIONS} sessions are left, and the token is ${state}`);
    assert.deepEqual([left.length, state], [sessions, token]);
    assert.ok(
      earliestMs > this.#ttlMs - (Date.now() - this.#storedAtMs) - 2_000,
      `a TTL has only ${earliestMs} ms left`,
    );
  }

  async set(errorsMs: Errors): Promise<void> {
    const each = typeof errorsMs === 'number' ? this.clocks.map(() => errorsMs) : [...errorsMs];
    await Promise.all(this.clocks.map((clock, index) => clock.set(each[index] ?? 0)));
    this.#errorMs = each.sort((a, b) => a - b)[each.length >> 1] ?? 0;
  }

  #client(): Client {
    return new (this.#release?.Client ?? Client)({ nodes: this.cluster.addresses, timeoutMs: 60_000 });
  }
}

export interface Case {
  readonly name: string;
  /** Of each node's clock at the first start. */
  readonly errorsMs: readonly number[];
  /** Of all nodes at the first start. Default: this build. */
  readonly release?: string;
  readonly ttlMs?: number;
  readonly run: (deployment: Deployment) => Promise<void>;
}
