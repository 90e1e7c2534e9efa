/** Limits the writes that wait for their outcome on one node. A longer queue would add latency, but no throughput. */
import { Threshold } from '@holdfast/base';
import {
  type BatchCommand,
  batchCommandBytes,
  definitionOfCode,
  type Failure,
  isDeletion,
  legacyLimits,
} from '@holdfast/protocol';

const commandsMax = new Threshold('replica.pendingCommands', 8_192, [3, 16]);
const bytesMax = new Threshold('replica.pendingBytes', 8 * 1_048_576, [1_024, 16_384]);
/** Commands above this size have a separate byte budget, so that large and small commands cannot crowd each other out. */
const smallBytesMax = new Threshold('replica.smallCommandBytes', legacyLimits.commandBytesMax, [512, 2_048]);
const LARGE_BUDGET_FACTOR = 4;
/**
 * Deletions may exceed the limits by this share. Internal commands, and administrative ones that add no data, may
 * exceed them by twice as much.
 */
const RESERVE_SHARE = 0.25;

export function isLarge(sizeBytes: number): boolean {
  return smallBytesMax.isExceededBy(sizeBytes);
}

export class PendingLimits {
  commands = 0;
  readonly #sizeBytes = { small: 0, large: 0 };
  readonly #largeFactor: number;

  /** @param queueScale a factor of up to 1 that shrinks queues on a node with little memory */
  constructor(queueScale = 1) {
    this.#largeFactor = Math.max(1, LARGE_BUDGET_FACTOR * queueScale);
  }

  get sizeBytes(): number {
    return this.#sizeBytes.small + this.#sizeBytes.large;
  }

  refusal(command: BatchCommand): Failure | undefined {
    if (this.#fits(command, 1) || this.#fits(command, 1 + RESERVE_SHARE * reservesOf(command))) return undefined;
    return {
      code: 'OVERLOADED',
      problem: `this node has too many pending writes: ${this.commands} (${this.sizeBytes} bytes)`,
    };
  }

  add(command: BatchCommand): void {
    this.commands += 1;
    this.#sizeBytes[budgetOf(command)] += batchCommandBytes(command);
  }

  remove(command: BatchCommand): void {
    this.commands -= 1;
    this.#sizeBytes[budgetOf(command)] -= batchCommandBytes(command);
  }

  #fits(command: BatchCommand, factor: number): boolean {
    if (commandsMax.isReachedBy(this.commands / factor)) return false;
    const budget = budgetOf(command);
    const pendingBytes = this.#sizeBytes[budget];
    const bytesFactor = budget === 'large' ? factor * this.#largeFactor : factor;
    return pendingBytes === 0 || !bytesMax.isExceededBy((pendingBytes + command.body.length) / bytesFactor);
  }
}

function budgetOf({ body }: BatchCommand): 'small' | 'large' {
  return isLarge(body.length) ? 'large' : 'small';
}

/** Returns n such that the command may exceed the limits by a share of `n * RESERVE_SHARE`. */
function reservesOf({ identity, operationCode }: BatchCommand): number {
  const definition = definitionOfCode(operationCode);
  if (identity === undefined || definition?.type === 'access') return 2;
  if (definition?.kind === 'write' && definition.access === 'admin' && !definition.grows) return 2;
  return definition !== undefined && isDeletion(definition.type) ? 1 : 0;
}
