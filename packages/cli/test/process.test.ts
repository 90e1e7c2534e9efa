/** Signals, parents and pipes: what only real processes show. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { outputOf } from '../src/output-stream.ts';

const program = fileURLToPath(new URL('../bin/holdfast.js', import.meta.url));

async function untilPrinted(child: ChildProcess, text: string): Promise<void> {
  let printed = '';
  for await (const chunk of child.stdout ?? []) {
    printed += chunk;
    if (printed.includes(text)) return;
  }
  assert.fail(`it ended without "${text}": ${printed}`);
}

async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await new Promise((resolve) => setTimeout(resolve, 20));
}

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = server.address();
  server.close();
  return typeof address === 'object' && address !== null ? address.port : 0;
}

describe('the command as a process', function () {
  this.timeout(60_000);
  let directory: string;
  before(() => {
    directory = mkdtempSync(join(tmpdir(), 'holdfast-cli-'));
  });
  after(() => rmSync(directory, { recursive: true, force: true }));

  it('npx holdfast start: the node ends when npx is killed', async () => {
    const data = join(directory, 'n1');
    const call = `'${process.execPath}' '${program}' start --data '${data}' --listen 127.0.0.1:0`;
    // npx runs programs so, and passes no signal on that it cannot catch. It takes longer to load than all the rest here.
    const standIn = join(directory, 'npx-cli.js');
    const source = `require('node:child_process').spawn('sh', ['-c', process.argv[2]], { stdio: 'inherit' })`;
    writeFileSync(standIn, source);
    const npx = spawn(process.execPath, [standIn, call], { stdio: ['ignore', 'pipe', 'ignore'] });
    await untilPrinted(npx, 'ready ');
    const { pid } = JSON.parse(readFileSync(join(data, 'lock', 'holder'), 'utf8'));
    npx.kill('SIGKILL');
    await until(() => !isAlive(pid));
  });

  it('holdfast dev: outlives a closed terminal; Ctrl-C, which arrives more than once, leaves no files', async () => {
    const port = await freePort();
    const env = { ...process.env, TMPDIR: directory };
    const args = [program, 'dev', '--nodes', '1', '--port', `${port}`, '--redis-port', `${await freePort()}`];
    // In a group of its own, as on a terminal.
    const dev = spawn(process.execPath, args, { env, detached: true, stdio: ['ignore', 'pipe', 'ignore'] });
    const group = -(dev.pid ?? assert.fail());
    await untilPrinted(dev, 'cluster ready');
    assert.ok(readdirSync(directory).some((name) => name.startsWith('holdfast-dev-')));
    // Without a terminal at stdin, as after nohup.
    process.kill(group, 'SIGHUP');
    await new Promise((resolve) => setTimeout(resolve, 200));
    process.kill(group, 'SIGINT');
    process.kill(dev.pid ?? 0, 'SIGINT');
    assert.deepEqual(await once(dev, 'exit'), [130, null]);
    assert.deepEqual(
      readdirSync(directory).filter((name) => name.startsWith('holdfast-dev-')),
      [],
    );
  });

  it('a slow reader of little that is left: waited for, then the process ends', async () => {
    const read: string[] = [];
    const slow = new Writable({
      write: (chunk, _encoding, done) => {
        setTimeout(() => {
          read.push(`${chunk}`);
          done();
        }, 10);
      },
    });
    const output = outputOf(slow as NodeJS.WriteStream);
    output.write('first');
    output.write('second');
    assert.equal(await output.end(), undefined);
    assert.deepEqual(read.slice(0, 2), ['first', 'second']);
  });

  for (const [code, problem] of [
    ['EPIPE', undefined],
    ['ENOSPC', 'no room'],
  ] as const) {
    it(`output that ends in ${code}: ${problem === undefined ? 'no error, the reader had enough' : 'the result is lost, and that is said'}`, async () => {
      const failing = new Writable({
        write: (_chunk, _encoding, done) => done(Object.assign(new Error('no room'), { code })),
      });
      const output = outputOf(failing as NodeJS.WriteStream);
      output.write('result');
      await output.caughtUp();
      assert.ok(output.isGone);
      assert.equal(await output.end(), problem);
    });
  }
});
