import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterProcess, holdfast } from '../src/cluster-process.ts';

describe('a token that the operator supplies', () => {
  let cluster: ClusterProcess;
  let [secret, files] = ['', 0];

  async function fileWith(text: string): Promise<string> {
    const path = join(cluster.directory, `file-${files++}`);
    await writeFile(path, text, { mode: 0o600 });
    return path;
  }
  const generate = async (name: string) => fileWith((await holdfast(['token', 'generate', name])).stdout);
  const runAs = (credential: string, line: string) =>
    holdfast([...line.split(' '), '--token-file', credential, '--node', cluster.addresses.join(), '--timeout', '1m']);

  before(async () => {
    cluster = await ClusterProcess.start(0);
    secret = await fileWith('s'.repeat(64));
    await cluster.add(['--token-file', secret]);
  });
  after(() => cluster[Symbol.asyncDispose]());

  it('is created once by several hosts, and keeps its secret and its rights', async () => {
    const file = await generate('shop');
    const create = `token create shop --role app --prefix shop: --max-sessions 5 --from-file ${file}`;
    const runs = await Promise.all([runAs(secret, create), runAs(secret, create)]);
    assert.deepEqual(runs.map(({ stdout }) => stdout).sort(), ['created shop\n', 'unchanged shop\n']);
    for (const [line, problem] of [
      [create.replace(file, await generate('shop')), /exists with another secret/],
      [create.replace('role app', 'role read'), /other rights: role app, prefix "shop:" in database 0/],
      [create.replace('create shop', 'create blog'), /contains a token named shop/],
      [create.replace(file, secret), /does not contain a generated token/],
    ] as const) {
      const { code, stderr } = await runAs(secret, line);
      assert.match(stderr, problem);
      assert.equal(code, 2);
    }
    assert.equal((await runAs(file, 'store shop:a 1')).code, 0);
  });

  it('stays revoked through a repeated deployment, a restart and a restore, and its name can get a new secret', async () => {
    const [file, backup] = [await generate('leaked'), join(cluster.directory, 'backup')];
    const create = `token create leaked --role app --from-file ${file}`;
    const succeed = async (line: string): Promise<void> => {
      const { code, stderr } = await runAs(secret, line);
      assert.equal(code, 0, stderr);
    };
    const assertRevoked = async (): Promise<void> => {
      const { code, stdout, stderr } = await runAs(secret, create);
      assert.deepEqual([code, stdout], [10, 'revoked leaked\n']);
      assert.match(stderr, /was revoked.*holdfast token generate leaked/);
    };
    for (const line of [create, `backup create ${backup}`, 'token revoke leaked']) await succeed(line);
    await assertRevoked();
    await cluster.nodes[0]?.stop();
    await cluster.nodes[0]?.start();
    await succeed(`restore ${backup} --replace --yes`);
    await assertRevoked();
    const renewed = await generate('leaked');
    await succeed(create.replace(file, renewed).replace('role app', 'role read'));
    await assertRevoked();
    assert.deepEqual([(await runAs(file, 'count')).code, (await runAs(renewed, 'count')).code], [7, 0]);
  });

  it('stays revoked in a new cluster that gets a backup, whether the full or an incremental one has the revocation', async () => {
    const backup = join(cluster.directory, 'chain');
    const creates: string[] = [];
    for (const name of ['early', 'late', 'kept'])
      creates.push(`token create ${name} --role app --from-file ${await generate(name)}`);
    const steps = [
      'token revoke early',
      `backup create ${backup}`,
      'token revoke late',
      `backup create ${backup} --incremental`,
    ];
    for (const line of [...creates, ...steps]) assert.equal((await runAs(secret, line)).code, 0, line);
    await using other = await ClusterProcess.start(0);
    await other.add(['--token-file', secret]);
    const run = (line: string) =>
      holdfast([...line.split(' '), '--token-file', secret, '--node', other.addresses.join()]);
    assert.equal((await run(`restore ${backup}`)).code, 0);
    const results = await Promise.all(creates.map(run));
    assert.deepEqual(
      results.map(({ stdout }) => stdout),
      ['revoked early\n', 'revoked late\n', 'created kept\n'],
    );
  });

  it('is not revived after it has expired', async () => {
    const create = `token create old --role read --json --from-file ${await generate('old')} --expires`;
    assert.equal(JSON.parse((await runAs(secret, `${create} 1ms`)).stdout).created, true);
    const { created, state } = JSON.parse((await runAs(secret, `${create} 90d`)).stdout);
    assert.deepEqual([created, state], [false, 'expired']);
    assert.equal((await runAs(secret, `${create} 90d`.replace(' --json', ''))).stdout, 'expired old\n');
  });
});
