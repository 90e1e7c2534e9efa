import assert from 'node:assert/strict';
import { type Failure, RequestError } from '@holdfast/protocol';
import { commitRestore } from '../src/commit-restore.ts';
import { type BackupClient, noProgress } from '../src/ports.ts';

const busy: Failure = { code: 'NOT_READY', problem: 'applying' };
const lost: Failure = { code: 'OUTCOME_UNKNOWN', requestId: 'x' };
const down: Failure = { code: 'UNREACHABLE', addresses: [], problem: 'refused' };

/** Each request gets the next reply; the last one repeats. A failure stands for a whole timeout. */
async function commit(...replies: readonly (Failure | 'ok' | 'staging' | 'done' | 'unknown')[]) {
  const requests: string[] = [];
  const shown: string[] = [];
  const execute = async ({ type }: { readonly type: string }) => {
    const reply = replies[requests.push(type) - 1] ?? replies.at(-1);
    if (typeof reply === 'object') throw new RequestError(reply);
    return { state: reply };
  };
  const progress = { ...noProgress, waiting: (reason: string) => void shown.push(reason) };
  const client = { execute } as unknown as BackupClient;
  const { state } = await commitRestore(client, { restoreId: 'r', chunks: 1 }, progress, async () => {});
  return { state, shown, commits: requests.filter((type) => type === 'restore-commit').length };
}

describe('committing a restore', () => {
  it('waits through an hour of applying and a restart, and shows progress', async () => {
    const { state, shown, commits } = await commit('ok', ...Array(720).fill(busy), down, down, busy, 'done');
    assert.deepEqual([state, commits, shown.length, shown[0]], ['done', 1, 723, 'applying']);
  });

  it('survives a lost reply, and repeats a lost commit', async () => {
    assert.equal((await commit(lost, busy, 'done')).commits, 1);
    assert.equal((await commit(lost, 'staging', 'ok', 'done')).commits, 2);
  });

  it('repeats a commit that must wait for a scan, and reports the refusal of one that is put off', async () => {
    assert.equal((await commit(busy, 'staging', 'ok', 'done')).commits, 2);
    const refused: Failure = { code: 'VALIDATION', problem: 'refused', hint: '' };
    await assert.rejects(commit('ok', 'staging', refused, 'staging'), { code: 'VALIDATION' });
    assert.equal((await commit(lost, 'staging', refused, 'done')).state, 'done');
  });

  it('reports an unknown outcome, never a failure, once the commit may have been applied', async () => {
    await assert.rejects(commit('ok', down), { code: 'OUTCOME_UNKNOWN' });
    await assert.rejects(commit('ok', 'unknown'), { code: 'OUTCOME_UNKNOWN' });
    await assert.rejects(commit(down), { code: 'UNREACHABLE' });
  });
});
