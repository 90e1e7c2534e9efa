import assert from 'node:assert/strict';
import { join } from 'node:path';
import { temporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { ClusterProcess, holdfast, succeed } from '../src/cluster-process.ts';

describe('encryption at rest, in processes', function () {
  this.timeout(360_000);

  it('refuses to start without the key, with another, and with one on a plain directory, and says what to do', async () => {
    await using scratch = await temporaryDirectory();
    const key = async (file: string) => JSON.parse(await succeed('key', 'create', file, '--json')).keyId;
    const refusal = async (...args: readonly string[]) => {
      const { code, stderr } = await holdfast(['start', '--listen', '127.0.0.1:0', '--data', ...args]);
      assert.equal(code, 2, stderr);
      return stderr;
    };
    const flag = '--encryption-key-file';
    const [file, other] = [join(scratch.path, 'keys'), join(scratch.path, 'other')];
    const [keyId, otherId] = [await key(file), await key(other)];
    await using cluster = await ClusterProcess.start(1, [flag, file]);
    await cluster.add([]);
    const [encrypted = '', plain = ''] = cluster.nodes.map((node) => node.dataDirectory);
    await Promise.all(cluster.nodes.map((node) => node.stop()));
    assert.match(await refusal(encrypted), new RegExp(`key ${keyId}, but no key was given`));
    assert.match(
      await refusal(encrypted, flag, other),
      new RegExp(`key ${keyId}, but the key file contains only ${otherId}`),
    );
    assert.match(await refusal(plain, flag, other), /not encrypted, but a key was given/);
    assert.match(await refusal(encrypted, flag, join(scratch.path, 'none')), /key create/);
  });
});
