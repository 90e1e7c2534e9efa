// Tier: short
import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { outputOf } from '../src/output-stream.ts';
import { FakeIo, metadata } from './fake-io.ts';

const hostile = 'a\u009b2J\u202e\u200f\u007f\u001b[2J';

async function printed(command: string, data: string, tty = true): Promise<string> {
  const io = new FakeIo();
  io.tty = tty;
  io.respond = () => ({ id: hostile, data: Buffer.from(data), metadata: { ...metadata, user: hostile } });
  return (await io.run(command)).stdout;
}

describe('control characters in session data', () => {
  for (const command of ['get s', 'get s --raw', 'get s --json', 'take s']) {
    it(`are escaped by ${command}, and the JSON keeps its value`, async () => {
      const output = await printed(command, JSON.stringify(hostile));
      assert.match(output, /^[\n -~]+$/);
      assert.equal(JSON.parse(output).data ?? JSON.parse(output), hostile);
    });
  }

  it('are escaped in raw bytes on a terminal only', async () => {
    assert.match(await printed('get s --raw', `!${hostile}`), /^[ -~]+$/);
    assert.equal(await printed('get s --raw', `!${hostile}`, false), hostile);
  });

  it('are escaped in any other JSON on a terminal: errors, logs and events', () => {
    const terminal = Object.assign(new PassThrough(), { isTTY: true });
    outputOf(terminal as unknown as NodeJS.WriteStream).write(JSON.stringify(hostile));
    const output = String(terminal.read());
    assert.match(output, /^[ -~]+$/);
    assert.equal(JSON.parse(output), hostile);
  });
});
