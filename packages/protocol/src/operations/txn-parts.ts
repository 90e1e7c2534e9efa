/** The writes that a transaction may contain. Each can also be sent on its own. */
import { deleteSessions } from './sessions/delete.ts';
import { increment } from './sessions/increment.ts';
import { patch } from './sessions/patch.ts';
import { persist } from './sessions/persist.ts';
import { regenerate } from './sessions/regenerate.ts';
import { store } from './sessions/store.ts';
import { touch } from './sessions/touch.ts';
import type { Shape } from './txn-part.ts';

export const txnParts = [store, touch, patch, increment, regenerate, deleteSessions, persist] as const;

/** The accepted fields of each operation, for validating transactions in JSON documents. */
export const txnShapes: Readonly<Record<string, Shape>> = Object.fromEntries(
  txnParts.map(({ type, shape }) => [type, shape]),
);
