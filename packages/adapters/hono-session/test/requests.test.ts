import assert from 'node:assert/strict';
import { Context } from 'hono';
import { ScriptedClient } from '../../../../test-kit/src/stores/scripted-client.ts';
import { HoldfastSessions } from '../src/index.ts';
import type { RequestStorage } from '../src/request-storage.ts';

describe('a request with the Hono storage', () => {
  let client: ScriptedClient;
  beforeEach(() => {
    client = new ScriptedClient();
  });

  async function serve(handle: (storage: RequestStorage) => unknown, options = {}): Promise<string> {
    const sessions = new HoldfastSessions({ ...client.options, touchAfterMs: 0, ...options });
    const context = new Context(new Request('http://localhost'));
    await sessions
      .middleware()(context, async () => void (await handle(context.get('sessionStorage'))))
      .finally(() => sessions.close());
    return client.sent;
  }

  const cases: readonly [steps: readonly ('get' | 'set' | 'delete')[], options: object, sent: string][] = [
    [['get', 'get'], {}, 'getRaw, touch'],
    [['get'], { disableTouch: true }, 'getRaw'],
    [['get', 'set'], {}, 'getRaw, save'],
    [['get', 'delete'], {}, 'getRaw, delete'],
    [['set', 'set'], {}, 'store, save'],
  ];
  for (const [steps, options, sent] of cases) {
    it(`sends ${sent} for ${steps.join(', ')}`, async () => {
      const handle = async (storage: RequestStorage) => {
        for (const step of steps) await storage[step]('s', {});
      };
      assert.equal(await serve(handle, options), sent);
    });
  }

  it('gets one snapshot from concurrent first reads, so that saving it undoes no logout', () =>
    serve(async (storage) => {
      client.script.push('ok', undefined);
      assert.deepEqual(await Promise.all(['s', 's', 'missing'].map((id) => storage.get(id))), [
        { n: 1 },
        { n: 1 },
        null,
      ]);
    }));

  it('reads again after a read has failed', () =>
    serve(async (storage) => {
      client.script.push({ data: 'no session' });
      await assert.rejects(storage.get('s'), { code: 'VALIDATION' });
      assert.deepEqual(await storage.get('s'), { n: 1 });
    }));

  it('fails if its save fails, or an option is invalid', async () => {
    client.script.push('NO_QUORUM');
    await assert.rejects(
      serve((storage) => storage.set('s', {})),
      { code: 'NO_QUORUM' },
    );
    await assert.rejects(
      serve(() => {}, { disableTouch: 1 }),
      { code: 'VALIDATION' },
    );
    assert.equal(client.clock.pending, 0);
  });
});
