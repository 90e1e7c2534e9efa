import { type Command, encodeValue, type RequestOf, sinceVersion } from '@holdfast/protocol';
import { type Driven, openAtVersion, store } from './harness.ts';

export const HOUR_MS = 3_600_000;

export function setPolicy(pattern = 's:*', stayDeletedMs = HOUR_MS, db = 0): RequestOf<'set-policy'> {
  return { type: 'set-policy', pattern, db, stayDeletedMs };
}

export async function withPolicy(): Promise<Driven> {
  const node = await openAtVersion(sinceVersion.policies);
  node.done(1, setPolicy());
  return node;
}

/** The write of a Redis SET. */
export function set(id: string, more: Partial<RequestOf<'store'>> = {}): RequestOf<'store'> {
  return store(id, { data: encodeValue('value'), ...more });
}

export function remove(id: string): RequestOf<'delete'> {
  return { type: 'delete', ids: [id] };
}

export function txn(...thenDo: RequestOf<'txn'>['thenDo']): RequestOf<'txn'> {
  return { type: 'txn', guards: [], thenDo, elseDo: [] };
}

export function effects(...operations: RequestOf<'effects'>['operations']): Command {
  return { type: 'effects', revision: null, operations, causes: [], output: new Uint8Array(0) };
}

/** Stores the session, and tells whether that has created it. */
export function canCreate(node: Driven, timeMs: number, id: string): boolean {
  node.done(timeMs, set(id));
  return node.machine.get(id) !== undefined;
}
