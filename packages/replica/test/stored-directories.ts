/** Data directories on a real disk, and ways to damage them. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { cp, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import type { Command } from '@holdfast/protocol';
import type { LogEntry } from '@holdfast/sessions';
import { checksum, type Keyring, NodeDisk, type NodeRecord, noCompression, writeNodeRecord } from '@holdfast/storage';
import { Random } from '../../base/test/random.ts';
import { LogMaker, store } from '../../sessions/test/harness.ts';
import { createLog, openStorage, type StorageBootPorts } from '../src/index.ts';

const identity = { clusterId: 'c0ffee', nodeId: 1, name: 'n1', nonce: 'd1', listen: 'n1:1', advertise: null };
const storage = { shards: 4, backend: 'disk', bootCounter: 1, hasLog: true };
export const record: NodeRecord = { ...identity, ...storage, members: [], configurationIndex: 0 };
const founding: Command[] = [
  { type: 'allocate-member', peerId: 'p', nonce: 'd1', name: 'n1', address: 'a' },
  { type: 'update-member', nodeId: 1, name: 'n1', address: 'a', machineVersion: 3 },
  { type: 'set-version', version: 3 },
];

const random = new Random(1);
let root: string;
let directories = 0;

/** Gives the enclosing suite a temporary directory for them. */
export function useDirectories(): void {
  before(async () => {
    root = await mkdtemp(join(tmpdir(), 'holdfast-salvage-'));
  });
  after(() => rm(root, { recursive: true, force: true }));
}

function newPorts(keyring?: Keyring): StorageBootPorts {
  directories += 1;
  const path = join(root, `${directories}`);
  const parts = { logDirectory: `${path}/log`, engineDirectory: `${path}/engine` };
  return {
    disk: new NodeDisk(),
    directory: { path, ...parts, snapshotDirectory: `${path}/snapshots` },
    randomBytes: (count) => random.bytes(count),
    hashBytes: checksum,
    yieldTurn: () => setImmediate(),
    compression: noCompression,
    keyring,
    logKeepBytes: 0,
    logSegmentBytes: 4_096,
  };
}

/** Each of `checkpoints` is applied and flushed. By default, the log keeps only the last of them, and `tail`. */
export async function directoryWith(
  checkpoints: Command[][],
  tail: Command[] = [],
  keyring?: Keyring,
  keepsLog = false,
) {
  const ports = newPorts(keyring);
  await ports.disk.makeDirectory(ports.directory.path);
  await writeNodeRecord(ports.disk, ports.directory.path, record);
  await createLog(ports, record);
  const { log, engine, machine } = await openStorage(ports, record);
  const maker = new LogMaker();
  const append = ({ index, term, payload }: LogEntry) =>
    new Promise<void>((resolve, reject) => {
      const entries = [{ type: 'EntryNormal', index, term, data: payload } as const];
      log.append({ entries, hardState: { term, vote: 1, commit: index } }, (error) =>
        error ? reject(error) : resolve(),
      );
    });
  for (const commands of [...founding.map((command) => [command]), ...checkpoints, [store('last')]]) {
    const entry = maker.add(1, commands);
    await append(entry);
    assert.ok(machine.apply(entry).replies.every(({ ok }) => ok));
    await machine.flush({ compacts: false });
  }
  await engine.checkpoint();
  const { appliedIndex, conf, revision } = machine;
  await log.checkpoint({ index: appliedIndex, term: 1, conf, data: new Uint8Array(0) });
  if (!keepsLog) await log.compact(appliedIndex - 1);
  for (const command of tail) await append(maker.add(1, [command]));
  await machine.close();
  await engine.close();
  await log.close();
  return { ports, appliedIndex, revision };
}

export async function copyOf({ directory, keyring }: StorageBootPorts): Promise<StorageBootPorts> {
  const ports = newPorts(keyring);
  await cp(directory.path, ports.directory.path, { recursive: true });
  return ports;
}

export function filesOf({ directory }: StorageBootPorts): Map<string, Buffer> {
  const paths = readdirSync(directory.engineDirectory).map((name) => join(directory.engineDirectory, name));
  return new Map(paths.map((path) => [path, readFileSync(path)]));
}

export function overwrite(path: string, offset: number, sizeBytes = 4_096): void {
  const bytes = readFileSync(path);
  writeFileSync(path, bytes.fill(0xa5, offset, Math.min(bytes.length, offset + sizeBytes)));
}

export function overwriteText(ports: StorageBootPorts, text: string): void {
  for (const [path, bytes] of filesOf(ports)) {
    for (let at = bytes.indexOf(text); at >= 0; at = bytes.indexOf(text, at + 1)) overwrite(path, at, 8);
  }
}
