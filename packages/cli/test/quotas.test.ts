// Tier: short
import assert from 'node:assert/strict';
import { type Request, RequestError } from '@holdfast/protocol';
import { FakeIo } from './fake-io.ts';

const token = { name: 'shop', role: 'app', prefix: 'shop:', db: null, createdAt: 1, expiresAt: null };
const limits = { prefix: 'shop:', db: 0, sessionsMax: 10, sizeBytesMax: 4_096, evictAfterMs: null };
const quota = { ...limits, sessions: 3, sizeBytes: 900, isCounted: true, evictedTotal: 0 };

async function run(line: string, acceptsQuotas = true) {
  const io = new FakeIo();
  io.respond = ({ type }: Request) => {
    if (!acceptsQuotas && type === 'set-quota')
      throw new RequestError({ code: 'VALIDATION', problem: 'too many quotas', hint: '' });
    if (type === 'list-tokens' || type === 'list-quotas') return { items: [type === 'list-tokens' ? token : quota] };
    return type === 'create-token' ? token : { existed: true };
  };
  return { ...(await io.run(line)), requests: io.requests.map(({ request }) => request) };
}

describe('quota commands', () => {
  it("change only the named settings of a token's scope", async () => {
    const { requests } = await run('quota set shop --max-bytes none --evict-after 1m');
    assert.deepEqual(requests.at(-1), { type: 'set-quota', ...limits, sizeBytesMax: null, evictAfterMs: 60_000 });
  });

  it('show usage beside the tokens', async () => {
    assert.match((await run('token list')).stdout, /\t3\/10\t900\/4096\t\n$/);
  });

  it('leave no token behind if its quota is refused', async () => {
    const { stdout, stderr, requests } = await run(
      'token create shop --role app --prefix shop: --max-sessions 5',
      false,
    );
    assert.equal(stdout, '');
    assert.match(stderr, /too many quotas/);
    assert.deepEqual(requests.at(-1), { type: 'revoke-token', name: 'shop' });
  });

  for (const line of [
    'token create shop --role app --max-sessions 5',
    'quota set shop',
    'quota set --max-sessions 5',
    'quota set shop --db 1 --max-sessions 5',
    'quota set nobody --max-sessions 5',
    'quota set shop --max-bytes 0',
    'quota set --db 1 --evict-after 1m',
  ]) {
    it(`refuse ${line}`, async () => {
      const { exitCode, requests } = await run(line);
      assert.equal(exitCode, 2);
      assert.ok(requests.every(({ type }) => type.startsWith('list-')));
    });
  }
});
