/**
 * Drains a node only if the other voters could commit a write, even while other drains run. There is no lock. Each
 * drain first marks its node as drained and then queries the other voters, so of two drains, at least one sees the
 * other's mark. If both together would break the quorum, the drain of the node with the higher peer ID backs off.
 */
import { invalid, isRequestError, isRetryable, type MemberInfo, problemOf, RequestError } from '@holdfast/protocol';
import { type Assessment, assess } from './assessment.ts';
import { AmbiguousName, memberToDrain, transferLeadership } from './members.ts';
import type { ProcedurePorts } from './ports.ts';
import { has, type Survey, type SurveyedNode, survey } from './survey.ts';

const RETRY_MS = 500;
/** If the probe cannot commit, no voter lags. It must then outlast the two seconds after which a node reports a hung disk. */
const PROBE_MS = 3_000;
/**
 * How long to wait for concurrent drains to back off. A node disconnects its Redis clients 5 s after it is marked as
 * drained, so a drain that gives up must remove its mark before then.
 */
const TIE_MS = 3_000;

export interface DrainRequest {
  /** The member's name, address or ID. */
  readonly name: string;
  /** Where the command runs. A restart line that was copied from another host would stop this host's node instead. */
  readonly hostName?: string;
  readonly forMs: number;
  /**
   * If true (`--wait`), the drain retries after any temporary failure, and a voter counts toward the quorum only if
   * this process can reach it. If false, the drain retries only while voters may be starting or catching up.
   */
  readonly waits: boolean;
  /** Drains the node despite any obstacle: at once, or with `waits`, when waiting has not helped. */
  readonly isForced?: boolean;
  /** Decides without marking the node or moving leadership. */
  readonly isDryRun?: boolean;
  readonly timeoutMs: number;
  readonly report: (message: string) => void;
}

export interface Drained {
  readonly node: string;
  readonly leader: string | null;
  readonly othersUp: number;
  readonly voters: number;
  readonly isMarked: boolean;
  /** Why stopping the node is not safe. Only a forced drain succeeds with one. */
  readonly obstacle?: string;
}

type Assessed = Survey & Assessment;

export class SafeDrain {
  readonly #ports: ProcedurePorts;
  readonly #request: DrainRequest;
  /**
   * The member that this drain marked as drained, and whose mark it may therefore remove. An earlier drain's mark must
   * stay, because its operator may be about to stop the node.
   */
  #marked: MemberInfo | undefined;

  constructor(ports: ProcedurePorts, request: DrainRequest) {
    this.#ports = ports;
    this.#request = request;
  }

  /** @throws {RequestError} NO_QUORUM if the node must not be stopped */
  async run(): Promise<Drained> {
    const { monotonicMs, sleep } = this.#ports;
    const { waits, isForced, timeoutMs, report } = this.#request;
    if (isForced && !waits) return this.#force();
    const deadlineMs = monotonicMs() + timeoutMs;
    for (let reported = ''; ; await sleep(RETRY_MS)) {
      try {
        return await this.#attempt();
      } catch (error) {
        await this.#removeMark();
        if (!this.#mayPass(error) || monotonicMs() >= deadlineMs) {
          if (isForced && isRequestError(error)) return this.#force();
          throw error;
        }
        const problem = problemOf(error);
        if (problem !== reported) report(`waiting: ${problem}`);
        reported = problem;
      }
    }
  }

