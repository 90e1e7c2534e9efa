/** When a node answers alone, its answer reflects every committed entry, of any term. */
import { isLinearizable, type QueryView, type ReplyTarget, type ViewQuery } from '@holdfast/protocol';
import type { LogIndex } from '@holdfast/raft';
import type { Replica } from '@holdfast/replica';
import type { SessionMachine } from '@holdfast/sessions';
import type { CommittedLog } from './committed-log.ts';
import { Violation } from './violation.ts';

/** A response that a node sent although it had not applied `index`, which was committed when the read arrived. */
interface EarlyResponse {
  readonly machine: SessionMachine;
  readonly index: LogIndex;
  /** The version of each key that was read. */
  readonly versions: ReadonlyMap<string, string>;
}

export class LeaseChecker {
  readonly #replica: Replica;
  readonly #committed: CommittedLog;
  readonly #fail: (violation: Violation) => void;
  readonly #watched = new WeakSet<SessionMachine>();
  #responses: EarlyResponse[] = [];

  /** @param onEarly counts a response that did not wait for all committed entries */
  constructor(replica: Replica, committed: CommittedLog, fail: (violation: Violation) => void, onEarly: () => void) {
    this.#replica = replica;
    this.#committed = committed;
    this.#fail = fail;
    const { requests } = replica;
    const [submitQuery, submitView] = [requests.submitQuery.bind(requests), requests.submitView.bind(requests)];
    requests.submitQuery = (query, timeoutMs, target, number) => {
      const ids = 'id' in query && typeof query.id === 'string' ? [query.id] : [];
      submitQuery(query, timeoutMs, isLinearizable(query) ? this.#watch(target, ids, onEarly) : target, number);
    };
    requests.submitView = (query, timeoutMs, target) => {
      const ids: string[] = [];
      submitView(recording(query, ids), timeoutMs, query.stale ? target : this.#watch(target, ids, onEarly));
    };
  }

  /** A node that holds a lease and lacks a committed entry is a violation even if no client happens to read. */
  check(): void {
    this.#checkResponses();
    const { raft } = this.#replica;
    const index = raft.leaseReadIndex;
    if (index === undefined) return;
    const { lastIndex } = this.#committed;
    const term = this.#committed.term(lastIndex) ?? 0;
    if (lastIndex <= index && term <= raft.lastTerm) return;
    const problem = `node ${raft.id} holds a lease up to entry ${index}/${raft.lastTerm}, and ${lastIndex}/${term} is committed`;
    throw new Violation('exclusive lease', problem);
  }

  #watch(target: ReplyTarget, ids: readonly string[], onEarly: () => void): ReplyTarget {
    const index = this.#committed.lastIndex;
    const record = (): void => {
      const { machine, raft } = this.#replica;
      if (machine.appliedIndex >= index) return;
      onEarly();
      if (ids.length === 0) this.#fail(staleRead(`node ${raft.id} answers a read of no key before entry ${index}`));
      this.#responses.push({ machine, index, versions: new Map(ids.map((id) => [id, versionOf(machine, id)])) });
      if (this.#watched.has(machine)) return;
      this.#watched.add(machine);
      const apply = machine.apply.bind(machine);
      machine.apply = (entry) => {
        this.#checkResponses();
        return apply(entry);
      };
    };
    return {
      sinceMs: target.sinceMs,
      sender: target.sender,
      reply: (...reply) => {
        record();
        target.reply(...reply);
      },
      fail: (number, failure) => {
        if (failure.code === 'NOT_FOUND') record();
        target.fail(number, failure);
      },
    };
  }

  /** Once the node has applied the entries that a response did not wait for, they must have left its keys unchanged. */
  #checkResponses(): void {
    const { machine, raft } = this.#replica;
    if (this.#responses.length === 0 || machine.restores.isMoving) return;
    const own = this.#responses.filter((response) => response.machine === machine);
    this.#responses = own.filter(({ index }) => index > machine.appliedIndex);
    for (const { index, versions } of own.filter(({ index }) => index <= machine.appliedIndex)) {
      for (const [id, version] of versions) {
        const current = versionOf(machine, id);
        if (current === version || current === UNREADABLE || version === UNREADABLE) continue;
        const problem = `node ${raft.id} has read ${JSON.stringify(id)} as ${version}; after entry ${index} it was ${current}`;
        this.#fail(staleRead(problem));
      }
    }
  }
}

const UNREADABLE = 'unreadable';

function staleRead(problem: string): Violation {
  return new Violation('a lease read is current', problem);
}

function versionOf(machine: SessionMachine, id: string): string {
  try {
    const record = machine.get(id);
    return record === undefined ? 'absent' : `revision ${record.revision}, expiry ${record.expiresAt}`;
  } catch {
    return UNREADABLE;
  }
}

/** Returns an equal query, which leaves the IDs that its last run has read in `ids`. */
function recording(query: ViewQuery, ids: string[]): ViewQuery {
  const read = (view: QueryView): object => {
    ids.length = 0;
    for (const name of ['read', 'readValue', 'tryReadValue', 'wasWrittenAfter'] as const) {
      const method: (id: string, ...rest: never[]) => unknown = view[name].bind(view);
      const recorded: typeof method = (id, ...rest) => ids.push(id) && method(id, ...rest);
      Object.assign(view, { [name]: recorded });
    }
    return query.read(view);
  };
  return Object.create(query, { read: { value: read } });
}
