/** A bulk deletion must not miss a session that gets a new ID meanwhile. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { withThresholds } from '@holdfast/base';
import { hintFor, type ListFilter, type Request, type RequestError } from '@holdfast/protocol';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { sleep } from '../../../test-kit/src/waiting.ts';
import { startNode } from '../src/node.ts';
import type { EmbeddedNode } from '../src/running-node.ts';

type Client = ReturnType<EmbeddedNode['client']>;

describe('a deletion by filter, while sessions get new IDs', () => {
  const directory = useTemporaryDirectory('suite', () => node.stop());
  let node: EmbeddedNode;
  let app: Client;
  let serial = 0;

  before(async () => {
    node = await startNode({ dataDirectory: join(directory, 'n1'), listen: '127.0.0.1:0', join: [], log: () => {} });
    app = node.client({ timeoutMs: 60_000 });
  });
  afterEach(() => app.deleteMatching({}));

  async function fill(prefix: string, count: number, user?: string): Promise<string[]> {
    const ids = Array.from({ length: count }, () => `${prefix}${serial++}`);
    await Promise.all(ids.map((id) => app.store(id, 1, { user })));
    return ids;
  }

  /** A time between the writes before and after the call. */
  async function now(): Promise<number> {
    await sleep(5);
    const { createdAt } = await app.store(`clock${serial++}`, 1);
    await sleep(5);
    return createdAt;
  }

  /** A client that runs `between` before each of its requests. */
  function interrupted(between: (request: Request) => Promise<unknown>): Client {
    const client = node.client({ timeoutMs: 60_000 });
    const execute = client.execute.bind(client);
    client.execute = async (request, options) => {
      await between(request);
      // Sessions move only between requests here, so waiting for a move would be in vain.
      return execute(request.type === 'watch' ? { ...request, waitMs: 0 } : request, options);
    };
    return client;
  }

  /** Gives a session new IDs until a list has it on its first page. */
  async function moveToFront(id: string, filter: ListFilter): Promise<string> {
    for (let current = id; ;) {
      const next = `s:${serial++}`;
      if ((await app.regenerate(current, next)) === undefined) return current;
      current = next;
      if ((await app.list(filter, { limit: 500 })).items.some((item) => item.id === next)) return next;
    }
  }

  async function lastOf(filter: ListFilter, isWanted = (_id: string) => true): Promise<string> {
    const { items } = await app.list(filter, { limit: 10_000 });
    return items.findLast(({ id }) => isWanted(id))?.id ?? assert.fail('nothing is listed');
  }

  const deletions = {
    'by prefix and age': async (client: Client, createdBefore: number) =>
      client.deleteMatching({ prefix: 's:', createdBefore }),
    'by user': (client: Client) => client.deleteByUser('ann'),
    'by user and prefix': (client: Client) => client.deleteMatching({ user: 'ann', prefix: 's:' }),
  };
  for (const [name, run] of Object.entries(deletions)) {
    it(`${name} finds one that moved behind its cursor`, async () => {
      await fill('s:', 3_100, 'ann');
      let hasMoved = false;
      await using client = interrupted(async (request) => {
        if (request.type !== 'list' || request.cursor === null || hasMoved) return;
        hasMoved = true;
        const others = (await app.list({ prefix: 's:' }, { limit: 1 })).items[0]?.id;
        let id = await lastOf({ prefix: 's:' });
        while ((await app.list({ prefix: 's:' }, { limit: 1 })).items[0]?.id === others) {
          await app.regenerate(id, `s:${serial}`);
          id = `s:${serial++}`;
        }
      });
      assert.equal(await run(client, await now()), 3_100);
      assert.ok(hasMoved);
      assert.equal(await app.count({ prefix: 's:' }), 0);
    });
  }

  describe('among several pages of sessions that it spares', () => {
    const filter = { prefix: 's:' };
    const except = (id: string): boolean => id.startsWith('s:kept');
    const left = async () =>
      (await app.list(filter, { limit: 10_000 })).items.map(({ id }) => id).filter((id) => !except(id));
    beforeEach(() => fill('s:kept', 2_100));

    /** Ahead of the cursor when a pass begins, and behind it afterwards. */
    async function evader(): Promise<(request: Request) => Promise<void>> {
      let [id = ''] = await fill('s:', 1);
      return async (request) => {
        if (request.type !== 'list') return;
        if (request.cursor !== null) id = await moveToFront(id, filter);
        else {
          while ((await app.list(filter, { limit: 1_001 })).items.some((item) => item.id === id)) {
            await app.regenerate(id, `s:${serial}`);
            id = `s:${serial++}`;
          }
        }
      };
    }

    it('finds one that evades every pass', async () => {
      await using client = interrupted(await evader());
      assert.equal(await client.deleteMatching(filter, { except }), 1);
      assert.deepEqual(await left(), []);
      assert.equal(await app.count(filter), 2_100);
    });

    it('fails if one evades every pass, and the events that would reveal it are no longer retained', async () => {
      const evade = await evader();
      await using client = interrupted(async (request) => {
        await evade(request);
        if (request.type === 'list') await fill('other:', 150);
      });
      await withThresholds({ 'sessions.keptEvents': 8 }, () =>
        assert.rejects(client.deleteMatching(filter, { except }), {
          code: 'CONFLICT',
          message: /events.*longer prefix/,
        }),
      );
    });

    it('ends although new sessions are created and moved before each of its requests', async () => {
      await fill('s:old', 5);
      let [latest = ''] = await fill('s:', 1);
      await using client = interrupted(async () => {
        await app.regenerate(latest, `s:${serial++}`);
        [latest = ''] = await fill('s:', 1);
      });
      await client.deleteMatching(filter, { except });
      assert.equal(await app.count({ prefix: 's:old' }), 0);
    });

    it('spares a newer session that moves, and one that moves to a spared ID', async () => {
      const [old = ''] = await fill('s:', 1);
      const createdBefore = await now();
      let [newer = ''] = await fill('s:', 1);
      let hidden = old;
      await using client = interrupted(async () => {
        for (const [id, next] of [
          [newer, `s:${serial++}`],
          [hidden, `s:kept${serial++}`],
        ] as const) {
          assert.ok(await app.regenerate(id, next));
          if (id === newer) newer = next;
          else hidden = next;
        }
      });
      assert.equal(await client.deleteMatching({ ...filter, createdBefore }, { except }), 0);
      assert.deepEqual(await left(), [newer]);
    });
  });

  it('fails instead of reporting success if a session moves before each of its requests', async () => {
    let [id = ''] = await fill('s:', 1);
    await using client = interrupted(async () => {
      await app.regenerate(id, `s:${serial}`);
      id = `s:${serial++}`;
    });
    await fill('s:', 2);
    await assert.rejects(client.deleteMatching({ prefix: 's:' }), (error: RequestError) => {
      assert.equal(error.code, 'CONFLICT');
      assert.match(error.message, /^the deletion is incomplete.*new IDs.*by user.*deleted so far: 2$/);
      assert.doesNotMatch(error.message + hintFor(error.failure), /s:\d|read the session/);
      return true;
    });
  });

  it('by user ends even such a session, of a user with more sessions than one command deletes', async () => {
    await fill('s:', 2_100, 'ann');
    let [id = ''] = await fill('s:', 1, 'ann');
    await using client = interrupted(async () => {
      if (await app.regenerate(id, `s:${serial}`)) id = `s:${serial++}`;
    });
    assert.equal(await client.deleteByUser('ann'), 2_101);
  });
});
