/**
 * Drains a node only if a quorum remains, even while other drains run. There is no lock. Each drain first marks its
 * node as drained and then queries the other voters, so of two drains, at least one sees the other's mark. If both
 * together would break the quorum, the drain of the node with the higher peer ID backs off.
 */
import { isRequestError, isRetryable, type MemberInfo, problemOf, RequestError } from '@holdfast/protocol';
import { type DrainPorts, type Survey, type SurveyedNode, survey } from './survey.ts';

const RETRY_MS = 500;
/**
 * How long to wait for concurrent drains to back off. A node disconnects its Redis clients 5 s after it is marked as
 * drained, so a drain that gives up must remove its mark before then.
 */
const TIE_MS = 3_000;

export interface DrainRequest {
  readonly member: MemberInfo;
  readonly forMs: number;
  /**
   * If true (`--wait`), the drain retries after any temporary failure, and a voter counts toward the quorum only if
   * this process can reach it. If false, the drain retries only while voters are lagging.
   */
  readonly waits: boolean;
  readonly timeoutMs: number;
  readonly report: (message: string) => void;
}

export interface Drained {
  readonly leader: string | null;
  readonly othersUp: number;
  readonly voters: number;
  readonly isMarked: boolean;
}

export class SafeDrain {
  readonly #ports: DrainPorts;
  readonly #request: DrainRequest;
  /**
   * Whether this drain marked the node as drained, and so may remove the mark. An earlier drain's mark must stay,
   * because its operator may be about to stop the node.
   */
  #ownsMark = false;

  constructor(ports: DrainPorts, request: DrainRequest) {
    this.#ports = ports;
    this.#request = request;
  }

  /** @throws {RequestError} NO_QUORUM if the node must not be stopped */
  async run(): Promise<Drained> {
    const { monotonicMs, sleep } = this.#ports;
    const { waits, timeoutMs, report } = this.#request;
    const deadlineMs = monotonicMs() + timeoutMs;
    for (let reported = ''; ; await sleep(RETRY_MS)) {
      try {
        return await this.#attempt();
      } catch (error) {
        await this.#removeMark();
        const mayPass =
          error instanceof DrainRefusal ? error.mayPass : waits && isRequestError(error) && isRetryable(error.failure);
        if (!mayPass || monotonicMs() >= deadlineMs) throw error;
        const problem = error instanceof DrainRefusal ? error.problem : problemOf(error);
        if (problem !== reported) report(`waiting: ${problem}`);
        reported = problem;
      }
    }
  }

  async #attempt(): Promise<Drained> {
    const { client, sleep } = this.#ports;
    const { member, waits, report } = this.#request;
    let seen = this.#requireQuorum(await this.#survey());
    if (waits) {
      // Stagger concurrent drains by peer ID, so that they rarely collide. A collision is disruptive: the drain that
      // backs off has already marked its node as drained, which moves the node's clients away.
      await sleep(RETRY_MS * seen.otherVoters.filter(this.#hasPriority).length);
      seen = this.#requireQuorum(await this.#survey());
    }
    const isMarked = seen.target?.condition !== 'down' && (await this.#mark(seen));
    if (isMarked) seen = this.#requireQuorum(await this.#breakTie());
    if (isMarked && waits && seen.target?.condition !== 'drained') {
      throw new RequestError({ code: 'NOT_READY', problem: `${member.name} has not confirmed that it is drained` });
    }
    const staying = seen.otherVoters.filter(this.#stays);
    for (const { name, address } of staying.filter(({ condition }) => condition === 'unconfirmed')) {
      report(`warning: cannot ask ${name} at ${address}, so a simultaneous drain of it may have gone unnoticed`);
    }
    const { leader } =
      seen.leader === member.name ? await client.execute<'step-down'>({ type: 'step-down', to: null }) : seen;
    return { othersUp: staying.length, voters: seen.voterCount, leader, isMarked };
  }

  async #breakTie(): Promise<Survey> {
    const { monotonicMs, sleep } = this.#ports;
    let seen = await this.#survey();
    for (const deadlineMs = monotonicMs() + TIE_MS; !this.#keepsQuorum(seen) && monotonicMs() < deadlineMs; ) {
      if (seen.otherVoters.some((node) => node.condition === 'drained' && this.#hasPriority(node))) break;
      await sleep(RETRY_MS);
      seen = await this.#survey();
    }
    return seen;
  }

  /**
   * Marks the node as drained, and returns whether that succeeded. Without `--wait`, most failures cause only a
   * warning, because an operator must be able to stop an unresponsive node.
   */
  async #mark({ target }: Survey): Promise<boolean> {
    const { member, forMs, waits, report } = this.#request;
    this.#ownsMark ||= target?.condition !== 'drained';
    try {
      await this.#ports.client.execute<'drain'>({ type: 'drain', nodeId: member.nodeId, forMs });
      return true;
    } catch (error) {
      if (!isRequestError(error)) throw error;
      if (error.code === 'FORBIDDEN') this.#ownsMark = false;
      if (waits || error.code === 'FORBIDDEN') throw error;
      report(`warning: /readyz may still report ready, and other drains may count on this node: ${problemOf(error)}`);
      return false;
    }
  }

  async #removeMark(): Promise<void> {
    if (!this.#ownsMark) return;
    const { member, report } = this.#request;
    try {
      await this.#ports.client.execute<'drain'>({ type: 'drain', nodeId: member.nodeId, forMs: 0 });
      this.#ownsMark = false;
    } catch (error) {
      report(`warning: ${member.name} may still be drained: ${problemOf(error)}`);
    }
  }

  #requireQuorum(seen: Survey): Survey {
    if (this.#keepsQuorum(seen)) return seen;
    const { member, waits } = this.#request;
    const { otherVoters, voterCount } = seen;
    const missing = otherVoters.filter((node) => !this.#stays(node));
    const count = `only ${otherVoters.length - missing.length} of ${voterCount} voters would be up`;
    const reasons = missing.map(({ name, address, condition }) =>
      condition === 'unconfirmed' ? `; ${name} does not respond at ${address}` : `; ${name} is ${condition}`,
    );
    const expected = otherVoters.filter((node) => waits || this.#stays(node) || node.condition === 'lagging');
    const problem = `stopping ${member.name} would leave no quorum: ${count}${reasons.join('')}`;
    throw new DrainRefusal(problem, expected.length > voterCount / 2);
  }

  #keepsQuorum({ otherVoters, voterCount }: Survey): boolean {
    return otherVoters.filter(this.#stays).length > voterCount / 2;
  }

  #survey(): Promise<Survey> {
    return survey(this.#ports, this.#request.member.peerId);
  }

  readonly #stays = ({ condition }: SurveyedNode): boolean =>
    condition === 'ready' || (condition === 'unconfirmed' && !this.#request.waits);

  readonly #hasPriority = ({ peerId }: SurveyedNode): boolean => peerId < this.#request.member.peerId;
}

class DrainRefusal extends RequestError {
  readonly problem: string;
  /** Whether another attempt is worthwhile. */
  readonly mayPass: boolean;

  constructor(problem: string, mayPass: boolean) {
    super({ code: 'NO_QUORUM', problem });
    this.problem = problem;
    this.mayPass = mayPass;
  }
}
