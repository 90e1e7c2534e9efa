/**
 * The last step of a restore. Unless the nodes have built the restored state during the upload, the commit blocks all
 * requests while they apply the backup, possibly for minutes.
 */
import { describe, type Failure, isRequestError, RequestError, type RestoreOutcome } from '@holdfast/protocol';
import type { BackupClient, ProgressSink, RestoreHost } from './ports.ts';

const POLL_MS = 5_000;
const PAUSE_MS = 100;
/**
 * Give up after this many consecutive polls with no sign that the commit is in progress (see `isPending`). That takes
 * two minutes if every poll times out.
 */
const UNANSWERED_POLLS_MAX = 120_000 / POLL_MS;
const POLLS_MAX = (6 * 3_600_000) / POLL_MS;

/**
 * Commits the uploaded chunks of the backup and waits until they are applied.
 * @throws {RequestError} no session was changed, unless the code is OUTCOME_UNKNOWN
 */
export async function commitRestore(
  client: Pick<BackupClient, 'execute'>,
  { restoreId, chunks }: { readonly restoreId: string; readonly chunks: number },
  progress: ProgressSink,
  sleep: RestoreHost['sleep'],
): Promise<RestoreOutcome> {
  const commit = (timeoutMs: number) =>
    client.execute<'restore-commit'>({ type: 'restore-commit', restoreId, chunks }, { timeoutMs });
  await commit(60_000).catch((error: unknown) => {
    if (!isPending(failureOf(error))) throw error;
  });
  const query = { type: 'restore-status', restoreId } as const;
  /** Why a repeated commit was rejected. It is thrown only if the next poll shows that the restore is still uncommitted. */
  let refusal: Failure | undefined;
  for (let polls = 0, unanswered = 0; polls < POLLS_MAX && unanswered < UNANSWERED_POLLS_MAX; polls += 1) {
    unanswered += 1;
    try {
      const outcome = await client.execute<'restore-status'>(query, { timeoutMs: POLL_MS });
      if (outcome.state === 'done') return outcome;
      if (outcome.state === 'unknown') break;
      if (refusal !== undefined) throw new RequestError(refusal);
      // The first commit was lost or is still in flight. Repeating it is safe, because only one can take effect.
      await commit(POLL_MS);
    } catch (error) {
      const failure = failureOf(error);
      if (failure === refusal) throw error;
      if (isPending(failure)) unanswered = 0;
      if (failure.code === 'VALIDATION') refusal = failure;
      progress.waiting?.(failure.code === 'NOT_READY' ? failure.problem : describe(failure));
    }
    await sleep(PAUSE_MS);
  }
  throw new RequestError({ code: 'OUTCOME_UNKNOWN', requestId: restoreId });
}

/** Whether the commit may still succeed. These errors occur while a node checks or applies the uploaded sessions. */
function isPending({ code }: Failure): boolean {
  return code === 'NOT_READY' || code === 'OUTCOME_UNKNOWN';
}

function failureOf(error: unknown): Failure {
  if (isRequestError(error)) return error.failure;
  throw error;
}
