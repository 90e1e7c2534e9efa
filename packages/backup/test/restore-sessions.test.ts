import assert from 'node:assert/strict';
import { invalid } from '@holdfast/protocol';
import { localHost } from '../src/local-host.ts';
import { type BackupClient, noProgress } from '../src/ports.ts';
import { Registration } from '../src/restore-registration.ts';
import { restoreSessions } from '../src/restore-sessions.ts';

describe('uploading a restore', () => {
  let calls: string[];
  let staged: number[];
  /** The chunks that were read and sent while the delayed one had no reply. */
  let ahead: { read: number; sent: number } | undefined;

  function upload({ delayed = -1, damagedAt = -1, revision = 7, mayBlock = true }) {
    calls = [];
    staged = [];
    ahead = undefined;
    const counts = { read: 0, sent: 0 };
    const execute = async ({ type, number }: { readonly type: string; readonly number?: number }) => {
      if (number !== undefined) counts.sent += 1;
      if (number === delayed) {
        await new Promise(setImmediate);
        ahead ??= { ...counts };
      }
      if (number === undefined) calls.push(type);
      else if (number === staged.length) staged.push(number);
      else if (number > staged.length) {
        calls.push('rejected');
        throw invalid('out of order', 'restart');
      }
      return { state: 'done', revision, isDone: calls.length > 4 };
    };
    async function* chunks() {
      for (let i = 0; i < 10; i++) {
        if (i === damagedAt) throw new Error('damaged');
        counts.read += 1;
        yield { chunk: new Uint8Array(400_000), sessions: 1, hasCollections: false };
      }
    }
    const client = { execute } as unknown as BackupClient;
    const registration = new Registration(client, localHost, { mode: 'merge', deletedAfter: null });
    const plan = { mayBlock, onBlocking: () => calls.push(`warned at ${staged.length}`), beforeCommit: async () => {} };
    calls.push('restore-begin');
    return restoreSessions({ client, host: localHost, registration }, chunks(), plan, noProgress);
  }

  it('resends chunks that overtook an earlier one', async () => {
    await upload({ delayed: 2 });
    assert.equal(staged.length, 10);
    assert.ok(calls.includes('rejected') && calls.includes('restore-commit'));
  });

  it('reads one chunk beyond those that it may send', async () => {
    await upload({ delayed: 0 });
    assert.deepEqual(ahead, { read: 5, sent: 4 });
  });

  it('commits nothing if the backup turns out to be damaged', async () => {
    await assert.rejects(upload({ damagedAt: 9 }), /damaged/);
    assert.deepEqual(calls, ['restore-begin', 'restore-status']);
  });

  it('warns before the first chunk if the commit will block', async () => {
    await upload({ revision: 0 });
    assert.ok(calls.includes('warned at 0'));
  });

  it('has the existing sessions copied for a large merge', async () => {
    await upload({ revision: 0, mayBlock: false });
    assert.deepEqual(calls.slice(2, 6), ['restore-copy', 'restore-copy', 'restore-copy', 'restore-commit']);
  });
});
