import assert from 'node:assert/strict';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { numberIn, scrape } from '../../../test-kit/src/scraped-nodes.ts';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { databases, disk } from '../../storage/test/faulty-engine.ts';
import { startNode } from '../src/index.ts';

const faulty = fileURLToPath(new URL('../../storage/test/faulty-engine.ts', import.meta.url));

describe('a node whose engine fails', () => {
  const dataDirectory = useTemporaryDirectory();
  let told: { readonly message: string; readonly problem: string }[];
  let onTold: () => void;

  beforeEach(() => {
    told = [];
    onTold = () => {};
  });

  const start = (backend = faulty) =>
    startNode({
      dataDirectory,
      join: [],
      listen: '127.0.0.1:0',
      http: { listen: '127.0.0.1:0' },
      backend,
      log: (level, message, about) => {
        if (level !== 'error') return;
        told.push({ message, problem: `${about?.problem}` });
        onTold();
      },
    });

  it('to look up records that a scan finds reports that before it answers, and rebuilds the engine', async () => {
    const ids = Array.from({ length: 100 }, (_, i) => `s${i}`);
    const first = await start('disk');
    await Promise.all(ids.map((id) => first.client().store(id, 1)));
    await first.stop();
    // What is in the log of LevelDB becomes a table at a start.
    await (await start('disk')).stop();
    const engine = join(dataDirectory, 'engine');
    for (const name of await readdir(engine)) {
      if (!name.endsWith('.ldb')) continue;
      const table = await readFile(join(engine, name));
      // The filter precedes its name, and has at least eight bytes.
      const filterEnd = table.indexOf('filter.leveldb') - 18;
      await writeFile(join(engine, name), table.fill(0, filterEnd - 8, filterEnd));
    }
    const node = await start('disk');
    const found = await Promise.all(ids.map((id) => node.client().get(id)));
    assert.equal(found.filter((session) => session?.data === 1).length, ids.length);
    assert.match(told[0]?.problem ?? '', /table file \d+\.ldb: checksum mismatch in the block at byte \d+/);
    await node.stop();
  });

  it('at runtime and loses data reports that, rebuilds the engine, and returns what was stored', async () => {
    const value = 'x'.repeat(5_000);
    const first = await start();
    await first.client().store('s', value);
    await first.stop();

    // After a restart, the node has nothing cached.
    const node = await start();
    const damaged = databases.at(-1) ?? assert.fail('the engine is not the one of this test');
    // All blocks.
    await damaged.clear({ gte: Uint8Array.of(0xff, 0xfe), lt: Uint8Array.of(0xff, 0xff) });
    const session = await node.client().get('s');
    assert.equal(session?.data, value);
    assert.notEqual(databases.at(-1), damaged);
    assert.equal(told.length, 1);
    assert.match(told[0]?.message ?? '', /the storage engine is damaged; restarting the node to rebuild it/);
    assert.match(told[0]?.problem ?? '', /block \d+ is missing/);
    await node.stop();
  });

  it('at runtime because the disk is full, reports it, and serves all its data again once there is space', async () => {
    const node = await start();
    const client = node.client({ timeoutMs: 20_000 });
    await client.store('s', 1);
    disk.isFull = true;
    const isTold = new Promise<void>((resolve) => {
      onTold = resolve;
    });
    // A backup needs all in the engine.
    const begun = client.execute({ type: 'backup-begin', since: null }).catch(() => {});
    await isTold;
    assert.match(
      told[0]?.message ?? '',
      /out of disk space; the node will restart automatically when space is available/,
    );
    assert.match(told[0]?.problem ?? '', /7\.log: No space left on device/);
    await new Promise((resolve) => setTimeout(resolve, 2_500));
    const page = await scrape(node.http);
    assert.equal(numberIn(page, 'holdfast_serving'), 0);
    assert.equal(numberIn(page, 'holdfast_has_leader'), Number.NaN, 'its last incarnation still counts');
    disk.isFull = false;
    await begun;
    assert.equal((await client.get('s'))?.data, 1);
    assert.equal(told.length, 1);
    await node.stop();
  });
});
