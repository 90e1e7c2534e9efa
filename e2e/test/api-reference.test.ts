import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { temporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { runProgram } from '../src/program.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));

describe('the API reference', () => {
  it('is what the declarations generate', async () => {
    await using scratch = await temporaryDirectory();
    const [generated, committed] = [join(scratch.path, 'api'), join(root, 'docs', 'reference', 'api')];
    const { code, stdout, stderr } = await runProgram(
      [process.execPath, ...process.execArgv, 'e2e/src/api-reference.ts', generated],
      {
        cwd: root,
      },
    );
    assert.equal(code, 0, stdout + stderr);
    assert.deepEqual(readdirSync(committed), readdirSync(generated));
    const textOf = (directory: string, page: string): string => readFileSync(join(directory, page), 'utf8');
    const stale = readdirSync(generated).filter((page) => textOf(generated, page) !== textOf(committed, page));
    assert.deepEqual(stale, [], 'run: npm run api-reference');
  });
});
