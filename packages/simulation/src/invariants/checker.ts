import type { ConfState, LogIndex, Message, NodeId, Term } from '@holdfast/raft';
import type { Replica } from '@holdfast/replica';
import type { SessionMachine } from '@holdfast/sessions';
import type { AppendWork, Log } from '@holdfast/storage';
import { CommittedLog, type Quorums } from './committed-log.ts';
import { CountedReads } from './counted-reads.ts';
import { WorkBound } from './entry-work.ts';
import { checkMemberTable } from './identities.ts';
import { LogMatching } from './log-matching.ts';
import { LogMirror } from './log-mirror.ts';
import { checkSentMessage } from './sent-messages.ts';
import { StateDigests } from './state-digests.ts';
import { Violation } from './violation.ts';

/** The last observed state of one incarnation of a node, against which `check` compares. */
interface Seen {
  readonly nodeId: NodeId;
  readonly replica: Replica;
  machine: SessionMachine;
  term: Term;
  isLeader: boolean;
  applied: LogIndex;
  logTimeMs: number;
  /** The commit index last passed to the log. Raft's own may be newer until the event loop iteration ends. */
  commit: LogIndex;
  quorums: Quorums;
}

/**
 * Checks Raft's invariants incrementally. It wraps each node's log and state machine, and compares every append and
 * applied entry with a cluster-wide record that survives crashes. After each event, it checks only the nodes that the
 * event reached, at the cost of a few comparisons.
 */
export class Checker {
  readonly committed = new CommittedLog();
  readonly #mirrors = new Map<NodeId, LogMirror>();
  readonly #matching = new LogMatching();
  readonly #digests = new StateDigests();
  readonly #work = new WorkBound();
  readonly #reads = new CountedReads();
  /** The newest incarnation of each node. */
  readonly #seen = new Map<NodeId, Seen>();
  readonly #leaders = new Map<Term, NodeId>();
  readonly #removed = new Set<NodeId>();
  /**
   * Each node's configuration changes that are appended but not yet applied. The list is updated only when the node
   * appends another change.
   */
  readonly #openChanges = new Map<NodeId, { readonly index: LogIndex; readonly term: Term }[]>();

  mirror(nodeId: NodeId): LogMirror {
    let mirror = this.#mirrors.get(nodeId);
    if (mirror === undefined) {
      mirror = new LogMirror();
      this.#mirrors.set(nodeId, mirror);
    }
    return mirror;
  }

  /**
   * Checks a log that a node has opened, and watches all later appends.
   * @param mayHaveLostState also accepts an empty log that begins at a committed index, as after installing a snapshot
   */
  opened(nodeId: NodeId, log: Log, mayHaveLostState: boolean): void {
    const mirror = this.mirror(nodeId);
    const base = log.firstIndex() - 1;
    const isBehindSnapshot = log.lastIndex() === base && this.committed.term(base) === log.term(base);
    if (mayHaveLostState && isBehindSnapshot) mirror.wentBack();
    mirror.opened(nodeId, log);
    const append = log.append.bind(log);
    log.append = (work, done) => {
      this.#appended(nodeId, work);
      append(work, (error) => {
        if (error === undefined) mirror.madeDurable();
        done(error);
      });
    };
  }

  /** Whether any node has applied the removal of `nodeId`. */
  isRemoved(nodeId: NodeId): boolean {
    return this.#removed.has(nodeId);
  }

  /** Records that a fault rolled back the node's disk, so that its next start may lack durable entries. */
  wentBack(nodeId: NodeId): void {
    this.mirror(nodeId).wentBack();
  }

  /** Checks the state that an offline recovery has rebuilt from this node's log. */
  replayed(nodeId: NodeId, machine: SessionMachine): void {
    const { appliedIndex, appliedTerm } = machine;
    const nextTerm = this.committed.term(appliedIndex + 1);
    if (nextTerm !== undefined && this.mirror(nodeId).holds(appliedIndex + 1, nextTerm)) {
      throw new Violation('recovery keeps the whole log', `node ${nodeId} recovers only up to entry ${appliedIndex}`);
    }
    if (this.committed.term(appliedIndex) === appliedTerm) this.#digests.checkState(nodeId, machine);
  }

