/** Data directories on a real disk, and ways to damage them. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { cp, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import type { LogEntry, LoginChoice, SessionMachine } from '@holdfast/sessions';
import {
  checksum,
  type EnginePair,
  type Keyring,
  NodeDisk,
  type NodeRecord,
  noCompression,
  openEngine,
  readNodeRecord,
  settleRecovery,
  writeNodeRecord,
} from '@holdfast/storage';
import { Random } from '../../../test-kit/src/random.ts';
import { openAtVersion, type Request, store } from '../../sessions/test/harness.ts';
import { blockKey } from '../../tables/src/blocks/keys.ts';
import { createLog, openStorage, planRecovery, recover, type StorageBootPorts, type Survivor } from '../src/index.ts';

const identity = { clusterId: 'c0ffee', nodeId: 1, name: 'n1', nonce: 'd1', listen: 'n1:1', advertise: null };
const storage = { shards: 4, backend: 'disk', bootCounter: 1, hasLog: true };
export const record: NodeRecord = { ...identity, ...storage, members: [], configurationIndex: 0 };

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
  checkpoints: Request[][],
  tail: Request[] = [],
  keyring?: Keyring,
  keepsLog = false,
  version = 3,
) {
  const node = await openAtVersion(version);
  for (const commands of [...checkpoints, [store('last')]])
    assert.ok(node.applyAll(1, commands).replies.every(({ ok }) => ok));
  const { appliedIndex, revision } = node.machine;
  const flushed = node.log.entries.map(({ index }) => index);
  for (const command of tail) node.log.add(1, [command]);
  const ports = await directoryOfLog(node.log.entries, flushed, keepsLog ? 0 : appliedIndex - 1, keyring);
  return { ports, appliedIndex, revision };
}

/**
 * The engine has the entries up to the last of `checkpoints`. The log keeps at least those after `keptIndex`.
 * @param recordedAfter the entry that precedes the log's record of that checkpoint
 */
export async function directoryOfLog(
  entries: readonly LogEntry[],
  checkpoints: readonly number[],
  keptIndex: number,
  keyring?: Keyring,
  recordedAfter = Math.max(...checkpoints),
): Promise<StorageBootPorts> {
  const ports = newPorts(keyring);
  await ports.disk.makeDirectory(ports.directory.path);
  await writeNodeRecord(ports.disk, ports.directory.path, record);
  await createLog(ports, record);
  const { log, engine, machine } = await openStorage(ports, record);
  const lastCheckpoint = Math.max(...checkpoints);
  for (const entry of entries) {
    const { index, term, payload: data } = entry;
    const work = {
      entries: [{ type: 'EntryNormal', index, term, data } as const],
      hardState: { term, vote: 1, commit: index },
    };
    log.append(work, assert.ifError);
    if (index <= lastCheckpoint) machine.apply(entry);
    if (checkpoints.includes(index)) await machine.flush({ compacts: false });
    if (index !== recordedAfter) continue;
    await engine.checkpoint();
    await log.checkpoint({
      index: lastCheckpoint,
      term: machine.appliedTerm,
      conf: machine.conf,
      data: new Uint8Array(0),
    });
    await log.compact(keptIndex);
  }
  await machine.close();
  await engine.close();
  await log.close();
  return ports;
}

/** Completes the recovery, and passes the state that the node would start with. */
export async function recovered(
  ports: StorageBootPorts,
  survivor: Survivor,
  check: (machine: SessionMachine) => unknown,
  dropSessions = false,
  loginChoice: LoginChoice | undefined = dropSessions ? undefined : 'keep',
) {
  const plan = await planRecovery(survivor, {
    wallMs: Date.UTC(2030, 0, 1),
    dropSessions,
    loginChoice,
    tokenChoice: [],
  });
  await recover(ports, survivor, plan);
  await settleRecovery(ports.disk, ports.directory.path);
  const current = (await readNodeRecord(ports.disk, ports.directory.path)) ?? assert.fail();
  const { machine, engine, log } = await openStorage(ports, current);
  try {
    await machine.verify();
    await check(machine);
  } finally {
    await machine.close();
    await engine.close();
    await log.close();
  }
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

/** Overwrites the chosen blocks and no others. In LevelDB's files, their neighbors depend on the timing of compactions. */
export async function overwriteBlocks({ directory }: StorageBootPorts, choose: (blocks: EnginePair[]) => EnginePair[]) {
  const engine = await openEngine({ backend: 'disk', directory: directory.engineDirectory });
  const blocks = Array.from({ length: 1_000 }, (_, number) => blockKey(number)).flatMap((key) => {
    const value = engine.get(key);
    return value === undefined ? [] : [{ key, value: Uint8Array.from(value) }];
  });
  await engine.write(choose(blocks).map(({ key }) => ({ type: 'put', key, value: new Uint8Array(100).fill(0xa5) })));
  await engine.checkpoint();
  await engine.close();
}

export function overwriteText(ports: StorageBootPorts, text: string): Promise<void> {
  return overwriteBlocks(ports, (blocks) => blocks.filter(({ value }) => Buffer.from(value).includes(text)));
}
