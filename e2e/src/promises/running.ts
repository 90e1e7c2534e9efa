/** Runs a release: three nodes, a proxy, and every command that prints JSON. */
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { unpackArchive } from '../../../test-kit/src/archive.ts';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { commandIn } from '../cluster-process.ts';
import { Program, runProgram } from '../program.ts';
import { addApi, addEndpoints, addRedis } from './listeners.ts';
import type { Offer } from './offer.ts';

/** Each line is part of the record, so add lines rather than change them. Sessions are empty: their fields are no promise. */
const usage = `version
store a {} --ttl 1h --user ann --tag web
store a {} --if-absent
get a
get missing
meta a
touch a
patch a --unset x
save a {} --base-revision 1
persist a
list --data
count
store h {} --user bob --tag device:phone
delete h
history --user bob
regenerate a b
take b
increment n visits --create
txn --file txn.json
delete n
stats
cleanup
token create web --role app --prefix s: --expires 1d
token list
quota set web --max-sessions 9 --max-bytes 1M
quota list
quota remove web
token revoke web
key add keys
key status
key rotate
backup create backup --encryption-key-file keys
backup verify backup --encryption-key-file keys
backup inspect backup --encryption-key-file keys
backup report --copied 1s
restore backup --merge --encryption-key-file keys
export
status
doctor
check
members
slowlog
clients
top --count 1`.split('\n');

export async function addRunning(offer: Offer, clone: string): Promise<void> {
  await using scratch = await temporaryDirectory();
  const programs: Program[] = [];
  await using _ = { [Symbol.asyncDispose]: async () => void (await Promise.all(programs.map((one) => one.kill()))) };
  const address = async (): Promise<string> => `127.0.0.1:${await freePort()}`;
  const portOf = (hostPort: string): number => Number(hostPort.split(':')[1]);
  const [first, http, redis, sentinel] = [await address(), await address(), await address(), await address()];
  const options = { cwd: scratch.path, env: { ...process.env, HOLDFAST_NODE: first, HOLDFAST_TOKEN_FILE: 'token' } };
  const wordsOf = (line: string): string[] => [process.execPath, commandIn(clone), ...line.split(' '), '--json'];
  const attempt = (line: string) => {
    const isLocal = /^(version|key (create|add)|backup (verify|inspect)|recover|downgrade)/.test(line);
    return runProgram(wordsOf(isLocal ? line : `${line} --timeout 1m`), options);
  };
  const run = async (line: string, label = line): Promise<void> => {
    const { code, stdout, stderr } = await attempt(line);
    // The verdict of `doctor` depends on the machine.
    if (line !== 'doctor') offer.add(`json ${label}: exit ${code}`);
    const documents = (stdout || stderr).split('\n').filter((text) => text.startsWith('{'));
    for (const text of documents) offer.addFields(`json ${label}: `, JSON.parse(text));
  };
  const follow = async (label: string, line: string): Promise<Program> => {
    const program = new Program(wordsOf(line), options);
    programs.push(program);
    const [text] = await program.until(() => /^\{.*\n/.exec(program.stdout), 120_000);
    offer.addFields(`json ${label}: `, JSON.parse(text));
    return program;
  };

  await writeFile(join(scratch.path, 'token'), randomBytes(32).toString('hex'), { mode: 0o600 });
  await writeFile(join(scratch.path, 'txn.json'), '{"then":[{"type":"store","id":"t","data":{}}]}');
  await run('key create keys');
  const start = (name: string, flags: string) =>
    follow(
      'start',
      `start --name ${name} --data ${name} --encryption-key-file keys --slowlog-threshold 1ms --auth remote ${flags}`,
    );
  const n1 = await start('n1', `--listen ${first} --http ${http} --redis ${redis} --redis-sentinel ${sentinel}`);
  const join_ = async (name: string) => start(name, `--listen ${await address()} --http none --join ${first}`);
  const [n2, n3] = await Promise.all([join_('n2'), join_('n3')]);
  await until('all vote', async () => (await attempt('members')).stdout.match(/"voter"/g)?.length === 3);

  // Which findings there are depends on the machine, and only some have a command.
  for (const label of ['status', 'doctor', 'top --count 1']) {
    offer.cannotObserve(`json ${label}: .verdict.findings[].command`);
  }
  await addApi(offer, `http://${http}`);
  await addRedis(offer, 'node', portOf(redis));
  await addRedis(offer, 'sentinel', portOf(sentinel));
  await attempt('store w {}');
  await (await follow('watch', 'watch --from-revision 1')).kill();
  for (const line of usage) await run(line);
  const writer = new Redis(portOf(redis), '127.0.0.1');
  await writer.hset('h', 'f', 'v').finally(() => writer.disconnect());
  await run('collection h');
  await addEndpoints(offer, 'node', `http://${http}`);

  if (offer.lines.has('command proxy')) {
    const [own, probes] = [await address(), await address()];
    const { token } = JSON.parse((await attempt('token create sidecar --role app')).stdout);
    await writeFile(join(scratch.path, 'local'), token, { mode: 0o600 });
    const proxy = await follow('proxy', `proxy --redis ${own} --http ${probes} --local-token-file local`);
    await addRedis(offer, 'proxy', portOf(own));
    await addEndpoints(offer, 'proxy', `http://${probes}`);
    await proxy.kill();
  }
  if (spawnSync('redis-server', ['--version']).status === 0) {
    const other = await address();
    const server = new Program(['redis-server', '--bind', '127.0.0.1', '--port', `${portOf(other)}`], options);
    programs.push(server);
    await server.printed(/Ready to accept/);
    for (const verb of ['export', 'import']) await run(`${verb} redis://${other}`, `${verb} URL`);
    await run(`import --check redis://${other}`, 'import --check URL');
  } else for (const verb of ['export', 'import', 'import --check']) offer.cannotObserve(`json ${verb} URL:`);

  for (const line of ['drain n3', 'promote n2', 'step-down']) await run(line);
  await n3.stop();
  const n4 = await join_('n4');
  await run('replace n3 n4');
  await n4.stop();
  // The label is the one in the records.
  await run('remove n4', 'remove n3');
  await Promise.all([n1.stop(), n2.stop()]);
  await run('recover --data n1 --dry-run --encryption-key-file keys');
  // Every release can roll back a directory at this earlier state machine version.
  const earlier = new URL('../../../packages/backup/test/fixtures/third-release.json.br', import.meta.url);
  await unpackArchive(earlier, join(scratch.path, 'earlier'));
  await run('downgrade --data earlier/plain');
}
