// Tier: short
/** An encrypted engine whose key table cannot be written. */

import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { type Engine, Keyring, MasterKey, openEngine } from '../src/index.ts';

// Imported as the engine is: a test file that is loaded in another way has another instance of its modules.
const { disk } = await import('./faulty-engine.ts');
const backend = fileURLToPath(new URL('./faulty-engine.ts', import.meta.url));
const old = new MasterKey(new Uint8Array(32).fill(1));
const young = new MasterKey(new Uint8Array(32).fill(2));
const key = new TextEncoder().encode('a');
const put = { type: 'put', key, value: new TextEncoder().encode('1') } as const;

describe('an encrypted engine whose key table cannot be written', () => {
  const directory = useTemporaryDirectory('test', async () => {
    disk.isFull = false;
    await engine.close();
  });
  let keyring: Keyring;
  let engine: Engine;
  const open = (keys: Keyring) => openEngine({ backend, directory, sealing: { keyring: keys, secretParts: () => [] } });

  beforeEach(async () => {
    keyring = new Keyring([old]);
    engine = await open(keyring);
    await engine.write([put]);
    keyring.replace([old, young]);
  });

  it('refuses writes after a failed key rotation, since the table may lack their key', async () => {
    disk.isFull = true;
    await assert.rejects(
      engine.renewKey(() => {}),
      { code: 'ENGINE_FULL' },
    );
    disk.isFull = false;
    assert.equal((await engine.failed).code, 'ENGINE_FULL');
    await assert.rejects(engine.write([put]), { code: 'ENGINE_FULL' });
    await engine.close();
    engine = await open(new Keyring([old]));
    assert.deepEqual(engine.get(key), put.value);
  });

  it('refuses writes if older keys could not be removed, and still lists them', async () => {
    await engine.renewKey(() => {});
    disk.isFull = true;
    await assert.rejects(engine.forgetOlderKeys(), { code: 'ENGINE_FULL' });
    disk.isFull = false;
    assert.deepEqual(engine.keyIds, [old.id, young.id]);
    await assert.rejects(engine.write([put]), { code: 'ENGINE_FULL' });
  });
});
