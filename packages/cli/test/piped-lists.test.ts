// Tier: short
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { encodeValue, type HistoryItem, RequestError } from '@holdfast/protocol';
import { skip } from '../../../test-kit/src/skip.ts';
import { unescapeCell } from '../src/format.ts';
import { FakeIo, metadata } from './fake-io.ts';

const texts = [
  '"open',
  'a"b',
  '=1+1',
  ' =A1',
  '+SUM(A1)',
  '-2+3',
  '@ann',
  '＝1',
  '\\u0022',
  '"=1"',
  'a\\"',
  'a,=1+1; @A1',
  'a\tb',
  'a\r\nb',
];
const endingOf = (text: string): HistoryItem => ({
  ...{ endedAt: 60_000, cause: 'deleted', db: 0, createdAt: 1_000, lastAccessedAt: 2_000, by: 'alice' },
  ...{ user: text, device: text, reason: text, addresses: [text], application: text },
});
const READ_CSV = `import csv, json, sys
print(json.dumps(list(csv.reader(open(0, encoding='utf-8', newline=''), 'excel-tab', strict=True))))`;

/** A history with one ending for each text, and each on its own page. */
function pagedIo(onPage = (_page: number): void => {}): FakeIo {
  const io = new FakeIo();
  io.respond = (request) => {
    if (request.type === 'list-tokens') return { items: [{ name: 'bob' }] };
    if (request.type !== 'history-since') return {};
    const page = Number(request.cursor);
    onPage(page);
    const cursor = page + 1 < texts.length ? `${page + 1}` : null;
    return { history: { completeSince: page, isComplete: page !== 1, items: [endingOf(texts[page] ?? '')], cursor } };
  };
  return io;
}

describe('a list in a pipe', () => {
  async function sessionRows(): Promise<string> {
    const io = new FakeIo();
    const items = texts.map((id) => ({ id, data: encodeValue(id), metadata: { ...metadata, user: id, tags: [id] } }));
    io.respond = () => ({ items, cursor: null });
    return (await io.run('list --data')).stdout;
  }

  it('has every row and no formula for a CSV reader', async function () {
    const ofUser = new FakeIo();
    ofUser.respond = () => ({ history: { completeSince: 0, items: texts.map(endingOf), cursor: null } });
    for (const [input, columns] of [
      [(await pagedIo().run('history --since 0')).stdout, 9],
      [(await ofUser.run('history --user ann')).stdout, 9],
      [await sessionRows(), 8],
    ] as const) {
      const { error, stdout, stderr } = spawnSync('python3', ['-c', READ_CSV], { input, encoding: 'utf8' });
      if (error !== undefined) skip(this, 'python3 is not installed');
      assert.equal(stderr, '');
      const rows: string[][] = JSON.parse(stdout);
      assert.deepEqual(
        rows.map(({ length }) => length),
        texts.map(() => columns),
      );
      assert.deepEqual(
        // A spreadsheet may split a line at commas and semicolons too.
        rows.flat().filter((cell) => /(^|[,;])\s*[=+\-@＝]/.test(cell) && !['-2+3', '@ann'].includes(cell)),
        [],
      );
    }
  });

  it("keeps a session's data valid JSON, a user readable for --user, and a random ID as it is", async () => {
    const rows = (await sessionRows())
      .trimEnd()
      .split('\n')
      .map((row) => row.split('\t'));
    assert.deepEqual(
      rows.map((row) => JSON.parse(row[7] ?? '')),
      texts,
    );
    assert.deepEqual(rows.map((row) => unescapeCell(row[3] ?? '')).slice(0, -2), texts.slice(0, -2));
    assert.deepEqual(
      rows[5]?.filter((cell) => cell.includes('2+3')),
      ['-2+3', '\\u002d2+3', '\\u002d2+3', '"\\u002d2+3"'],
    );
    const io = new FakeIo();
    io.respond = () => ({ count: 1 });
    await io.run(['count', '--user', '\\u0040ann']);
    assert.deepEqual(io.requests[0]?.request, { type: 'count', filter: { user: '@ann' } });
  });

  for (const [flags, tty] of [
    ['', false],
    [' --json', false],
    [' --json', true],
  ] as const) {
    it(`is printed page by page by history --since${flags}${tty ? ', also in a terminal' : ''}`, async () => {
      const lengths: number[] = [];
      const io = Object.assign(
        pagedIo(() => void lengths.push(io.output.length)),
        { tty },
      );
      const { stdout, exitCode } = await io.run(`history --since 0${flags}`);
      assert.equal(exitCode, 10, 'one page is incomplete');
      assert.equal(new Set(lengths).size, texts.length);
      if (flags === '') return;
      const { items, complete, cursor } = JSON.parse(stdout);
      assert.deepEqual([items.map(({ reason }: HistoryItem) => reason), complete, cursor], [texts, false, null]);
      if (tty) assert.equal(stdout, `${JSON.stringify(JSON.parse(stdout), null, 2)}\n`);
    });
  }

  it('is no valid document if a page fails, and ends when its reader is gone', async () => {
    const failing = pagedIo((page) => {
      if (page === 2) throw new RequestError({ code: 'TIMEOUT', timeoutMs: 5 });
    });
    const { exitCode, stdout } = await failing.run('history --since 0 --json');
    assert.equal(exitCode, 8);
    assert.throws(() => JSON.parse(stdout));
    const unread = Object.assign(
      pagedIo((page) => assert.equal(page, 0)),
      { gone: true },
    );
    assert.equal((await unread.run('history --since 0')).exitCode, 0);
  });

  it('comes with a warning of a name that no token has', async () => {
    const warningsOf = async (flags: string) =>
      (await pagedIo().run(`history --since 0 ${flags}`)).stderr.match(/no token.*/g);
    assert.deepEqual(await warningsOf('--by Root,eve,root,bob,alice'), [
      'no token has the name Root. Did you mean root?',
      'no token has the name eve. See holdfast token list',
    ]);
    assert.deepEqual(await warningsOf('--not-by Alice'), ['no token has the name Alice. Did you mean alice?']);
  });
});
