/** The requests of the manual, by the real curl. */
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { skip } from '../../../test-kit/src/skip.ts';
import { statusOf } from '../src/exchange/http-response.ts';
import { useHttpNode } from './http-node.ts';

const page = ['using/http-api', 'reference/http']
  .map((name) => readFileSync(new URL(`../../../docs/${name}.md`, import.meta.url), 'utf8'))
  .join('');
const blocks = [...page.matchAll(/```sh\n(.*?)```/gs)].map(([, block = '']) => block);
const areThere = [
  ['curl', '--version'],
  ['openssl', 'version'],
].every(([tool = '', ...args]) => spawnSync(tool, args).error === undefined);

describe('the manual of the HTTP API', () => {
  const http = useHttpNode();

  it('has the status of every error that a request can meet', () => {
    const told = [...page.matchAll(/^\| (\d{3}(?:, \d{3})*) +\| (.*)\|$/gm)].flatMap(([, statuses = '', codes = '']) =>
      [...codes.matchAll(/`(\w+)`/g)].map(([, code]) => [code, statuses.split(', ')[0]]),
    );
    // A backup is no request, and a cluster is not mistaken for another one without the native protocol.
    const { BACKUP_GAP: _, WRONG_CLUSTER: __, ...known } = statusOf;
    assert.deepEqual(Object.fromEntries(told), Object.fromEntries(Object.entries(known).map(([c, s]) => [c, `${s}`])));
  });

  it('has curl requests that work as written, in order', async function () {
    if (!areThere) skip(this, 'requires curl and openssl');
    const script = blocks.filter((block) => /^curl /m.test(block)).join('');
    assert.ok(script.split('curl ').length > 6);
    const here = script
      .replaceAll('127.0.0.1:8400', http.address)
      .replaceAll('curl ', 'curl --silent --show-error --fail-with-body ');
    const { stdout } = await promisify(execFile)('sh', ['-ec', here]);
    const replies = stdout.trimEnd().split('\n');
    assert.deepEqual(JSON.parse(replies[1] ?? '').data, { cart: ['book'] });
    assert.equal(JSON.parse(replies.at(-1) ?? '').value, 1);
  });
});
