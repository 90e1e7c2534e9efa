// Tier: short
import assert from 'node:assert/strict';
import { overviewOf, slowEntryOf, trafficOf } from '../../http/test/dashboard/documents.ts';
import { FakeIo } from './fake-io.ts';

describe('slowlog', () => {
  const page = { entries: [{ ...slowEntryOf('\x1b[2J'), database: 3 }], total: 40, missing: ['n3'] };

  it('prints where the time went and what is missing, and escapes control characters', async () => {
    const io = new FakeIo();
    io.respond = () => ({ page });
    const { stdout, stderr } = await io.run('slowlog');
    assert.match(stdout, /^size\t.*\t120\tbusy 90 ms, quorum 30 ms\t.*\\u001b\[2J… \(db 3\)\t634880\t/);
    assert.ok(!stdout.includes('\x1b'));
    assert.match(stderr, /1 of 40 entries shown.*\nNo entries from n3/);
  });

  it('passes its options on, and prints the page as JSON', async () => {
    const io = new FakeIo();
    io.respond = (request) => {
      assert.deepEqual(request, { type: 'slowlog', limit: 3, token: 'web', reset: true });
      return { page };
    };
    assert.deepEqual(JSON.parse((await io.run('slowlog --limit 3 --token-name web --reset --json')).stdout), page);
  });
});

describe('clients', () => {
  it('prints one line for each token and host', async () => {
    const io = new FakeIo();
    io.overview = () => overviewOf(trafficOf('web'));
    assert.equal((await io.run('clients')).stdout, 'web\tweb\t900\t30\t90000\t400000\t35%\tweb\n');
  });
});
