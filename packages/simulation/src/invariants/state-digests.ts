import { crc32 } from 'node:zlib';
import { CACHED_OUTPUT_BYTES_MAX, type EffectsResult } from '@holdfast/protocol';
import type { LogIndex, NodeId } from '@holdfast/raft';
import type { Applied, Reply, SessionMachine } from '@holdfast/sessions';
import { Violation } from './violation.ts';

/** The interval, in entries, at which members, configuration and versions are also compared. */
const WHOLE_EVERY = 8;

interface ReplyDigest {
  readonly nodeId: NodeId;
  /** A hash of the replies that omits outputs larger than `CACHED_OUTPUT_BYTES_MAX`. `whole` is the hash with them. */
  readonly digest: number;
  readonly whole: number;
  readonly longOutputs: number;
}

interface State {
  readonly nodeId: NodeId;
  readonly logTimeMs: number;
  readonly revision: number;
  /** Hash of the sessions. */
  readonly shards: number;
  /** The result of `machine.stateHash()` at every `WHOLE_EVERY`th entry, and empty at the others. */
  readonly whole: string;
}

/** Checks that replicas have equal states and replies at each applied index. */
export class StateDigests {
  readonly #states = new Map<LogIndex, State>();
  readonly #replies = new Map<LogIndex, ReplyDigest>();

  checkState(nodeId: NodeId, machine: SessionMachine): void {
    const { appliedIndex, logTimeMs, revision } = machine;
    const isWhole = appliedIndex % WHOLE_EVERY === 0;
    const state = {
      nodeId,
      logTimeMs,
      revision,
      shards: machine.shardsDigest(),
      whole: isWhole ? machine.stateHash() : '',
    };
    const known = this.#states.get(appliedIndex);
    if (known === undefined) this.#states.set(appliedIndex, state);
    else if (!isEqual(known, state)) {
      throw new Violation(
        'equal states',
        `at entry ${appliedIndex} node ${nodeId} has ${JSON.stringify(state)}, another had ${JSON.stringify(known)}`,
      );
    }
  }

  checkReplies(nodeId: NodeId, { index, replies }: Applied): void {
    // Long outputs of Redis commands are cached only in memory, so a restarted node may answer a retried write without
    // its output.
    const stored = replies.map(withoutLongOutput);
    const longOutputs = replies.filter((reply, at) => reply !== stored[at]).length;
    const digest = digestOf(stored);
    const whole = longOutputs === 0 ? digest : digestOf(replies);
    const known = this.#replies.get(index);
    if (known === undefined) this.#replies.set(index, { digest, whole, longOutputs, nodeId });
    else if (known.digest !== digest || (known.longOutputs === longOutputs && known.whole !== whole)) {
      throw new Violation(
        'equal replies',
        `entry ${index} is answered otherwise by node ${nodeId} than by node ${known.nodeId}: ${JSON.stringify(replies)}`,
      );
    }
  }
}

function withoutLongOutput(reply: Reply): Reply {
  if (!reply.ok || reply.operation !== 'effects') return reply;
  const isLong = ((reply.answer as EffectsResult).output?.length ?? 0) > CACHED_OUTPUT_BYTES_MAX;
  return isLong ? { ...reply, answer: { ...reply.answer, output: null } } : reply;
}

/** Ignores the order of fields, which may differ in a reply that was stored and read back. */
function digestOf(value: unknown): number {
  if (typeof value === 'number') return mix(mix(1, value), value / 2 ** 32);
  if (value instanceof Uint8Array) return value.length === 0 ? 0 : crc32(value);
  let digest = 2;
  if (Array.isArray(value)) for (const item of value) digest = mix(digest, digestOf(item));
  else if (typeof value === 'object' && value !== null) {
    for (const name in value) {
      const field = (value as Record<string, unknown>)[name];
      if (field !== undefined) digest = (digest + mix(digestOf(name), digestOf(field))) | 0;
    }
  } else {
    const text = String(value);
    for (let i = 0; i < text.length; i += 1) digest = mix(digest, text.charCodeAt(i));
  }
  return digest;
}

function mix(digest: number, word: number): number {
  const mixed = Math.imul(digest ^ word, 0xcc9e2d51);
  return mixed ^ (mixed >>> 15);
}

function isEqual(one: State, other: State): boolean {
  return (
    one.shards === other.shards &&
    one.revision === other.revision &&
    one.logTimeMs === other.logTimeMs &&
    one.whole === other.whole
  );
}
