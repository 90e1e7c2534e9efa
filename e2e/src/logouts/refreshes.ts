/** How many of a framework's writes `--touch-after` skips, for a user who only reads pages. */
import assert from 'node:assert/strict';
import { sleep } from '../../../test-kit/src/waiting.ts';
import { logIn, type Pair } from './races.ts';
import { type Holdfast, parsePolicy } from './stores.ts';

const PAGES = 10;

/** The policy line of the manual must have the option exactly if the framework gains from it. */
export async function countSkips({ first }: Pair, store: Holdfast, line: string, intervalMs: number): Promise<string> {
  const { pattern, options } = parsePolicy(line);
  await using _ = await store.setPolicy(`holdfast policy set '${pattern}' --touch-after 1%\n`);
  const earlier = new Set(await store.redis.keys(pattern));
  const jar = await logIn(first);
  // The first page after a login often changes the session, as by removing a flash message.
  await first.read(jar);
  const revisions = async (): Promise<string> => {
    const keys = (await store.redis.keys(pattern)).filter((key) => !earlier.has(key)).sort();
    return (await Promise.all(keys.map(async (key) => (await store.client.meta(key))?.revision))).join();
  };
  let [skipped, written] = [0, 0];
  for (let page = 0; page < PAGES; page += 1) {
    await sleep(intervalMs);
    const [skippedBefore, revisionsBefore] = [await store.skippedWrites(), await revisions()];
    assert.ok((await first.read(jar)).user, 'the user was logged out');
    if ((await revisions()) !== revisionsBefore) written += 1;
    else if ((await store.skippedWrites()) > skippedBefore) skipped += 1;
  }
  const figures = `of ${PAGES} pages, ${skipped} skipped their refresh, ${written} wrote, and ${PAGES - skipped - written} sent none`;
  assert.equal(options.length > 0, skipped > 0, `the manual's policy line is wrong about --touch-after: ${figures}`);
  return figures;
}
