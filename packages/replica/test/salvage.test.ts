import assert from 'node:assert/strict';
import { readdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { type Command, decodeValue, encodeStreamRow, encodeValue } from '@holdfast/protocol';
import { checksum, Keyring, MasterKey, openEngine } from '@holdfast/storage';
import { Random } from '../../../test-kit/src/random.ts';
import { addition, additions, collectionAt, edit, effects } from '../../sessions/test/collection-harness.ts';
import { type Driven, store } from '../../sessions/test/harness.ts';
import { bitmapKey, blockKey } from '../../tables/src/blocks/keys.ts';
import { openSurvivor, salvageSurvivor } from '../src/index.ts';
import { assertReported, ids, padding, SESSIONS, write } from './salvaged-sessions.ts';
import {
  copyOf,
  directoryWith,
  filesOf,
  overwrite,
  overwriteText,
  record,
  recovered,
  useDirectories,
} from './stored-directories.ts';

describe('salvaging a data directory', () => {
  const random = new Random(1);
  useDirectories();

  for (const isEncrypted of [false, true]) {
    it(`reports every loss and undoes no deletion, wherever 4 KiB are overwritten${isEncrypted ? ', encrypted' : ''}`, async () => {
      const keyring = isEncrypted ? new Keyring([new MasterKey(random.bytes(32))]) : undefined;
      const [deleted, kept] = [ids.slice(0, 50), ids.slice(50)];
      const original = await directoryWith(
        [ids.map((id) => write(id)), [{ type: 'delete', ids: deleted }]],
        [],
        keyring,
      );
      const offsets = [...filesOf(original.ports)].flatMap(([path, { length }]) => {
        const offsets = length > 100_000 ? [0, length >> 1, length - 4_096] : length > 0 ? [0] : [];
        return /\.ldb$|\.log$|MANIFEST|CURRENT|METADATA/.test(path)
          ? offsets.map((at) => [path.split('/').at(-1), at] as const)
          : [];
      });
      const outcomes = new Set<string>();
      for (const [name, offset] of offsets.filter((_, i) => !isEncrypted || i % 2 === 0)) {
        const ports = await copyOf(original.ports);
        overwrite(`${ports.directory.engineDirectory}/${name}`, offset);
        const before = filesOf(ports);
        const survivor = await salvageSurvivor(ports, record);
        assert.deepEqual(filesOf(ports), before);
        const missing = assertReported(survivor, kept);
        outcomes.add(missing.length === 0 ? 'complete' : missing.length < 50 ? 'partial' : 'segment');
        assert.equal(survivor.losses.logProblem, null);
        assert.deepEqual(
          deleted.filter((id) => survivor.machine.get(id) !== undefined),
          [],
          `${name} at ${offset}`,
        );
        await survivor.close();
      }
      assert.ok(outcomes.has('complete') && outcomes.has('partial'), [...outcomes].join());
    });
  }

  it('drops a segment whose bitmap is lost, instead of undoing its deletions', async () => {
    const [deleted, kept] = [ids.slice(0, 50), ids.slice(50)];
    const { ports } = await directoryWith([ids.map((id) => write(id)), [{ type: 'delete', ids: deleted }]]);
    const engine = await openEngine({ backend: 'disk', directory: ports.directory.engineDirectory });
    const first = ids.findIndex((_, number) => engine.get(bitmapKey(number))?.length === SESSIONS / 8);
    await engine.write([{ type: 'del', key: bitmapKey(first) }]);
    await engine.checkpoint();
    await engine.close();
    const survivor = await salvageSurvivor(ports, record);
    assert.deepEqual(assertReported(survivor, kept), kept);
    assert.equal(await survivor.machine.count(), 1);
    await survivor.close();
  });

  it('rebuilds the directory of a segment of sessions', async () => {
    const { ports } = await directoryWith([ids.map((id) => write(id)), [{ type: 'delete', ids: ['session:0'] }]]);
    const engine = await openEngine({ backend: 'disk', directory: ports.directory.engineDirectory });
    let number = 0;
    // A directory begins with its number of rows.
    while (Buffer.from(engine.get(blockKey(number)) ?? 'none').readUInt32BE() !== SESSIONS) number += 1;
    await engine.write([{ type: 'put', key: blockKey(number), value: new Uint8Array(100).fill(0xa5) }]);
    await engine.close();
    const survivor = await salvageSurvivor(ports, record);
    assert.deepEqual([assertReported(survivor, ids.slice(1)), survivor.losses.sessions], [[], []]);
    assert.equal(survivor.machine.get('session:0'), undefined);
    await survivor.close();
  });

  it('drops a damaged stream as a whole, and keeps one that only the log holds', async () => {
    const head = encodeStreamRow({ type: 'head', lastId: 900n, maxDeletedId: 0n, entriesAdded: 900n, nextNumber: 0 });
    const load = (id: string): Command => {
      const entries = Array.from({ length: 900 }, (_, i) =>
        encodeStreamRow({ type: 'entry', id: BigInt(i + 1), fields: [Buffer.from('f'), Buffer.from(`${id} ${i}`)] }),
      );
      return effects(
        edit(
          id,
          'stream',
          null,
          [head, ...entries].map((row) => ({ type: 'put', ...row })),
        ),
      );
    };
    const { ports } = await directoryWith([[load('damaged')], ...padding], [load('sound')], undefined, false, 7);
    await overwriteText(ports, 'damaged 450');
    const survivor = await salvageSurvivor(ports, record);
    assert.ok(survivor.losses.sessions.some(({ id }) => id === 'damaged'));
    await recovered(ports, survivor, async (machine) => {
      const { kind, size } = collectionAt({ machine } as Driven, 'sound');
      assert.deepEqual([machine.get('damaged'), kind, size], [undefined, 'stream', 901]);
    });
  });

  it('replays the log around lost sessions, so that Redis writes to other keys succeed', async () => {
    const checkpoints = [ids.map((id) => write(id)), [effects(edit('list', 'list', null, additions('list', 40)))]];
    const [revision, index] = [SESSIONS + 2, 7];
    const guarded = (at: number, command: Command) => ({ ...command, revision: revision + at, index: index + at + 1 });
    const { ports, ...made } = await directoryWith(checkpoints, [
      { type: 'touch', id: 'session:100', ttlMs: 5_000 },
      guarded(1, effects(edit('list', 'list', 'list', [addition('list', 'new', 0)]), store('beside'))),
      guarded(2, effects(store('after'))),
    ]);
    assert.deepEqual(made, { revision, appliedIndex: index });
    await overwriteText(ports, 'session:100 0');
    await overwriteText(ports, 'm25');
    await assert.rejects(openSurvivor(await copyOf(ports), record), /damaged|lost/);
    const survivor = await salvageSurvivor(ports, record);
    const missing = assertReported(survivor, ids);
    const { sessions, unidentifiedSessions, ranges } = survivor.losses;
    assert.deepEqual(sessions.map(({ id }) => id).sort(), [...missing, 'list'].sort());
    assert.ok(missing.includes('session:100') && missing.length < 40);
    assert.ok(unidentifiedSessions <= 1 && ranges.length > 0);
    await recovered(ports, survivor, async (machine) => {
      assert.ok(machine.get('beside') && machine.get('after'));
      assert.equal(await machine.count(), SESSIONS - missing.length + 3);
    });
  });

  for (const isApplied of [false, true]) {
    it(`keeps a demotion and a logout after a patch of a lost session ${isApplied ? 'succeeded' : 'failed'}`, async () => {
      const role = (name: string) => [{ field: 'role', value: encodeValue(name) }];
      const admin = (id: string) => store(id, { data: encodeValue({ role: 'admin' }) });
      const revision = isApplied ? 84 : 83;
      const rest = { ownChanges: [], unset: [], ttlMs: null, lifetimeMs: null, labels: null };
      const { ports } = await directoryWith(
        [...padding, [store('victim', { data: encodeValue({ role: 'overwritten' }) })]],
        [
          { type: 'patch', id: 'victim', ifRevision: isApplied ? 81 : 1, set: role('other'), unset: [] },
          admin('s'),
          admin('out'),
          { type: 'save', id: 's', baseRevision: revision, set: role('guest'), policy: 'merge', ...rest },
          { type: 'delete-unchanged', sessions: [{ id: 'out', revision: revision + 1 }] },
        ],
      );
      await overwriteText(ports, 'overwritten');
      const { machine, losses, close } = await salvageSurvivor(ports, record);
      assert.deepEqual(decodeValue(machine.get('s')?.data ?? assert.fail()), { role: 'guest' });
      assert.equal(machine.get('out'), undefined);
      assert.deepEqual(losses.sessions.map(({ id }) => id).sort(), ['out', 'victim']);
      await close();
    });
  }

  it('does not repeat a retry whose client record is lost', async () => {
    const identity = (sequence: number) => ({
      clientId: Buffer.from('..overwritten...'),
      createdMs: 0,
      sequence,
      lowestUnanswered: sequence,
    });
    const login = { command: store('deleted'), identity: identity(1) };
    const { ports } = await directoryWith(
      [...padding, [login, { type: 'delete', ids: ['deleted'] }]],
      [login, { command: store('next'), identity: identity(2) }],
    );
    await overwriteText(ports, 'overwritten');
    const { machine, losses, close } = await salvageSurvivor(ports, record);
    assert.deepEqual(
      [machine.get('deleted'), machine.get('next')?.id, losses.systemRecords > 0],
      [undefined, 'next', true],
    );
    await close();
  });

  it('keeps no stale session if a release that does not write METADATA has run, and a small file is truncated', async () => {
    const versions = [0, 1, 2, 3].map((version) => ids.slice(0, 100).map((id) => write(id, version)));
    const old = await directoryWith(versions.slice(0, 1));
    const original = await directoryWith(versions);
    const copy = ({ directory }: typeof old.ports) => `${directory.engineDirectory}/METADATA`;
    writeFileSync(copy(original.ports), readFileSync(copy(old.ports)));
    const losses: number[] = [];
    for (const [path, { length }] of filesOf(original.ports)) {
      if (!/\.(ldb|log)$/.test(path) || length > 4_096) continue;
      const ports = await copyOf(original.ports);
      truncateSync(`${ports.directory.engineDirectory}/${path.split('/').at(-1)}`, 10);
      const survivor = await salvageSurvivor(ports, record);
      losses.push(assertReported(survivor, ids.slice(0, 100), 3).length);
      await survivor.close();
    }
    assert.ok(losses.includes(0), `${losses}`);
  });

  it('names the user of a dropped logout and the token of a dropped revocation', async () => {
    const { ports, appliedIndex } = await directoryWith(
      [],
      [
        { type: 'delete-by-user', user: 'ann' },
        { type: 'revoke-sessions', user: 'bob', prefix: 's:' },
        { type: 'revoke-token', name: 'web' },
      ],
    );
    const survivor = await openSurvivor(ports, record, { until: appliedIndex + 1 });
    assert.deepEqual(survivor.losses.entries?.writes, [
      { index: appliedIndex + 1, operation: 'delete-by-user', ids: [], user: 'ann' },
      { index: appliedIndex + 2, operation: 'revoke-sessions', ids: [], user: 'bob' },
      { index: appliedIndex + 3, operation: 'revoke-token', ids: [], token: 'web' },
    ]);
    await survivor.close();
  });

  describe('with an entry that cannot be applied', () => {
    const [plain, marked] = ['k'.repeat(62), `\ufeff${'k'.repeat(62)}`];
    /** Version 3 reads the source of the third command without its byte order mark, so two keys share one list. */
    const poison = [
      effects(edit(marked, 'list', null, additions('list', 1))),
      effects(edit(plain, 'list', null, additions('list', 100))),
      effects(edit(marked, 'list', marked, [addition('list', 'b', 0)])),
      effects(edit('sound', 'hash', null, additions('hash', 100))),
      store('acknowledged'),
      effects({ type: 'delete', ids: [plain] }),
    ] satisfies Command[];
    let original: Awaited<ReturnType<typeof directoryWith>>;
    let failing: number;

    before(async () => {
      original = await directoryWith([[write('unrelated')]], [...poison, store('late')]);
      failing = original.appliedIndex + poison.length;
    });

    it('names the entry and the remedy', async () => {
      await assert.rejects(
        openSurvivor(await copyOf(original.ports), record),
        (error: Error & { failure: { hint: string } }) => {
          assert.match(error.message, new RegExp(`cannot apply log entry ${failing}: `));
          return error.failure.hint.includes(`--salvage --until ${failing}`);
        },
      );
    });

    for (const until of [undefined, 'given']) {
      it(`keeps all other keys, and lists the dropped writes${until ? ', with --until' : ''}`, async () => {
        const ports = await copyOf(original.ports);
        const survivor = await salvageSurvivor(ports, record, until ? { until: failing } : {});
        const writes = [
          { index: failing, operation: 'redis', ids: [plain] },
          { index: failing + 1, operation: 'store', ids: ['late'] },
        ];
        assert.deepEqual(survivor.losses.entries, { firstIndex: failing, lastIndex: failing + 1, writes });
        assert.deepEqual(survivor.losses.sessions.map(({ id }) => id).sort(), [plain, marked]);
        await recovered(ports, survivor, async (machine) => {
          assert.equal(await machine.count(), 4);
          assert.ok(machine.get('acknowledged') && machine.get('unrelated'));
          assert.equal(collectionAt({ machine } as Driven, 'sound').size, 100);
        });
      });
    }

    it('refuses an index that the replay cannot stop at', async () => {
      const { ports, appliedIndex } = original;
      for (const open of [openSurvivor, salvageSurvivor]) {
        await assert.rejects(open(ports, record, { until: appliedIndex }), /too early.*already includes entry/);
        await assert.rejects(open(ports, record, { until: 1_000 }), /beyond this node's log/);
      }
    });

    it('reports the entry during which an earlier replay was killed', async () => {
      const ports = await copyOf(original.ports);
      const warnings: string[] = [];
      let position = '';
      const hashBytes = (bytes: Uint8Array, seed: number) => {
        const path = `${ports.directory.path}/replay-position`;
        if (position === '' && readdirSync(ports.directory.path).includes('replay-position'))
          position = readFileSync(path, 'utf8');
        return checksum(bytes, seed);
      };
      const until = original.appliedIndex + 2;
      await (await openSurvivor({ ...ports, hashBytes }, record, { until })).close();
      writeFileSync(`${ports.directory.path}/replay-position`, position);
      const report = (_level: string, message: string) => void warnings.push(message);
      await (await openSurvivor({ ...ports, report }, record, { until })).close();
      assert.match(
        warnings.join(),
        new RegExp(`ended while it was replaying log entry ${until - 1}\\b.*--until ${until - 1}`),
      );
      assert.ok(!readdirSync(ports.directory.path).includes('replay-position'));
    });
  });
});
