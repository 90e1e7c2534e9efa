import assert from 'node:assert/strict';
import { type NodeOverview, type Overview, RequestError } from '@holdfast/protocol';
import { collectGarbage } from '../../../test-kit/src/retained-bytes.ts';
import { FakeIo } from './fake-io.ts';

const unknown = {
  http: null,
  downSinceMs: null,
  roundTripMs: null,
  fsyncP99Ms: null,
  memoryBytes: null,
  diskFreeBytes: null,
  clockOffsetMs: null,
  startedAtMs: null,
  clients: null,
  readsPerSecond: null,
  writesPerSecond: null,
  readP99Ms: null,
  writeP99Ms: null,
  backupAtMs: null,
  backupProblem: null,
};
const first: NodeOverview = {
  ...unknown,
  name: 'n1',
  address: '10.0.0.1:7400',
  role: 'leader',
  state: 'up',
  behind: 0,
  memoryBytes: 190_000_000,
  disk: 'ok',
  version: '0.2.0',
  readsPerSecond: 9_310,
  writesPerSecond: 1_840,
};
const overview: Overview = {
  atMs: 50_000,
  clusterId: 'c1',
  toldBy: 'n1',
  verdict: {
    level: 'warning',
    title: 'Works, but may not lose another node',
    findings: [{ code: 'node-down', level: 'warning', text: 'n2 is down.', command: 'holdfast start --data DIR' }],
  },
  leader: 'n1',
  term: 5,
  sessions: 124_806,
  sessionBytes: 2_048,
  shards: [1],
  nodes: [first, { ...first, ...unknown, name: 'n2', role: 'follower', state: 'down', downSinceMs: 9_000 }],
  history: { everyMs: 5_000, sessions: [null, 1, 2], readsPerSecond: [0, 5, 10], writesPerSecond: [null, null, null] },
  happened: [{ atMs: 9_000, kind: 'member', text: 'n2 \x1b[2J fell silent', detail: '10.0.0.2:7400' }],
  writeParts: [],
};

function ioWith(columns?: number): FakeIo & { screen: NonNullable<FakeIo['screen']> } {
  const io = new FakeIo();
  io.overview = () => overview;
  if (columns !== undefined) io.screen = { columns, rows: 20, pictures: [], isOpen: false };
  return io as FakeIo & { screen: NonNullable<FakeIo['screen']> };
}

const until = async (isSo: () => boolean) => {
  while (!isSo()) await new Promise((resolve) => setImmediate(resolve));
};

describe('top', () => {
  it('shows the verdict first, then metrics, nodes and events; q restores the terminal', async () => {
    const io = ioWith(120);
    io.env.NO_COLOR = '1';
    const running = io.run('top');
    await until(() => io.screen.pictures.length > 0);
    io.press('q');
    assert.deepEqual([(await running).exitCode, io.screen.isOpen, io.output], [0, false, '']);
    const lines = io.screen.pictures[0] ?? [];
    assert.deepEqual(lines.slice(0, 3), [
      'WARNING  Works, but may not lose another node',
      '  n2 is down.',
      '    holdfast start --data DIR',
    ]);
    const text = lines.join('\n');
    assert.match(text, /^sessions +124,806 \(2\.0 KiB\)/m);
    assert.match(text, /^n2 .* follower +DOWN 41s ago/m);
    // What others wrote stays text.
    assert.match(text, /member +n2 \\u001b\[2J fell silent/);
  });

  it('fits any terminal: the least needed columns give way', async () => {
    for (const columns of [20, 40, 80]) {
      const io = ioWith(columns);
      io.env.NO_COLOR = '1';
      await io.run('top --count 1');
      const lines = io.screen.pictures[0] ?? [];
      assert.ok(lines.length <= 20);
      for (const line of lines) assert.ok(line.length <= columns, `${columns}: ${line}`);
      assert.match(lines.join('\n'), /^n1 /m);
    }
  });

  it('keeps showing the last data when no node answers, and says so', async () => {
    const io = ioWith(100);
    let polls = 0;
    io.overview = () => {
      polls += 1;
      if (polls === 1) return overview;
      throw new RequestError({ code: 'TIMEOUT', timeoutMs: 5_000 });
    };
    await io.run('top --count 2');
    assert.match(io.screen.pictures.at(-1)?.[0] ?? '', /^no response, showing stale data: /);
  });

  it('exits on Ctrl-C at once, also while no node answers', async () => {
    const io = ioWith(100);
    let polls = 0;
    const response = io.connect.bind(io);
    io.connect = async (options) => {
      const client = await response(options);
      const { execute } = client;
      client.execute = (request) => {
        polls += 1;
        return polls === 1 ? execute(request) : new Promise(() => {});
      };
      return client;
    };
    const running = io.run('top');
    await until(() => polls === 2);
    io.press('\x03');
    assert.deepEqual([(await running).exitCode, io.screen.isOpen], [0, false]);
  });

  it('keeps no overview that it has replaced', async () => {
    const io = ioWith(120);
    const shown: WeakRef<Overview>[] = [];
    io.overview = () => {
      const copy = { ...overview };
      shown.push(new WeakRef(copy));
      return copy;
    };
    const running = io.run('top');
    await until(() => io.screen.pictures.length > 2);
    collectGarbage();
    const kept = shown[1]?.deref();
    io.press('q');
    await running;
    assert.equal(kept, undefined);
  });

  it('without a terminal prints text, and with --json one document a line', async () => {
    assert.match((await ioWith().run('top --count 1')).stdout, /^WARNING {2}Works/);
    const lines = (await ioWith().run('top --json --count 2')).stdout.trimEnd().split('\n');
    assert.deepEqual(
      lines.map((line) => JSON.parse(line)),
      [overview, overview],
    );
  });
});