  begins(nodeId: NodeId, replica: Replica): Seen {
    const { raft, machine } = replica;
    const { term } = raft;
    this.#watchApply(nodeId, machine);
    const quorums = quorumsOf(replica);
    const seen: Seen = {
      nodeId,
      replica,
      machine,
      term,
      isLeader: false,
      applied: 0,
      logTimeMs: 0,
      commit: 0,
      quorums,
    };
    this.#seen.set(nodeId, seen);
    this.#newCommit(seen, this.mirror(nodeId).written.hardState.commit);
    this.check(seen);
    return seen;
  }

  sent(nodeId: NodeId, messages: readonly Message[]): void {
    const mirror = this.mirror(nodeId);
    for (const message of messages) checkSentMessage(nodeId, message, mirror);
  }

  check(seen: Seen): void {
    const { nodeId, replica } = seen;
    const { raft, machine } = replica;
    if (raft.term !== seen.term) this.#newTerm(seen);
    if (raft.isLeader !== seen.isLeader) {
      seen.isLeader = raft.isLeader;
      if (raft.isLeader) this.#newLeader(nodeId, raft.term);
    }
    if (machine !== seen.machine) {
      seen.machine = machine;
      this.#watchApply(nodeId, machine);
    }
    if (machine.appliedIndex !== seen.applied) this.#newApplied(seen);
  }

