import type { Effect, EffectsAnswer, RequestOf } from '@holdfast/protocol';
import type { Reply } from '../types.ts';
import type { Context } from './context.ts';
import { runPersist } from './persist-command.ts';
import { runDelete, runStore, runTouch } from './session-commands.ts';

/**
 * The leader computes effects on top of earlier ones that are not applied yet. If one of those is skipped, as a duplicate
 * is, the revision stays behind, and all that follow are refused.
 */
export function runEffects(context: Context, { revision, operations, causes, output }: RequestOf<'effects'>): Reply {
  const { state, recent } = context;
  if (revision !== null && revision !== state.revision) return retryExecution();
  applyEffects(context, operations);
  recent.noteCauses(state.revision + 1, causes);
  return { ok: true, operation: 'effects', answer: { outcome: 'applied', output } satisfies EffectsAnswer };
}

export function retryExecution(): Reply {
  return { ok: true, operation: 'effects', answer: { outcome: 'retry', output: null } satisfies EffectsAnswer };
}

export function applyEffects(context: Context, operations: readonly Effect[]): void {
  for (const operation of operations) {
    if (operation.type === 'store') runStore(context, operation);
    else if (operation.type === 'touch') runTouch(context, operation, true);
    else if (operation.type === 'persist') runPersist(context, operation);
    else for (const id of operation.ids) runDelete(context, { type: 'delete', ids: [id] });
  }
}
