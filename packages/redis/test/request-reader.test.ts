// Tier: short
import assert from 'node:assert/strict';
import fc from 'fast-check';
import { ProtocolError, RequestReader } from '../src/protocol/request-reader.ts';

function encode(args: readonly (string | Buffer)[]): Buffer {
  const parts = args.flatMap((arg) => [
    Buffer.from(`$${Buffer.byteLength(arg)}\r\n`),
    Buffer.from(arg),
    Buffer.from('\r\n'),
  ]);
  return Buffer.concat([Buffer.from(`*${args.length}\r\n`), ...parts]);
}

function read(...chunks: readonly (string | Buffer)[]): string[][] {
  const reader = new RequestReader();
  reader.isTrusted = true;
  const requests: string[][] = [];
  for (const chunk of chunks) {
    reader.push(Buffer.from(chunk));
    for (let args = reader.next(); args !== undefined; args = reader.next()) {
      requests.push(args.map((arg) => arg.toString('latin1')));
    }
  }
  return requests;
}

describe('Redis requests', () => {
  it('are the same however their bytes are split', () => {
    const request = fc.array(fc.uint8Array({ maxLength: 40 }), { minLength: 1, maxLength: 5 });
    fc.assert(
      fc.property(fc.array(request, { maxLength: 6 }), fc.array(fc.nat(400), { maxLength: 12 }), (requests, cuts) => {
        const bytes = Buffer.concat(requests.map((args) => encode(args.map((arg) => Buffer.from(arg)))));
        const offsets = [0, ...cuts.filter((cut) => cut < bytes.length).sort((a, b) => a - b), bytes.length];
        const chunks = offsets.slice(1).map((end, i) => bytes.subarray(offsets[i], end));
        const expected = requests.map((args) => args.map((arg) => Buffer.from(arg).toString('latin1')));
        assert.deepEqual(read(...chunks), expected);
      }),
    );
  });

  it('may be inline, with quoted arguments', () => {
    assert.deepEqual(read('echo "\\X41\\x4A\\x4a"\n'), [['echo', 'X41JJ']]);
    assert.deepEqual(read("PING\r\nset key \"a b\\x41\\n\" 'it\\'s'\n\r\n"), [
      ['PING'],
      ['set', 'key', 'a bA\n', "it's"],
      [],
    ]);
  });

  it('may be inline, with any byte that Redis does not take for a separator', () => {
    for (let byte = 1; byte < 256; byte += 1) {
      const word = `a${String.fromCharCode(byte)}`;
      if (!/[ \t\r\n"']/.test(word)) assert.deepEqual(read(Buffer.from(`${word} b\r\n`, 'latin1')), [[word, 'b']]);
    }
    assert.deepEqual(read(Buffer.from('\xa0 \v\f"a"\vb\r\n', 'latin1')), [['\xa0', 'a', 'b']]);
  });

  it('that are too long are skipped, and what follows is served', () => {
    const reader = new RequestReader();
    reader.isTrusted = true;
    const part = Buffer.alloc(1_048_576, 'x');
    reader.push(Buffer.from(`*3\r\n$3\r\nset\r\n$1\r\nk\r\n$${part.length * 20}\r\n`));
    for (let i = 0; i < 20; i += 1) {
      reader.push(part);
      assert.equal(reader.next(), undefined);
      assert.equal(reader.waitingBytes, 0);
    }
    reader.push(Buffer.from('\r\nPING\r\n'));
    assert.deepEqual(reader.next()?.map(String), ['set']);
    assert.equal(reader.isTruncated, true);
    assert.deepEqual(reader.next()?.map(String), ['PING']);
    assert.equal(reader.isTruncated, false);
  });

  it('that are too long are refused without a CRLF, so that the rest of their value is no command', () => {
    const size = 20 * 1_048_576;
    const start = [`*2\r\n$4\r\necho\r\n$${size}\r\n`, Buffer.alloc(size)];
    assert.throws(() => read(...start, 'xxPING\r\n'), /invalid CRLF in request/);
    assert.deepEqual(read(...start, '\r', '\n', 'PING\r\n'), [['echo'], ['PING']]);
  });

  for (const [bytes, problem] of [
    ['*2000000\r\n', /invalid multibulk length/],
    ['*x\r\n', /invalid multibulk length/],
    ['*1\r\nfoo\r\n', /expected '\$', got 'f'/],
    ['*1\r\n$-5\r\n', /invalid bulk length/],
    ['*1\r\n$2000000000\r\n', /invalid bulk length/],
    ['*1\r\n$2\r\nabcd\r\n', /invalid CRLF in request/],
    ['*1\r\n$2\r\nabc\n', /invalid CRLF in request/],
    ['*1\r\n$2\r\nab\rc', /invalid CRLF in request/],
    ['*1\rx$2\r\nab\r\n', /invalid CRLF in request/],
    ['*1\r\n$2\rxab\r\n', /invalid CRLF in request/],
    ['set "a\r\n', /unbalanced quotes/],
    [`${'x'.repeat(70_000)}`, /too big inline request/],
    [`*\0${'x'.repeat(70_000)}`, /too big mbulk count string/],
    [`*1\r\n$\0${'x'.repeat(70_000)}`, /too big bulk count string/],
  ] as const) {
    it(`refuses ${JSON.stringify(bytes.slice(0, 30))}`, () => {
      assert.throws(
        () => read(bytes),
        (error) => error instanceof ProtocolError && problem.test(error.message),
      );
    });
  }

  it('are limited in size before authentication', () => {
    const reader = new RequestReader();
    reader.push(Buffer.from('*100\r\n'));
    assert.throws(() => reader.next(), /unauthenticated multibulk length/);
  });
});
