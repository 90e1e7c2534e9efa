// Tier: short
/** What people type, pipe and save, and what they are told when it is wrong. */

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { FakeIo } from './fake-io.ts';

describe('command-line arguments', () => {
  for (const command of [
    'get',
    'meta',
    'touch',
    'delete',
    'take',
    'store',
    'patch',
    'save',
    'increment',
    'regenerate',
  ]) {
    it(`${command} refuses an ID that looks like an option, and accepts it in the suggested form`, async () => {
      for (const id of ['-V5nanoid', '-h5nanoid', '-q5nanoid', '-V', '--5nanoid']) {
        const io = new FakeIo();
        const { exitCode, stdout, stderr } = await io.run([
          command,
          id,
          ...(command === 'save' ? ['--base-revision', '1'] : []),
        ]);
        assert.deepEqual([exitCode, stdout, io.requests.length], [2, '', 0]);
        assert.match(stderr, new RegExp(`hint: .* after --: holdfast ${command} -- ${id}\n`));
      }
    });
  }

  it('delete a -V5nanoid deletes nothing silently', async () => {
    const io = new FakeIo();
    assert.equal((await io.run('delete a -V5nanoid')).exitCode, 2);
    io.respond = () => ({ deleted: 2 });
    assert.equal((await io.run('delete -- a -V5nanoid')).exitCode, 0);
    assert.deepEqual(io.requests[0]?.request, { type: 'delete', ids: ['a', '-V5nanoid'] });
  });

  it('say where an option belongs if it precedes its command', async () => {
    const { stderr } = await new FakeIo().run('--node a:1 get s1');
    assert.match(stderr, /unknown option '--node'\n {2}hint: options follow their command/);
  });

  it('refuse an ID in Latin-1, because two of them could name one session', async () => {
    const io = new FakeIo();
    const commandLine = Buffer.from('node\0holdfast.js\0store\0m\xfcller\x001\0', 'latin1');
    io.commandLine = () => commandLine;
    const { exitCode, stderr } = await io.run(['store', 'm\ufffdller', '1']);
    assert.deepEqual([exitCode, io.requests.length], [2, 0]);
    assert.match(stderr, /the argument "m\ufffdller" is not UTF-8 text\n {2}hint: .*UTF-8/);
    // Where the system does not tell the bytes, the mark alone speaks.
    io.commandLine = () => undefined;
    assert.equal((await io.run(['get', 'm\ufffdller'])).exitCode, 2);
  });

  it('accept an ID with a typed replacement character', async () => {
    const io = new FakeIo();
    io.commandLine = () => Buffer.from('node\0holdfast.js\0touch\0a\ufffdb\0');
    assert.equal((await io.run(['touch', 'a\ufffdb'])).exitCode, 0);
  });

  for (const [word, meant] of [
    ['set', 'store'],
    ['health', 'status'],
    ['rm', 'delete'],
    ['ls', 'list'],
    ['nodes', 'members'],
  ]) {
    it(`holdfast ${word}: suggests ${meant}`, async () => {
      const { exitCode, stderr } = await new FakeIo().run([`${word}`, 'a']);
      assert.equal(exitCode, 2);
      assert.match(stderr, new RegExp(`hint: Did you mean ${meant}\\?`));
    });
  }

  for (const [line, message] of [
    ['start --data d --listen 7400', /hint: write it as HOST:PORT, such as 127\.0\.0\.1:7400\n/],
    ['start --data d --listen :7400', /127\.0\.0\.1:7400, or 0\.0\.0\.0:7400 for all interfaces\n/],
    ['start --data d --join db-1', /such as db-1:7400\n/],
    ['get s1 --node http://db-1:7500/', /such as db-1:7500\n/],
    ['get s1 --node db-1:70000', /"db-1:70000" is not an address\n/],
    ['start --data=~/n1', /--data ~\/n1: the shell did not expand ~\n/],
    ['backup create ~/monday', /the directory ~\/monday: the shell/],
    ['backup create s3://bucket/monday', /s3:\/\/bucket\/monday is not a local path.* \.\/s3:\/bucket\/monday /],
    ['backup verify sftp://ann:secret@host/b', /: sftp:\/\/\*\*\*@host\/b is not a local path(?!.*secret)/],
    ['restore ann@host:/backups', /is not a local path/],
    ['backup create :s3:my-bucket/monday', /is not a local path/],
    ['backup create b2:my-bucket/monday', /is not a local path/],
    ['backup create ann@host:backups', /is not a local path/],
    ['backup verify no-such-2026-01-31T23:59:59/a', /there is no backup in|does not exist/],
    ['start --data gs://bucket/n1', /--data: gs:.* is not a local path/],
    ['key create s3:bucket', /is not a local path/],
    ['key add https://vault/keys', /is not a local path/],
    ['token create web --role app --from-file -', /specify \/dev\/stdin/],
    ['backup create -', /- is a stream, not a path/],
    ['start --data $STATE/n1', /a variable that was not expanded/],
    ['import redis://127.0.0.1:1/2?db=3', /parameter db contradicts/],
    ['export redis://127.0.0.1:1?prefix=a', /parameter prefix.*is not supported/],
    ['import --url=redis://:pw@cache', /'--url=redis:\/\/\*\*\*@cache'/],
    ['export --to=redis://cache?password=p@w', /'--to=redis:\/\/cache\?password=\*\*\*'/],
    ['get s1 --token-file=', /--token-file is empty\n/],
    ['store s1 1 --ttl 30 m', /--ttl "30" is not a duration\n {2}hint: write a number and a unit/],
    ['backup verify /dev/null', /\/dev\/null is not a directory\n/],
    ['key', /^Usage: holdfast key /],
    ['key foo', /unknown command 'foo'\n {2}hint: see holdfast key --help/],
  ] as const) {
    it(`"${line}": refused before any request, with the next step`, async () => {
      const io = new FakeIo();
      const { exitCode, stderr } = await io.run(line);
      assert.deepEqual([exitCode, io.connections.length, io.started.length], [2, 0, 0]);
      assert.match(stderr, message);
    });
  }

  it('say what they are waiting for if a pipe stays silent', async () => {
    const io = new FakeIo();
    io.stdinText = '1';
    io.stdinEnds = until('the notice is printed', async () => io.errors !== '', 50_000).then(() => {});
    const { exitCode, stderr } = await io.run('store s1');
    assert.equal(exitCode, 0);
    assert.equal(stderr, 'reading the value from standard input until end of file\n');
  });

  describe('in a JSON file', () => {
    const directory = useTemporaryDirectory('suite');

    const bytes = (text: string, encoding: BufferEncoding): Buffer => Buffer.from(text, encoding);
    for (const [what, content, hint] of [
      ['UTF-16', bytes('\ufeff{"a":1}', 'utf16le'), /is UTF-16.*\n {2}hint: save it as UTF-8/],
      ['UTF-16 of the other order', bytes('\ufeff{"a":1}', 'utf16le').swap16(), /is UTF-16/],
      ['UTF-16 without a mark', bytes('{"a":1}', 'utf16le'), /is UTF-16/],
      ['Windows-1252', bytes('{"a":"müller"}', 'latin1'), /not UTF-8.*\n {2}hint: it may be Windows-1252/],
      ['a trailing comma', bytes('{"a":[1,2,\n]}', 'utf8'), /line 2, column 1 .*\n {2}hint: remove the trailing comma/],
      ['a trailing comma and spaces', bytes('{"a":1, }', 'utf8'), /hint: remove the trailing comma/],
      ['a comment', bytes('{\n  // mine\n  "a":1}', 'utf8'), /line 2, column 3 .*\n {2}hint: remove the comment/],
      ['curly quotes', bytes('{“a”:1}', 'utf8'), /hint: enclose keys and strings in straight double quotes/],
      ['a value of another language', bytes('{"a":NaN}', 'utf8'), /hint: JSON does not support this value; use null/],
      ['a text over two lines', bytes('{"a":"b\nc"}', 'utf8'), /hint: escape line breaks inside a string/],
      ['nothing in it', bytes('\n', 'utf8'), /hint: the input is empty/],
      ['its end missing', bytes('{"a":[1', 'utf8'), /hint: check whether the input was truncated/],
      ['a fence of Markdown', bytes('```json\n{}\n```\n', 'utf8'), /hint: remove the Markdown code fence/],
      ['a word', bytes('{"a":hello}', 'utf8'), /hint: a JSON string needs double quotes around it/],
    ] as const) {
      it(`${what}: named, with what to change`, async () => {
        const file = join(directory, 'value.json');
        writeFileSync(file, content);
        for (const args of [
          ['store', 's1', `@${file}`],
          ['patch', 's1', `@${file}`],
          ['txn', '-f', file],
        ]) {
          const { exitCode, stderr } = await new FakeIo().run(args);
          assert.equal(exitCode, 2);
          assert.match(stderr, hint);
        }
      });
    }

    it('skip a byte order mark', async () => {
      const file = join(directory, 'marked.json');
      writeFileSync(file, '\ufeff{"a":1}');
      const io = new FakeIo();
      assert.equal((await io.run(['store', 's1', `@${file}`])).exitCode, 0);
    });
  });
});
