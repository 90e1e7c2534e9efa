// Tier: short
/** An application and a library of it may each have a copy of this package. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { isRequestError, RequestError } from '../src/index.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));

describe('two installed copies of the client', () => {
  it("recognize each other's errors", () => {
    class RequestErrorOfOther extends Error {
      override readonly name = 'RequestError';
      readonly code = 'TIMEOUT';
      readonly failure = { code: 'TIMEOUT', timeoutMs: 5 };
    }
    assert.ok(isRequestError(new RequestErrorOfOther()));
    assert.ok(isRequestError(new RequestError({ code: 'CLIENT_EXPIRED' })));
    const others = [undefined, null, 'TIMEOUT', new Error('x'), { failure: { code: 'TIMEOUT' } }];
    const ofTransport = Object.assign(new Error('x'), {
      name: 'TransportError',
      code: 'CLOSED',
      failure: { code: 'CLOSED' },
    });
    for (const other of [...others, ofTransport]) assert.ok(!isRequestError(other), String(other));
  });

  it('have clients that fit the `ClientApi` of each other, as TypeScript sees it', async () => {
    await using scratch = await temporaryDirectory();
    for (const [at, copy] of ['', 'other'].entries()) {
      for (const name of ['client', 'protocol', 'transport']) {
        const target = join(scratch.path, copy, 'node_modules/@holdfast', name);
        const declarations = { recursive: true, filter: (path: string) => !/\.(js|map|tsbuildinfo)$/.test(path) };
        await cp(join(root, 'packages', name, 'dist'), join(target, 'dist'), declarations);
        // TypeScript takes packages of one name and version for one.
        const manifest = JSON.parse(await readFile(join(root, 'packages', name, 'package.json'), 'utf8'));
        await writeFile(join(target, 'package.json'), JSON.stringify({ ...manifest, version: `0.0.${at}` }));
      }
    }
    await writeFile(
      join(scratch.path, 'program.mts'),
      `import type { Client, ClientApi } from '@holdfast/client';
         import type { Client as Other } from './other/node_modules/@holdfast/client/dist/index.js';
         declare const other: Other;
         export const api: ClientApi = other;
         // @ts-expect-error: it is another class
         export const client: Client = other;`,
    );
    const compilerOptions = {
      target: 'es2023',
      lib: ['es2023', 'esnext.disposable'],
      module: 'nodenext',
      strict: true,
      exactOptionalPropertyTypes: true,
      skipLibCheck: true,
      noEmit: true,
      types: ['node'],
      typeRoots: [join(root, 'node_modules/@types')],
    };
    await writeFile(join(scratch.path, 'tsconfig.json'), JSON.stringify({ compilerOptions, files: ['program.mts'] }));
    const { status, stdout } = spawnSync(join(root, 'node_modules/.bin/tsc'), ['-p', scratch.path], {
      encoding: 'utf8',
    });
    assert.equal(status, 0, stdout);
  });
});
