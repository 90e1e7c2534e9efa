import assert from 'node:assert/strict';
import { readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { discardEngine } from '../engine/engine-directory.ts';
import { contentsAfter, copyOf, filesOf, writeBatches } from './history.ts';
import { assertPrefixOrDamaged, isPermanent } from './restart-checks.ts';
import { contentsNow, type EngineCheck, type EngineUnderTest, randomNumbers, withEngine } from './under-test.ts';

const BATCHES = 12;
const FLIPS = 60;

/**
 * Checks an engine whose files were corrupted. It must either report damage or return a state that it once held.
 * Silently losing the last batches, even durable ones, is allowed.
 */
export function damageChecks(under: EngineUnderTest): readonly EngineCheck[] {
  return [
    { name: 'never returns wrong data after a bit flip', run: () => flippedBits(under) },
    { name: 'never returns wrong data when a file is truncated', run: () => cutFiles(under) },
    { name: 'never returns wrong data when a file is missing', run: () => lostFiles(under) },
    { name: 'reports an emptied store as damaged', run: () => emptied(under) },
    { name: 'can be discarded and recreated after damage', run: () => discarded(under) },
  ];
}

/**
 * Writes twelve batches to a new store, makes the first nine durable, and closes it. Returns its location, or undefined
 * if the engine is not persistent.
 */
async function filledStore(under: EngineUnderTest): Promise<string | undefined> {
  if (!(await isPermanent(under))) return undefined;
  const location = under.newLocation();
  await withEngine(under, location, async (engine) => {
    await writeBatches(engine, 1, 5);
    await engine.checkpoint();
    await writeBatches(engine, 6, 9);
    await engine.checkpoint();
    await writeBatches(engine, 10, BATCHES);
  });
  return location;
}

async function flippedBits(under: EngineUnderTest): Promise<void> {
  const store = await filledStore(under);
  if (store === undefined) return;
  const random = randomNumbers(23);
  const files = (await filesOf(store)).filter(({ sizeBytes }) => sizeBytes > 0);
  for (let flip = 0; flip < FLIPS; flip += 1) {
    const file = files[flip % files.length];
    if (file === undefined) continue;
    const left = await copyOf(store, under.newLocation());
    const content = await readFile(join(left, file.path));
    const at = random(file.sizeBytes);
    content[at] = (content[at] ?? 0) ^ (1 << random(8));
    await writeFile(join(left, file.path), content);
    await assertPrefixOrDamaged(under, left, 0, `a flipped bit in byte ${at} of ${file.path}`);
    await rm(left, { recursive: true });
  }
}

async function cutFiles(under: EngineUnderTest): Promise<void> {
  const store = await filledStore(under);
  if (store === undefined) return;
  const random = randomNumbers(29);
  for (const { path, sizeBytes } of await filesOf(store)) {
    for (const length of [0, random(sizeBytes + 1), Math.max(0, sizeBytes - 20)]) {
      const left = await copyOf(store, under.newLocation());
      await truncate(join(left, path), length);
      await assertPrefixOrDamaged(under, left, 0, `${path} truncated from ${sizeBytes} to ${length} bytes`);
      await rm(left, { recursive: true });
    }
  }
}

async function lostFiles(under: EngineUnderTest): Promise<void> {
  const store = await filledStore(under);
  if (store === undefined) return;
  for (const { path } of await filesOf(store)) {
    const left = await copyOf(store, under.newLocation());
    await rm(join(left, path));
    await assertPrefixOrDamaged(under, left, 0, `${path} removed`);
    await rm(left, { recursive: true });
  }
}

async function emptied(under: EngineUnderTest): Promise<void> {
  const store = await filledStore(under);
  if (store === undefined) return;
  for (const { path } of await filesOf(store)) await truncate(join(store, path), 0);
  const outcome = await withEngine(under, store, contentsNow).catch((error) => error);
  assert.equal(outcome.code, 'ENGINE_DAMAGED', 'an emptied store was mistaken for a new one');
}

async function discarded(under: EngineUnderTest): Promise<void> {
  const store = await filledStore(under);
  if (store === undefined) return;
  for (const { path, sizeBytes } of await filesOf(store)) {
    await writeFile(join(store, path), Buffer.alloc(sizeBytes, 0x5a));
  }
  await withEngine(under, store, contentsNow).catch(() => {});
  await discardEngine(store);
  assert.deepEqual(await withEngine(under, store, contentsNow), []);
  await withEngine(under, store, (engine) => writeBatches(engine, 1, 3));
  assert.deepEqual(await withEngine(under, store, contentsNow), contentsAfter(3));
}
