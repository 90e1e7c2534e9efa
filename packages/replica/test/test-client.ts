/** Sends requests straight to the replicas of a simulated cluster: nothing is forwarded or retried. */
import assert from 'node:assert/strict';
import {
  type Answers,
  type ClientCommand,
  encodeCommandBody,
  type Failure,
  operationCodes,
  type ReplyTarget,
  type RequestIdentity,
  type Session,
  type StateQuery,
  storeCommand,
} from '@holdfast/protocol';
import type { ScriptedCluster, ScriptedNode } from '../../../test-kit/src/scripted-cluster.ts';

type Outcome = { readonly ok: true; readonly answer: object } | { readonly ok: false; readonly failure: Failure };
type StoreOptions = Partial<Extract<ClientCommand, { type: 'store' }>>;

export class TestClient {
  readonly #cluster: ScriptedCluster;
  readonly #clientId: Uint8Array;
  readonly #createdMs: number;
  #sequence = 0;

  constructor(cluster: ScriptedCluster) {
    this.#cluster = cluster;
    this.#clientId = cluster.world.random.clients.bytes(16);
    this.#createdMs = cluster.needLeader().replica.clusterClock.nowMs();
  }

  next(): RequestIdentity {
    this.#sequence += 1;
    const sequence = this.#sequence;
    return { clientId: this.#clientId, createdMs: this.#createdMs, sequence, lowestUnanswered: sequence };
  }

  /** Lets no time pass, and never settles if the node dies. */
  beginWrite({ replica }: ScriptedNode, command: ClientCommand, timeoutMs = 2_000, identity = this.next()) {
    const [code, body] = [operationCodes[command.type], encodeCommandBody(command)];
    return outcomeOf((target) => replica.requests.submitWrite(identity, code, body, timeoutMs, target, 1));
  }

  beginQuery({ replica }: ScriptedNode, query: StateQuery, timeoutMs = 2_000): Promise<Outcome> {
    return outcomeOf((target) => replica.requests.submitQuery(query, timeoutMs, target, 1));
  }

  write(node: ScriptedNode, command: ClientCommand, identity = this.next()): Promise<Outcome> {
    return this.#cluster.complete(this.beginWrite(node, command, 2_000, identity));
  }

  query(node: ScriptedNode, query: StateQuery, timeoutMs?: number): Promise<Outcome> {
    return this.#cluster.complete(this.beginQuery(node, query, timeoutMs));
  }

  /** Fails unless the write succeeds. */
  async store(node: ScriptedNode, id: string, value: number | string = id, options?: StoreOptions): Promise<void> {
    revisionOf(await this.write(node, store(id, value, options)));
  }

  async read(node: ScriptedNode, id: string): Promise<string | undefined> {
    return dataOf(await this.query(node, get(id)));
  }

  /** Writes to `s0` to `s9` until the log of that node begins after `index`. Returns the number of writes. */
  async trimLog(node: ScriptedNode, index: number): Promise<number> {
    let count = 0;
    for (; count < 10 || node.stored.log.firstIndex() <= index; count += 1) {
      assert.ok(count < 200, 'the log is never trimmed');
      await this.store(node, `s${count % 10}`, `${count}`.padEnd(this.#cluster.world.profile.logKeepBytes / 4));
      await this.#cluster.run(100);
    }
    return count;
  }
}

function outcomeOf(submit: (target: ReplyTarget) => void): Promise<Outcome> {
  return new Promise((resolve) => {
    let isSettled = false;
    const settle = (outcome: Outcome) => {
      assert.ok(!isSettled, 'a request was answered twice');
      isSettled = true;
      resolve(outcome);
    };
    submit({
      reply: (_number, _operation, response) => settle({ ok: true, answer: response }),
      fail: (_number, failure) => settle({ ok: false, failure }),
    });
  });
}

export function store(id: string, value: number | string, options: StoreOptions = {}): ClientCommand {
  return { ...storeCommand(id, new TextEncoder().encode(String(value)), {}), ...options };
}

export function get(id: string): StateQuery {
  return { type: 'get', id, stale: false };
}

/** The value of an outcome of `get`: undefined for no session. Fails for any other outcome. */
export function dataOf(outcome: Outcome): string | undefined {
  if (outcome.ok) return new TextDecoder().decode((outcome.answer as Session).data);
  assert.equal(outcome.failure.code, 'NOT_FOUND');
  return undefined;
}

export function revisionOf(outcome: Outcome): number {
  assert.ok(outcome.ok, outcome.ok ? '' : `the write failed: ${JSON.stringify(outcome.failure)}`);
  return (outcome.answer as Answers['store']).revision;
}

export function codeOf(outcome: Outcome): string {
  return outcome.ok ? 'ok' : outcome.failure.code;
}
