// Tier: short
import assert from 'node:assert/strict';
import type { UserHistory } from '@holdfast/protocol';
import { FakeIo } from './fake-io.ts';

const device = 'Ann\u001b[2J\t\n\u202ephone';
const item = {
  ...({ endedAt: 60_000, cause: 'deleted', device, db: 5, createdAt: 1_000, lastAccessedAt: 2_000 } as const),
  ...{
    user: 'ann',
    application: 'shop:',
    by: 'alice',
    reason: '\u202eticket "4711"',
    addresses: ['192.0.2.7', '\u001b[2J'],
  },
};

function run(line: string, history: Partial<UserHistory>, isTTY = false) {
  const io = new FakeIo();
  io.tty = isTTY;
  io.respond = () => ({ history: { completeSince: 500, items: [], cursor: null, ...history } });
  return io.run(line);
}

describe('holdfast history', () => {
  for (const isTTY of [false, true]) {
    it(`prints a device as text in a ${isTTY ? 'terminal' : 'pipe'}, and since when the history is complete`, async () => {
      const { stdout, stderr } = await run('history --user ann', { items: [item], cursor: '7.0' }, isTTY);
      assert.match(
        stdout,
        /^1970-01-01T00:01:00.000Z\s+deleted\s+Ann\S+phone\s+5\s+1970\S+\s+1970\S+\s+192\.0\.2\.7,/m,
      );
      assert.match(stdout, /\sended by alice: ["']\S+ticket \S+4711\S+["']\s+shop:\n$/);
      assert.ok(!stdout.includes('\u001b') && !stdout.includes('\u202e'));
      assert.match(stderr, /complete since 1970-01-01T00:00:00.500Z.*\n.*--cursor 7\.0/);
    });
  }

  it('keeps the positions of the first six columns in a pipe, on which scripts rely', async () => {
    const { stdout } = await run('history --user ann', { items: [{ ...item, device: 'phone' }] });
    const [endedAt, createdAt, lastAccessedAt] = [60_000, 1_000, 2_000].map((ms) => new Date(ms).toISOString());
    assert.deepEqual(stdout.split('\t').slice(0, 6), [endedAt, 'deleted', 'phone', '5', createdAt, lastAccessedAt]);
  });

  it('names the exact user for whom it finds nothing', async () => {
    const { stdout, stderr } = await run('history --user ann\u001b', {});
    assert.equal(stdout, '');
    assert.match(stderr, /^No ended sessions are recorded for the user "ann\\u001b"\.\nThe history is complete since/);
  });

  it('says that the history is off', async () => {
    assert.match((await run('history --user ann', { completeSince: null })).stderr, /keeps no history/);
    const { stdout } = await run('history --user ann --json', { completeSince: null });
    assert.deepEqual(JSON.parse(stdout), { user: 'ann', enabled: false, completeSince: null, items: [], cursor: null });
  });

  it('requires a user', async () => {
    assert.match((await run('history', {})).stderr, /history requires a user/);
  });
});
