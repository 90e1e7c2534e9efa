/** The container tests destroy what they run on, so they must refuse anything but a lab. */
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { Lab } from '../src/containers/lab.ts';

/** Makes a lab whose script records its environment, and answers every command alike. */
async function open(directory: string, answer: string): Promise<Lab> {
  await writeFile(join(directory, 'id'), 'abc\n');
  await writeFile(join(directory, 'control'), `#!/bin/sh\nenv > "$1/environment"\n${answer}\n`, { mode: 0o755 });
  return Lab.open(directory);
}

describe('a lab for the container tests', () => {
  const OWN_DAEMON = `echo '["holdfast-test=abc"]'`;

  it('needs its directory, and a running Docker daemon with its label', async () => {
    await using scratch = await temporaryDirectory();
    await assert.rejects(Lab.open(scratch.path), /is not a lab/);
    await assert.rejects(open(scratch.path, 'exit 1'), /does not answer/);
    for (const labels of ['[]', '["holdfast-test=abcd"]'])
      await assert.rejects(open(scratch.path, `echo '${labels}'`), /daemon was not made for this lab/);
  });

  it('refuses a cluster with any host that is not its own', async () => {
    await using scratch = await temporaryDirectory();
    const lab = await open(scratch.path, OWN_DAEMON);
    const own = { labels: { 'holdfast-test': 'abc' } };
    lab.requireOwnHosts([own, own]);
    for (const hosts of [[], [own, {}], [{ labels: { 'holdfast-test': 'other' } }]])
      assert.throws(() => lab.requireOwnHosts(hosts), /cluster was not made for this lab/);
  });

  it("passes on none of the user's variables but PATH", async () => {
    await using scratch = await temporaryDirectory();
    await open(scratch.path, OWN_DAEMON);
    assert.doesNotMatch(await readFile(join(scratch.path, 'environment'), 'utf8'), /^(?!(PATH|PWD|SHLVL|_)=)\w+=/m);
  });
});
