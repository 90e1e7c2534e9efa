import {
  encodeCommandBody,
  operationCodes,
  type ReplyTarget,
  RequestError,
  type RequestIdentity,
  type SystemCommand,
  type SystemResults,
} from '@holdfast/protocol';
import type { Applied } from '@holdfast/sessions';
import type { Proposals } from './proposals.ts';

/** Proposes the node's own commands, such as expiry sweeps, read counts and member updates. */
export class SystemCommands {
  readonly #proposals: Proposals;

  constructor(proposals: Proposals) {
    this.#proposals = proposals;
  }

  /**
   * Resolves when the command is applied here.
   * @param identity for commands that must not be applied twice; the others are harmless when repeated
   * @param onApplied called synchronously when the command is applied, before waiting reads see the new state
   * @throws {RequestError} the proposal's failure; after `timeoutMs`, OUTCOME_UNKNOWN, or NO_QUORUM if never proposed
   */
  run<C extends SystemCommand>(
    command: C,
    { timeoutMs, identity, onApplied }: { timeoutMs: number; identity?: RequestIdentity; onApplied?: () => void },
  ): Promise<SystemResults[C['type']]> {
    const body = encodeCommandBody(command);
    return new Promise((resolve, reject) => {
      const target: ReplyTarget = {
        reply: (_number, _operation, response) => {
          onApplied?.();
          resolve(response as SystemResults[C['type']]);
        },
        fail: (_number, failure) => reject(new RequestError(failure)),
      };
      this.#proposals.submit(identity, operationCodes[command.type], body, timeoutMs, target, 0);
    });
  }

  /** Resolves once this node has applied an entry whose log time is no earlier than the leader's clock at the call. */
  passTime(timeoutMs: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#proposals.submitTime(timeoutMs, resolve, (failure) => reject(new RequestError(failure)));
    });
  }
}

export function changesMembers(reply: Applied['replies'][number]): boolean {
  return reply.ok && (reply.operation === 'allocate-member' || reply.operation === 'update-member');
}
