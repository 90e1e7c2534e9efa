/** Logs users in and out without a pause, and compares the history of ended sessions with what was acknowledged. */
import assert from 'node:assert/strict';
import { Client } from '@holdfast/client';
import { sleep } from '../../../test-kit/src/waiting.ts';
import type { NodeProcess } from '../cluster-process.ts';

export const USER_PREFIX = 'history-user-';
const USERS = 4;
const TIMEOUT_MS = 120_000;
const PAUSE_MS = 2;

export interface Comparison {
  readonly completeSince: number;
  /** The devices of the listed endings. */
  readonly listed: ReadonlySet<string>;
  /** The devices of the acknowledged endings that are not listed. All are from before `completeSince`. */
  readonly missing: readonly string[];
}

export class Logouts implements AsyncDisposable {
  readonly client: Client;
  /** By device, in the order of acknowledgement: when the session was created, and so the earliest time of its end. */
  readonly ended = new Map<string, number>();
  readonly #workers: Promise<unknown>;
  #isStopped = false;

  constructor(addresses: readonly string[]) {
    this.client = new Client({ nodes: addresses, timeoutMs: TIMEOUT_MS });
    this.#workers = Promise.all(Array.from({ length: USERS }, (_, user) => this.#run(user)));
    // `stop` reports a failure.
    this.#workers.catch(() => {});
  }

  /** Resolves to the device of a session that has ended after the call. */
  async next(): Promise<string> {
    const count = this.ended.size + USERS;
    while (this.ended.size <= count) await Promise.race([sleep(10), this.#workers]);
    return [...this.ended.keys()].at(-1) ?? assert.fail();
  }

  /** Fails if the node lists an ending twice, or lacks one of the period that it reports as complete. */
  async compare(node: NodeProcess): Promise<Comparison> {
    const acknowledged = [...this.ended];
    await using client = new Client({ nodes: [node.address], timeoutMs: TIMEOUT_MS });
    const devices: string[] = [];
    let completeSince = 0;
    for (let user = 0; user < USERS; user += 1) {
      for (let cursor: string | null | undefined; cursor !== null;) {
        const page = await client.endedSessions(`${USER_PREFIX}${user}`, { limit: 2_000, cursor });
        devices.push(...page.items.map(({ device }) => device ?? assert.fail('an ending has no device')));
        completeSince = Math.max(completeSince, page.completeSince ?? assert.fail('the history is off'));
        ({ cursor } = page);
      }
    }
    const listed = new Set(devices);
    assert.equal(listed.size, devices.length, `${node.name} lists an ending twice`);
    const missing = acknowledged.filter(([device]) => !listed.has(device));
    const claimed = missing.filter(([, createdAt]) => createdAt >= completeSince);
    assert.equal(claimed.length, 0, `${node.name} is complete since ${completeSince}, but lacks ${claimed[0]}`);
    return { completeSince, listed, missing: missing.map(([device]) => device) };
  }

  /** @throws the error of a request that has failed */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#workers;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await this.client.close();
  }

  async #run(user: number): Promise<void> {
    for (let number = 0; !this.#isStopped; number += 1) {
      const device = `${user}-${number}`;
      const options = { user: `${USER_PREFIX}${user}`, tags: [`device:${device}`] };
      const { createdAt } = await this.client.store(device, {}, options);
      await this.client.delete(device);
      this.ended.set(device, createdAt);
      await sleep(PAUSE_MS);
    }
  }
}