  #appended(nodeId: NodeId, work: AppendWork): void {
    const mirror = this.mirror(nodeId);
    const first = work.entries[0];
    if (first !== undefined) {
      const previousTerm = work.snapshot?.term ?? mirror.written.term(first.index - 1) ?? 0;
      this.#matching.appended(nodeId, work.entries, previousTerm);
    }
    mirror.append(nodeId, work);
    const seen = this.#seen.get(nodeId);
    const commit = work.hardState?.commit;
    if (seen !== undefined && commit !== undefined && commit !== seen.commit) this.#newCommit(seen, commit);
    if (work.entries.some(({ type }) => type !== 'EntryNormal')) this.#confChangeAppended(nodeId, work);
  }

  #confChangeAppended(nodeId: NodeId, { entries, hardState }: AppendWork): void {
    const { written } = this.mirror(nodeId);
    const applied = this.#seen.get(nodeId)?.replica.machine.appliedIndex ?? 0;
    const first = entries[0]?.index ?? 0;
    // A change that was lost in a crash or overwritten by another leader is no longer pending.
    const isOpen = ({ index, term }: { readonly index: LogIndex; readonly term: Term }) =>
      index > applied && index < first && written.term(index) === term;
    const open = (this.#openChanges.get(nodeId) ?? []).filter(isOpen);
    const term = hardState?.term ?? written.hardState.term;
    for (const { type, index, term: entryTerm } of entries) {
      if (type === 'EntryNormal') continue;
      // Only leaders are checked: a follower may receive several changes at once, some already applied elsewhere.
      if (open.length > 0 && entryTerm === term && this.#leaders.get(term) === nodeId) {
        throw new Violation(
          'one open configuration change',
          `leader ${nodeId} appends change ${index}; ${open.map((change) => change.index)} is open`,
        );
      }
      open.push({ index, term: entryTerm });
    }
    this.#openChanges.set(nodeId, open);
  }

  #watchApply(nodeId: NodeId, machine: SessionMachine): void {
    const apply = machine.apply.bind(machine);
    machine.apply = (entry) => {
      const committed = this.committed.term(entry.index);
      if (committed !== undefined && committed !== entry.term) {
        throw new Violation(
          'state-machine safety',
          `node ${nodeId} applies entry ${entry.index}/${entry.term}; elsewhere it is of term ${committed}`,
        );
      }
      const { revision } = machine;
      const applied = this.#work.apply(nodeId, machine, entry, apply);
      this.#reads.applied(nodeId, machine, entry, applied, revision);
      this.#digests.checkReplies(nodeId, applied);
      if (machine.recent.staleEffects > 0) {
        throw new Violation('the leader knows its pending keys', `entry ${entry.index} has effects of a stale read`);
      }
      return applied;
    };
    const applyConfChange = machine.applyConfChange.bind(machine);
    machine.applyConfChange = (index, term, conf) => {
      applyConfChange(index, term, conf);
      checkMemberTable(machine.members);
      for (const id of machine.removedMemberIds) this.#removed.add(id);
      const { voters, votersOutgoing, learners, learnersNext } = conf;
      const members = new Set([...voters, ...votersOutgoing, ...learners, ...learnersNext]);
      const back = machine.removedMemberIds.filter((id) => members.has(id));
      if (back.length > 0)
        throw new Violation('removed for good', `on node ${nodeId} entry ${index} brings ${back} back`);
    };
  }

  #newTerm(seen: Seen): void {
    const { term } = seen.replica.raft;
    if (term < seen.term) throw new Violation('terms grow', `node ${seen.nodeId} goes from ${seen.term} to ${term}`);
    seen.term = term;
    // A node that leads consecutive terms must be checked as a new leader in each.
    seen.isLeader = false;
  }

  #newLeader(nodeId: NodeId, term: Term): void {
    const other = this.#leaders.get(term);
    if (other !== undefined && other !== nodeId) {
      throw new Violation('election safety', `nodes ${other} and ${nodeId} both lead term ${term}`);
    }
    this.#leaders.set(term, nodeId);
    this.committed.checkLeader(nodeId, term, this.mirror(nodeId));
  }

  #newCommit(seen: Seen, commit: LogIndex): void {
    const { nodeId, replica } = seen;
    const { term, isLeader } = replica.raft;
    if (commit < seen.commit) {
      throw new Violation('commit grows', `node ${nodeId} goes from ${seen.commit} to ${commit}`);
    }
    const isNewCommit = commit > this.committed.lastIndex;
    this.committed.advance(nodeId, term, seen.commit, commit, this.mirror(nodeId));
    seen.commit = commit;
    const before = seen.quorums;
    seen.quorums = quorumsOf(replica);
    // Accept a quorum of the previous configuration too, because the voters may have changed since this commit.
    if (isNewCommit && isLeader) {
      this.committed.checkOwnTerm(nodeId, term, commit);
      this.committed.checkQuorum(nodeId, commit, this.#mirrors, [before, seen.quorums]);
    }
  }

  #newApplied(seen: Seen): void {
    const { nodeId, machine, replica } = seen;
    const { appliedIndex } = machine;
    if (appliedIndex < seen.applied) {
      throw new Violation('applied grows', `node ${nodeId} goes from ${seen.applied} to ${appliedIndex}`);
    }
    seen.applied = appliedIndex;
    if (machine.logTimeMs < seen.logTimeMs) {
      throw new Violation('log time grows', `node ${nodeId} goes from ${seen.logTimeMs} to ${machine.logTimeMs}`);
    }
    seen.logTimeMs = machine.logTimeMs;
    if (appliedIndex > replica.raft.commitIndex) {
      const problem = `node ${nodeId} has applied ${appliedIndex}, committed is ${replica.raft.commitIndex}`;
      throw new Violation('only what is committed is applied', problem);
    }
    // Skip the comparison while a blocking restore is half applied. No client can read that intermediate state.
    if (!machine.restores.isMoving) this.#digests.checkState(nodeId, machine);
  }
}

export type { Seen };

function quorumsOf({ machine }: Replica): Quorums {
  const { voters, votersOutgoing }: ConfState = machine.conf;
  return [voters, votersOutgoing];
}
