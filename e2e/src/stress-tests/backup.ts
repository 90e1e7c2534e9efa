import assert from 'node:assert/strict';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { inParallel, sleep } from '../../../test-kit/src/waiting.ts';
import { commandJson, filesOf, flipByte } from '../backup-commands.ts';
import { ClusterProcess, holdfast } from '../cluster-process.ts';
import { SessionRecorder, shortLivedMs, writeAtRandom, writeOne } from '../session-recorder.ts';
import { isSmoke } from './criteria.ts';
import { print } from './output.ts';

const incrementals = 3;
const writers = 8;
const timeoutMs = 60_000;
const exitCorrupt = 9;
/** Bytes of the backup that are flipped, one at a time. */
const flips = isSmoke ? 4 : 48;
/** The duration of the load before each part. */
const loadMs = isSmoke ? 500 : 2_000;
/** Between two writes of each writer. */
const writePauseMs = isSmoke ? 30 : 0;

interface BackupPart {
  readonly kind: string;
  readonly revision: number;
  readonly time: string;
}

/**
 * A full backup and three incremental parts under load, each through another node; restored to each part and to two
 * moments between, and compared with what an independent client recorded. Then one byte after the other is flipped.
 */
export async function proveBackup(sessions: number): Promise<void> {
  await using directory = await temporaryDirectory();
  const backup = join(directory.path, 'backup');
  const { links, recorder } = await takeChain(backup, sessions);
  assert.equal(links.map(({ kind }) => kind).join(), 'full,incremental,incremental,incremental');
  await using target = await ClusterProcess.start(1);
  await using reader = new Client({ nodes: target.addresses, timeoutMs });
  for (const { flags, sessions: expected } of momentsOf(links, recorder)) {
    await target.run('restore', backup, '--replace', '--yes', ...flags);
    print(`restored to ${flags.join(' ') || 'its end'}: ${expected.size} sessions are expected`);
    assert.ok(expected.size > 0);
    assert.deepEqual(await contents(reader), expected);
  }
  const before = await contents(reader);
  await tryFlips(backup, target.addresses.join());
  assert.deepEqual(await contents(reader), before);
  print(`${recorder.count} changes recorded by an independent client; all ${flips} flipped bytes were refused`);
}

async function takeChain(
  backup: string,
  sessions: number,
): Promise<{ links: BackupPart[]; recorder: SessionRecorder }> {
  await using source = await ClusterProcess.start(3);
  const { addresses } = source;
  await using watcher = new Client({ nodes: [...addresses].reverse(), timeoutMs });
  await using client = new Client({ nodes: addresses, timeoutMs });
  const recorder = await SessionRecorder.start(watcher);
  await inParallel(sessions, 500, (i) => writeOne(client, recorder, `s${i}`, { i, first: 'x'.repeat(200) }));
  const stop = new AbortController();
  const load = Promise.all(
    Array.from({ length: writers }, () => writeAtRandom(client, recorder, sessions, stop.signal, writePauseMs)),
  );
  // Whoever waits for it is told; until then it must not count as unhandled.
  load.catch(() => {});
  try {
    for (let number = 0; number <= incrementals; number += 1) {
      await Promise.race([sleep(loadMs), load]);
      const flags = number === 0 ? [] : ['--incremental'];
      const node = addresses[number % addresses.length] ?? '';
      const { kind, revision, bytes } = await commandJson(['backup', 'create', backup, '--node', node, ...flags]);
      print(`${kind} link at revision ${revision}, ${bytes} bytes in all`);
    }
    await sleep(loadMs);
  } finally {
    stop.abort();
  }
  await load;
  const { links } = await commandJson<{ links: BackupPart[] }>(['backup', 'inspect', backup]);
  await commandJson(['backup', 'verify', backup]);
  // One more change behind all, so that the watch has an end to come to.
  const { revision } = await client.store('the end', {});
  recorder.wrote('the end', revision, { data: {}, isShortLived: false });
  await recorder.settle(revision);
  await sleep(shortLivedMs);
  return { links, recorder };
}

/** What to restore, and what the sessions were then: each part, and two moments between. */
function momentsOf(links: readonly BackupPart[], recorder: SessionRecorder) {
  const at = (flags: string[], revisionMax: number) => ({
    flags,
    sessions: recorder.sessionsAfter(({ revision }) => revision <= revisionMax),
  });
  const [full, first, second, last] = links;
  if (full === undefined || first === undefined || second === undefined || last === undefined) throw new Error('links');
  const between = Math.floor((full.revision + first.revision) / 2);
  const timeMs = Math.floor((Date.parse(first.time) + Date.parse(second.time)) / 2);
  return [
    at([], last.revision),
    ...[full, first, second].map(({ revision }) => at(['--to-revision', `${revision}`], revision)),
    at(['--to-revision', `${between}`], between),
    {
      flags: ['--at', new Date(timeMs).toISOString()],
      sessions: recorder.sessionsAfter((event) => event.timeMs <= timeMs),
    },
  ];
}

/** Both `verify` and `restore` must refuse each. */
async function tryFlips(backup: string, node: string): Promise<void> {
  const files = await filesOf(backup);
  for (let i = 0; i < flips; i += 1) {
    const file = files[i % files.length] ?? assert.fail('a backup without files');
    const at = Math.floor(Math.random() * file.sizeBytes);
    await flipByte(file.path, at);
    const verified = await holdfast(['backup', 'verify', backup]);
    const restored = await holdfast(['restore', backup, '--replace', '--yes', '--node', node]);
    assert.deepEqual([verified.code, restored.code], [exitCorrupt, exitCorrupt], `byte ${at} of ${file.path}`);
    await flipByte(file.path, at);
  }
}

async function contents(client: Client): Promise<Map<string, unknown>> {
  const found = new Map<string, unknown>();
  for await (const { id, data } of client.loadAll()) found.set(id, data);
  return found;
}
