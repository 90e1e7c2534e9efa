import assert from 'node:assert/strict';
import { type Failure, type FailureCode, type Reporter, type Request, RequestError } from '@holdfast/protocol';
import type { AdminClient, ProcedurePorts } from '../src/procedures/index.ts';

/** How a member differs from a healthy voter. */
export interface Condition extends Partial<Reporter> {
  readonly name?: string;
  readonly role?: string;
  /** What gossip says. */
  readonly state?: string;
  readonly disk?: string;
  readonly appliedIndex?: number | null;
  readonly commitIndex?: number;
  readonly term?: number;
  readonly leader?: string | null;
  readonly clusterId?: string;
  /** The codes of the findings about it. */
  readonly findings?: readonly string[];
  /** The members whose last answer to its pings is a minute old. */
  readonly cutFrom?: readonly number[];
  /** The procedure cannot connect to it. */
  readonly isHidden?: boolean;
}

const START_MS = 100_000;

/** The ports of a procedure that runs on n1, the leader. Time passes only when the procedure sleeps. */
export class FakeCluster implements ProcedurePorts {
  readonly client = this.#clientOf(1);
  /** The requests that change something, as their fields' values. */
  readonly changes: string[] = [];
  readonly timeoutsMs: (number | undefined)[] = [];
  /** Called before each request, which fails if this returns a code. */
  onRequest: (request: Request, nodeId: number) => FailureCode | false | undefined = () => undefined;
  elapsedMs = 0;
  connections = 0;
  leader = 'n1';
  readonly #conditions: Condition[];

  constructor(conditions: Readonly<Record<number, Condition>> = {}, size = 3) {
    this.#conditions = Array.from({ length: size }, (_, index) => conditions[index + 1] ?? {});
  }

  readonly monotonicMs = (): number => START_MS + this.elapsedMs;

  readonly sleep = async (durationMs: number): Promise<void> => {
    this.elapsedMs += durationMs;
    assert.ok(this.elapsedMs < 30_000, 'the procedure ends');
  };

  readonly connectTo = async (address: string): Promise<AdminClient> => {
    this.connections += 1;
    return this.#clientOf(Number(address.slice(1)));
  };

  /** The IDs of the members that are marked as drained. */
  get drainedIds(): number[] {
    return this.#conditions.flatMap(({ findings }, index) => (findings?.includes('node-drained') ? [index + 1] : []));
  }

  set(nodeId: number, condition: Condition): undefined {
    this.#conditions[nodeId - 1] = { ...this.#conditions[nodeId - 1], ...condition };
  }

  #clientOf(nodeId: number): AdminClient {
    const execute = async (request: Request, options?: { timeoutMs?: number }) => {
      if (!['members', 'status', 'overview'].includes(request.type)) {
        this.changes.push(Object.values(request).join(' ').trim());
        this.timeoutsMs.push(options?.timeoutMs);
      }
      const code = this.#conditions[nodeId - 1]?.isHidden ? 'NOT_READY' : this.onRequest(request, nodeId);
      if (code) throw new RequestError({ code, problem: 'refused' } as Failure);
      return this.#respond(request, nodeId);
    };
    return { execute, close: async () => void this.connections-- } as AdminClient;
  }

  #respond(request: Request, ownId: number): object {
    const items = this.#conditions.map((condition, index) => {
      const nodeId = index + 1;
      return { name: `n${nodeId}`, role: 'voter', ...condition, nodeId, peerId: `p${nodeId}`, address: `@${nodeId}` };
    });
    const own = { clusterId: 'c', term: 5, leader: this.leader, ...this.#conditions[ownId - 1] };
    if (request.type === 'drain') this.set(request.nodeId, { findings: request.forMs > 0 ? ['node-drained'] : [] });
    if (request.type === 'step-down') this.leader = `n${request.to ?? 2}`;
    if (request.type === 'status') {
      const nodes = items.map((item) => ({
        state: 'up',
        appliedIndex: 9,
        ...item,
        role: item.name === own.leader ? 'leader' : 'follower',
      }));
      return { commitIndex: 8, ...own, nodes };
    }
    if (request.type !== 'overview') return { items, leader: this.leader };
    const findings = items.flatMap(({ name, nodeId, findings = [] }) =>
      findings.map((code) => ({ code, text: `${name} has ${code}`, nodeId })),
    );
    const voterIds = items.filter(({ role }) => role === 'voter').map(({ nodeId }) => nodeId);
    const links = items.map(({ nodeId }) => ({ nodeId, ageMs: own.cutFrom?.includes(nodeId) ? 60_000 : 0 }));
    const reporter = { nodeId: ownId, notReady: null, refusesStores: false, voterIds, links, ...own };
    return { overview: { ...own, verdict: { findings }, reporter } };
  }
}
