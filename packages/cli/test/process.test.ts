/** Signals, parents and pipes: what only real processes show. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { command as program } from '../../../e2e/src/cluster-process.ts';
import { Program } from '../../../e2e/src/program.ts';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { outputOf } from '../src/output-stream.ts';

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

async function devPorts(): Promise<string[]> {
  return [
    '--port',
    `${await freePort()}`,
    '--redis-port',
    `${await freePort()}`,
    '--proxy-port',
    `${await freePort()}`,
  ];
}

describe('the command as a process', () => {
  const directory = useTemporaryDirectory('suite');

  it('npx holdfast start: the node ends when npx is killed', async () => {
    const data = join(directory, 'n1');
    const call = `'${process.execPath}' '${program}' start --data '${data}' --listen 127.0.0.1:0`;
    // npx runs programs so, and passes no signal on that it cannot catch. It takes longer to load than all the rest here.
    const standIn = join(directory, 'npx-cli.js');
    const source = `require('node:child_process').spawn('sh', ['-c', process.argv[2]], { stdio: 'inherit' })`;
    writeFileSync(standIn, source);
    const npx = new Program([process.execPath, standIn, call]);
    await npx.printed(/^ready /m);
    const { pid } = JSON.parse(readFileSync(join(data, 'lock', 'holder'), 'utf8'));
    await npx.kill();
    await until('the node exits', async () => !isAlive(pid));
  });

  it('holdfast dev: outlives a closed terminal; Ctrl-C, which arrives more than once, leaves no files', async () => {
    const env = { ...process.env, TMPDIR: directory };
    const args = [program, 'dev', '--nodes', '1', ...(await devPorts())];
    // In a group of its own, as on a terminal.
    const dev = new Program([process.execPath, ...args], { env, detached: true });
    const group = -(dev.pid ?? assert.fail());
    await dev.printed(/cluster ready/);
    assert.ok(readdirSync(directory).some((name) => name.startsWith('holdfast-dev-')));
    // Without a terminal at stdin, as after nohup.
    process.kill(group, 'SIGHUP');
    await new Promise((resolve) => setTimeout(resolve, 200));
    process.kill(group, 'SIGINT');
    process.kill(dev.pid ?? 0, 'SIGINT');
    assert.equal(await dev.ended(), 'exit 130');
    assert.deepEqual(
      readdirSync(directory).filter((name) => name.startsWith('holdfast-dev-')),
      [],
    );
  });

  it('holdfast dev: its nodes shut down in order on Windows, where every signal kills', async () => {
    const preload = join(directory, 'windows.cjs');
    writeFileSync(
      preload,
      `const { prototype } = require('node:child_process').ChildProcess;
      const { kill } = prototype;
      prototype.kill = function () { return kill.call(this, 'SIGKILL'); };
      if (process.argv[2] === 'dev') Object.defineProperty(process, 'platform', { value: 'win32' });
      if (process.argv[2] === 'start') process.on('exit', () => require('node:fs').writeSync(2, 'not killed\\n'));`,
    );
    const args = [program, 'dev', '--nodes', '1', ...(await devPorts()), '--data', join(directory, 'kept')];
    await using dev = new Program([process.execPath, '--require', preload, ...args]);
    await dev.printed(/cluster ready/);
    await dev.stop('SIGINT');
    assert.equal(await dev.ended(), 'exit 130');
    assert.match(dev.stderr, /^n1: not killed$/m);
  });

  it('waits for a slow reader to take the remaining output, and then exits', async () => {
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
    ['EIO', 'no room'],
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
