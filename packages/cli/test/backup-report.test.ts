// Tier: short
import assert from 'node:assert/strict';
import { overviewOf } from '../../http/test/dashboard/documents.ts';
import { FakeIo } from './fake-io.ts';

describe('backup report', () => {
  for (const [flags, copyAgeMs, problem, staleAfterMs] of [
    ['--copied 0s', 0, null, 10_800_000],
    ['--copied 5s --failed locked --stale-after 1d', 5_000, 'locked', 86_400_000],
    ['--forget', null, null, null],
  ] as const) {
    it(`sends ${flags}`, async () => {
      const io = new FakeIo();
      io.respond = () => ({});
      assert.equal((await io.run(`backup report ${flags}`)).exitCode, 0);
      assert.deepEqual(io.requests[0]?.request, { type: 'backup-report', copyAgeMs, problem, staleAfterMs });
    });
  }

  it('refuses an empty or contradictory report', async () => {
    for (const flags of ['--stale-after 1h', '--forget --copied 1s'])
      assert.equal((await new FakeIo().run(`backup report ${flags}`)).exitCode, 2);
  });

  it('is shown by status', async () => {
    const io = new FakeIo();
    const offsiteBackup = { copiedAtMs: 1_000, problem: null, staleAfterMs: 1 };
    io.respond = () => ({ nodes: [] });
    io.overview = () => overviewOf({ offsiteBackup });
    assert.deepEqual(JSON.parse((await io.run('status --json')).stdout).offsiteBackup, offsiteBackup);
    assert.match((await io.run('status')).stderr, /^last off-site copy: 1970-01-01T00:00:01.000Z \(.+ ago\)$/m);
  });
});
