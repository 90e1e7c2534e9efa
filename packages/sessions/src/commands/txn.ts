import { type Guard, isSameValue, RequestError, type RequestOf, type TxnResult } from '@holdfast/protocol';
import type { Reply, SessionRecord } from '../types.ts';
import { type Context, done, peekLive } from './context.ts';
import { Draft } from './draft.ts';
import { causeInTransaction } from './end-causes.ts';
import { parseFields } from './parse-fields.ts';

type RunOne = (context: Context, operation: RequestOf<'txn'>['thenDo'][number]) => Reply;

/** Runs `thenDo` or `elseDo`, as the guards decide. The changes take effect only if every operation succeeds. */
export function runTxn(context: Context, command: RequestOf<'txn'>, runOne: RunOne): Reply {
  const draft = new Draft(context);
  const within = { ...context, changes: draft, isAtomic: true, guards: command.guards };
  const reply = context.work.bounded(() => runBranch(within, command, runOne));
  if (reply.ok) draft.commit();
  return reply;
}

function runBranch(context: Context, command: RequestOf<'txn'>, runOne: RunOne): Reply {
  const succeeded = command.guards.every((guard) => holds(context, guard));
  const results: TxnResult[] = [];
  const branch = succeeded ? command.thenDo : command.elseDo;
  const causeOfDelete = causeInTransaction(branch);
  const within = causeOfDelete === undefined ? context : { ...context, causeOfDelete };
  for (const operation of branch) {
    const reply = runOne(within, operation);
    if (!reply.ok) return reply;
    results.push({ operation: reply.operation, answer: reply.answer } as TxnResult);
  }
  return done('txn', { succeeded, results });
}

function holds(context: Context, guard: Guard): boolean {
  const live = peekLive(context, guard.id);
  switch (guard.type) {
    case 'exists':
      return live !== undefined;
    case 'absent':
      return live === undefined;
    case 'revision':
      return live?.revision === guard.revision;
    case 'field':
      context.work.charge(live?.sizeBytes ?? 0);
      return live !== undefined && hasField(context, live, guard.field, guard.value);
  }
}

/** Whether the field has this value. False if the data is not a map of fields. */
function hasField(context: Context, record: SessionRecord, field: string, value: Uint8Array): boolean {
  try {
    const { data, spans } = parseFields(context, record);
    const span = spans.get(field);
    return span !== undefined && isSameValue(data.subarray(span.valueStart, span.end), value);
  } catch (error) {
    if (error instanceof RequestError && error.code === 'VALIDATION') return false;
    throw error;
  }
}
