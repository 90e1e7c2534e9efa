import type { NodeId } from '@holdfast/raft';
import type { NetworkMessage } from './network-message.ts';

const kinds = [
  // Network events. `repeat` delivers a message and keeps it in flight.
  'deliver',
  'repeat',
  // Timeouts and client requests.
  'campaign',
  'propose',
  'read',
  'heartbeat',
  'forget',
  // Storage events.
  'write',
  'apply',
  'crash',
] as const;
export type EventKind = (typeof kinds)[number];

/** A possible transition of the cluster. */
export interface Event {
  readonly kind: EventKind;
  readonly node: NodeId;
  /** Set only for `deliver` and `repeat`. */
  readonly message?: NetworkMessage;
}

/** Encodes an event as a number, which is valid only within one exploration. */
export function encodeEvent({ kind, node, message }: Event): number {
  return kinds.indexOf(kind) + kinds.length * (message?.id ?? node);
}

export function decodeEvent(code: number, messageAt: (id: number) => NetworkMessage): Event {
  const kind = kinds[code % kinds.length] ?? 'crash';
  const rest = Math.floor(code / kinds.length);
  if (kind !== 'deliver' && kind !== 'repeat') return { kind, node: rest };
  const message = messageAt(rest);
  return { kind, node: message.message.to, message };
}
