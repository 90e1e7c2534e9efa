import assert from 'node:assert/strict';
import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import { createKeyFile } from '@holdfast/storage/key-file';
import { useRealNodes } from '../../../test-kit/src/real-nodes.ts';
import type { SecretsReload } from '../src/index.ts';
import { KeyFileWatch } from '../src/start/key-file-watch.ts';

describe('settings and files that are not in effect', () => {
  const nodes = useRealNodes({ listen: '127.0.0.1:0', backend: 'memory' });

  it('are findings, and a failed reload is a metric until the file is corrected', async () => {
    const token = Buffer.from('secret');
    let reload: (reload: SecretsReload) => void = () => assert.fail('the secrets are not watched');
    const node = await nodes.start('n1', {
      name: 'n1',
      token,
      http: {},
      ignoredSettings: ['X is ignored'],
      watchRootSecrets: (onReload) => {
        reload = onReload;
      },
    });
    const client = node.client();
    const report = async (): Promise<string> => {
      const { overview } = await client.execute<'overview'>({ type: 'overview' });
      const metrics = await (await fetch(`http://${node.http}/metrics`)).text();
      const findings = overview.checks?.find(({ name }) => name === 'settings')?.findings ?? [];
      return [...(metrics.match(/^holdfast_reload_failed.* 1$/gm) ?? []), ...findings.map(({ text }) => text)].join(
        '\n',
      );
    };
    reload({ problem: 'denied' });
    assert.match(await report(), /file="token_file"} 1\nn1 cannot reload its token file: denied/);
    reload({ secrets: [token] });
    assert.match(await report(), /^On n1, X is ignored.*$/);
  });

  it('include a key file that is missing, or lacks a key in use', async () => {
    const file = join(nodes.directory, 'keys');
    const id = await createKeyFile(file);
    const warnings: string[] = [];
    const watch = new KeyFileWatch(
      file,
      () => [id],
      (_, message) => warnings.push(message),
    );
    const settled = async (): Promise<string> => {
      for (let i = 0; i < 3; i++) await watch.poll();
      return watch.problem ?? 'none';
    };
    await rename(file, `${file}.old`);
    await watch.poll();
    assert.equal(warnings.length, 0, 'the file may be in the middle of a replacement');
    assert.match(await settled(), /keys.*no such file/);
    await createKeyFile(file);
    assert.match(await settled(), new RegExp(`lacks the key ${id}`));
    await rename(`${file}.old`, file);
    assert.deepEqual([await settled(), warnings.length], ['none', 2]);
  });
});
