import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { changedSettings } from '../src/start/settings-file.ts';
import { FakeIo } from './fake-io.ts';

describe('the settings file of a packaged node', () => {
  const directory = useTemporaryDirectory();

  it('has its lines without an effect reported', async () => {
    const [path, token] = [join(directory, 'holdfast.env'), join(directory, 'token')];
    const wrong = ['export HOLDFAST_SHARDS=8', 'SHARDS=8', '--shards 8', 'HOLDFAST_SHARDS: 8'];
    writeFileSync(path, [...wrong, '# shards', 'TZ=UTC', '', 'HOLDFAST_SHARDS=8'].join('\n'));
    writeFileSync(token, 'root', { mode: 0o600 });
    const io = new FakeIo();
    io.packageDirectory = directory;
    await io.run(`start --data d --token-file ${token}`);
    assert.deepEqual(
      io.started[0]?.ignoredSettings,
      wrong.map((_, at) => `line ${at + 1} of ${path} is ignored, because it does not begin with HOLDFAST_SHARDS=`),
    );
  });

  it('has the changes reported that need a restart', () => {
    const file = { path: 'file', text: 'HOLDFAST_JOIN=a:1\nHOLDFAST_NAME=a\nHOLDFAST_REDIS=a:2' };
    assert.deepEqual(changedSettings(file, 'HOLDFAST_JOIN=b:1\nHOLDFAST_NAME="a"\nHOLDFAST_HTTP=none'), [
      'HOLDFAST_REDIS in file has changed since the node started',
      'HOLDFAST_HTTP in file has changed since the node started',
    ]);
  });
});