  #mayPass(error: unknown): boolean {
    if (error instanceof DrainRefusal) return error.mayPass;
    return (
      this.#request.waits && isRequestError(error) && (isRetryable(error.failure) || error instanceof AmbiguousName)
    );
  }

  async #attempt(): Promise<Drained> {
    const { client, sleep, monotonicMs } = this.#ports;
    const { name, waits, isDryRun } = this.#request;
    const sinceMs = monotonicMs();
    const member = await memberToDrain(client, name, waits);
    const look = (): Promise<Assessed> => this.#assess(member, sinceMs);
    let seen = this.#requireSafe(await look());
    await this.#probeDisks();
    if (isDryRun) return this.#result(this.#requireSafe(await look()), false);
    if (waits) {
      // Stagger concurrent drains by peer ID, so that they rarely collide. A collision is disruptive: the drain that
      // backs off has already marked its node as drained, which moves the node's clients away.
      await sleep(RETRY_MS * rivalsOf(seen).length);
      seen = this.#requireSafe(await look());
    }
    const isListed = seen.target.isUp;
    const isMarked = isRunning(seen.target) && (await this.#mark(seen.target, waits && isListed));
    if (isMarked) seen = this.#requireSafe(await this.#breakTie(look));
    else if (!waits) seen = this.#requireSafe(await look());
    if (seen.target.isLeader) seen = await this.#handOver(seen, look);
    if (isMarked && waits && isListed && !has(seen.target, 'node-drained')) {
      throw new RequestError({ code: 'NOT_READY', problem: `${member.name} has not confirmed that it is drained` });
    }
    return this.#result(seen, isMarked);
  }

  async #force(): Promise<Drained> {
    const { client, monotonicMs } = this.#ports;
    const { name, report } = this.#request;
    const seen = await this.#assess(await memberToDrain(client, name), monotonicMs());
    const isMarked = isRunning(seen.target) && (await this.#mark(seen.target, false));
    let { leader } = seen;
    try {
      if (seen.target.isLeader) leader = await transferLeadership(client, successorOf(seen));
    } catch (error) {
      if (!isRequestError(error)) throw error;
      report(`warning: ${seen.target.name} may still be the leader: ${problemOf(error)}`);
    }
    return this.#result({ ...seen, leader }, isMarked);
  }

  /**
   * Commits an empty transaction, because a hung disk goes unnoticed in an idle cluster. A voter applies only entries
   * that it has synced, so the next survey finds it lagging. That survey also decides if this write fails.
   */
  async #probeDisks(): Promise<void> {
    try {
      await this.#ports.client.execute({ type: 'txn', guards: [], thenDo: [], elseDo: [] }, { timeoutMs: PROBE_MS });
    } catch (error) {
      if (!isRequestError(error)) throw error;
      if (error.code === 'FORBIDDEN' && this.#request.isDryRun)
        this.#request.report('warning: this token may not write, so a hung disk in an idle cluster goes unnoticed');
    }
  }

  /** Transfers leadership, and checks that those that stay follow the new leader. */
  async #handOver(before: Assessed, look: () => Promise<Assessed>): Promise<Assessed> {
    const [transfer] = await Promise.allSettled([transferLeadership(this.#ports.client, successorOf(before))]);
    const seen = this.#requireSafe(await look());
    if (transfer.status === 'fulfilled') return { ...seen, leader: transfer.value };
    // A transfer also fails if it ends late or elects a third node, both of which suit a drain.
    if (seen.target.isLeader) throw transfer.reason;
    return seen;
  }

  async #breakTie(look: () => Promise<Assessed>): Promise<Assessed> {
    const { monotonicMs, sleep } = this.#ports;
    let seen = await look();
    for (const deadlineMs = monotonicMs() + TIE_MS; seen.problem !== undefined && monotonicMs() < deadlineMs;) {
      if (rivalsOf(seen).some((node) => has(node, 'node-drained'))) break;
      await sleep(RETRY_MS);
      seen = await look();
    }
    return seen;
  }

  /**
   * Marks the node as drained, and returns whether that succeeded. Unless it `isRequired`, most failures cause only a
   * warning, because an operator must be able to stop an unresponsive node.
   */
  async #mark(target: SurveyedNode, isRequired: boolean): Promise<boolean> {
    const { forMs, report } = this.#request;
    if (!has(target, 'node-drained')) this.#marked = target;
    try {
      await this.#ports.client.execute<'drain'>({ type: 'drain', nodeId: target.nodeId, forMs });
      return true;
    } catch (error) {
      if (!isRequestError(error)) throw error;
      if (error.code === 'FORBIDDEN') this.#marked = undefined;
      if (isRequired || error.code === 'FORBIDDEN') throw error;
      report(`warning: /readyz may still report ready, and other drains may count on this node: ${problemOf(error)}`);
      return false;
    }
  }

  async #removeMark(): Promise<void> {
    if (this.#marked === undefined) return;
    const { nodeId, name } = this.#marked;
    try {
      await this.#ports.client.execute<'drain'>({ type: 'drain', nodeId, forMs: 0 });
      this.#marked = undefined;
    } catch (error) {
      this.#request.report(`warning: ${name} may still be drained: ${problemOf(error)}`);
    }
  }

  async #assess(member: MemberInfo, sinceMs: number): Promise<Assessed> {
    const seen = await survey(this.#ports, member, sinceMs);
    return { ...seen, ...assess(seen, !this.#request.waits) };
  }

  #requireSafe(seen: Assessed): Assessed {
    const { waits, isForced } = this.#request;
    const { problem, isBrief, otherVoters, voterIds } = seen;
    const [unreadable] = failedReloadsOf(seen);
    if (waits && !isForced && unreadable !== undefined) {
      throw invalid(unreadable, 'correct the file first, or drain without --wait');
    }
    if (problem === undefined) return seen;
    // A node that has not received the cluster's state knows no voters.
    const canSpareOne = voterIds.length === 0 || otherVoters.length > voterIds.length / 2;
    throw new DrainRefusal(problem, waits ? canSpareOne : isBrief);
  }

  #result(seen: Assessed, isMarked: boolean): Drained {
    const { target, leader, staying, voterIds, problem, warnings } = seen;
    const overridden = problem === undefined ? [] : [problem];
    for (const text of [...failedReloadsOf(seen), ...warnings, ...overridden]) this.#request.report(`warning: ${text}`);
    const { hostName, report } = this.#request;
    if (target.name !== hostName && seen.otherVoters.some(({ name }) => name === hostName))
      report(`warning: this host is ${hostName}, but only ${target.name} was checked; do not stop ${hostName}`);
    const counts = { othersUp: staying.length, voters: voterIds.length };
    return { node: target.name, ...counts, leader, isMarked, ...(problem !== undefined && { obstacle: problem }) };
  }
}

/** A learner that has not received the cluster's state responds, but neither lists itself nor reports its mark. */
function isRunning({ isUp, isDirect }: SurveyedNode): boolean {
  return isUp || isDirect;
}

/** The voters whose drains take priority over this one. */
function rivalsOf({ target, otherVoters }: Survey): SurveyedNode[] {
  return otherVoters.filter(({ peerId }) => peerId < target.peerId);
}

/** Naming the new leader keeps leadership among those that stay, and makes a repeated request harmless. */
function successorOf({ staying }: Assessment): number | null {
  return (staying.find((node) => node.hasDiskSpace && !has(node, 'node-slow')) ?? staying[0])?.nodeId ?? null;
}

/** Describes each file that could keep the node from starting again. */
function failedReloadsOf({ target }: Survey): string[] {
  return target.findings.filter(({ code }) => code === 'reload-failed').map(({ text }) => text);
}

class DrainRefusal extends RequestError {
  /** Whether another attempt is worthwhile. */
  readonly mayPass: boolean;

  constructor(problem: string, mayPass: boolean) {
    super({ code: 'NO_QUORUM', problem });
    this.mayPass = mayPass;
  }
}
