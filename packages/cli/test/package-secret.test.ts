// Tier: short
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { RequestError } from '@holdfast/protocol';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { FakeIo, metadata } from './fake-io.ts';

describe("the package's secret", () => {
  const directory = useTemporaryDirectory();
  const write = (name: string, text: string): void => writeFileSync(join(directory, name), text, { mode: 0o600 });
  beforeEach(() => {
    write('token', 'root');
    write('holdfast.env', '#HOLDFAST_ADVERTISE=other:7400\nHOLDFAST_JOIN="n1:7400, n2:7400"\n');
  });

  /** @returns the secrets that the command has used */
  async function used(line: string, demandsToken = true, env = {}): Promise<string> {
    const io = new FakeIo();
    io.packageDirectory = directory;
    io.env = env;
    io.respond = () => {
      if (!demandsToken || io.connections.at(-1)?.token !== undefined) return metadata;
      throw new RequestError({ code: 'NOT_AUTHORISED', problem: 'a token is required', hint: '' });
    };
    await io.run(line);
    const secrets = [...io.connections.map(({ token }) => token?.()[0]), ...io.started.map(({ token }) => token)];
    return secrets.map((secret) => new TextDecoder().decode(secret)).join('');
  }

  it('is used with the local node and the listed members', async () => {
    assert.equal(await used('touch s'), 'root');
    assert.equal(await used('touch s --node n1:7400,n2:7400'), 'root');
  });

  it('is not used with other nodes', async () => {
    for (const node of ['n1:7400,other:7400', '127.0.0.1:7401']) assert.equal(await used(`touch s --node ${node}`), '');
    write('holdfast.env', 'HOLDFAST_LISTEN=10.0.0.1:7400\n');
    assert.equal(await used('touch s'), '');
  });

  it('is not used without demand, in place of a given credential, or to start a node', async () => {
    write('own', 'own');
    assert.equal(await used('touch s', false), '');
    assert.equal(await used(`touch s --token-file ${join(directory, 'own')}`), 'own');
    assert.equal(await used('touch s', true, { HOLDFAST_TOKEN: 'own' }), '');
    assert.equal(await used('touch s', true, { HOLDFAST_TOKEN_FILE: '' }), '');
    assert.equal(await used('start --data d'), '');
  });

  it('must be copied, not generated, if it is missing', async () => {
    const file = join(directory, 'missing');
    assert.match((await new FakeIo().run(`start --data d --token-file ${file}`)).stderr, /hint: copy the cluster's/);
    assert.doesNotMatch((await new FakeIo().run(`status --token-file ${file}`)).stderr, /generate/);
  });
});
