import type { Logger } from '@holdfast/base';
import { reusedIdsFinding } from '@holdfast/monitoring';
import { describePolicy } from '@holdfast/protocol';
import type { Replica } from '@holdfast/replica';

const LOG_EVERY_MS = 600_000;

export interface PolicyLogPorts {
  readonly replica: Pick<Replica, 'machine'>;
  readonly log: Logger;
  readonly isServing: () => boolean;
}

/** Logs that an application seems to reuse the IDs of deleted sessions. It names the policy, and never a key. */
export class PolicyLog {
  readonly #ports: PolicyLogPorts;
  /** The log time of the previous poll. Undefined until the node serves, so that replayed drops are not logged again. */
  #polledAt: number | undefined;
  /** The log time at which each policy was logged, within the last `LOG_EVERY_MS`. */
  readonly #loggedAt = new Map<string, number>();

  constructor(ports: PolicyLogPorts) {
    this.#ports = ports;
  }

  poll(): void {
    const { replica, log, isServing } = this.#ports;
    if (this.#polledAt === undefined && !isServing()) return;
    const { policies, logTimeMs } = replica.machine;
    const elapsedMs = logTimeMs - (this.#polledAt ?? logTimeMs);
    this.#polledAt = logTimeMs;
    for (const [name, atMs] of this.#loggedAt) if (logTimeMs - atMs >= LOG_EVERY_MS) this.#loggedAt.delete(name);
    for (const policy of policies.observe(logTimeMs)) {
      const finding = reusedIdsFinding(policy, elapsedMs);
      const name = describePolicy(policy);
      if (finding === undefined || this.#loggedAt.has(name)) continue;
      this.#loggedAt.set(name, logTimeMs);
      log('warn', `${finding.text} ${finding.command}`, { event: 'policy', pattern: policy.pattern, db: policy.db });
    }
  }
}
