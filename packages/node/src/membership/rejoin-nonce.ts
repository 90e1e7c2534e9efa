/** A node that rejoins after losing its log states its former id in the nonce: version 0.1.0 accepts no new join field. */
import type { NodeId } from '@holdfast/raft';

export function rejoinNonce(random: Uint8Array, formerId: NodeId): string {
  return `${Buffer.from(random).toString('hex')}-was-${formerId}`;
}

/** Undefined for the nonce of an empty data directory. */
export function formerIdIn(nonce: string): NodeId | undefined {
  const match = /-was-(\d+)$/.exec(nonce);
  return match === null ? undefined : Number(match[1]);
}
