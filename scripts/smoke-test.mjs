// Checks a built clone on this runtime: three nodes, all three protocols, Lua, a failover and a restart from disk.
// It uses no loader or test runner, so that it is quick and a failure is Holdfast's own.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { Client } from '../packages/client/dist/index.js';
import { root } from './packing/clone.mjs';

const command = join(root, 'packages', 'cli', 'bin', 'holdfast.js');
const directory = mkdtempSync(join(tmpdir(), 'holdfast-smoke-'));
const running = new Set();
process.on('SIGTERM', () => process.exit(1));
process.on('exit', () => {
  for (const child of running) child.kill('SIGKILL');
  rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
});

async function freeAddresses(count) {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const addresses = servers.map((server) => `127.0.0.1:${server.address().port}`);
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return addresses;
}

/** Resolves to the node's process once it is ready. */
async function start(name, flags) {
  const child = spawn(process.execPath, [command, 'start', '--data', join(directory, name), '--name', name, ...flags]);
  running.add(child);
  let log = '';
  child.stderr.on('data', (chunk) => {
    log += chunk;
  });
  for await (const line of createInterface(child.stdout)) {
    if (!line.startsWith('ready ')) continue;
    assert.doesNotMatch(log, /\(node:\d+\)/, 'Node.js printed a warning');
    return child;
  }
  assert.fail(`${name} exited:\n${log}`);
}

async function stop(child, signal) {
  child.kill(signal);
  const [code] = await once(child, 'exit');
  running.delete(child);
  return code;
}

async function redis(address, line) {
  const socket = connect(Number(address.split(':')[1]), '127.0.0.1');
  socket.write(`${line}\r\n`);
  const [reply] = await once(socket, 'data');
  socket.destroy();
  return reply.toString();
}

const [redisAddress, httpAddress, ...addresses] = await freeAddresses(5);
const flagsOf = (index) => [
  ...['--listen', addresses[index], '--join', addresses.join(), '--expect', '3'],
  ...(index === 0 ? ['--redis', redisAddress, '--http', httpAddress] : []),
];
const names = ['n0', 'n1', 'n2'];
const nodes = await Promise.all(names.map((name, index) => start(name, flagsOf(index))));
const client = new Client({ nodes: addresses, timeoutMs: 60_000 });

await client.store('native', { cart: ['book'] });
assert.match(await (await fetch(`http://${httpAddress}/v1/sessions/native`)).text(), /"cart":\["book"\]/);
assert.equal(await redis(redisAddress, `EVAL "return redis.call('INCRBY', KEYS[1], 7)" 1 counter`), ':7\r\n');

const leader = names.indexOf((await client.status()).leader);
await stop(nodes[leader], 'SIGKILL');
await client.patch('native', { set: { theme: 'dark' } });
nodes[leader] = await start(names[leader], flagsOf(leader));
const reader = new Client({ nodes: addresses[leader], timeoutMs: 60_000 });
assert.deepEqual((await reader.get('native'))?.data, { cart: ['book'], theme: 'dark' });

await Promise.all([client.close(), reader.close()]);
assert.deepEqual(await Promise.all(nodes.map((node) => stop(node, 'SIGTERM'))), [0, 0, 0]);
console.log(`The smoke test passed on Node.js ${process.versions.node} in ${process.uptime().toFixed(1)} s.`);
