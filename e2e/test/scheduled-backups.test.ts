import assert from 'node:assert/strict';
import { mkdtemp, readdir, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { hasPromtool } from '../../test-kit/src/promtool.ts';
import { Scrapes } from '../../test-kit/src/scrapes.ts';
import { useTemporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { until } from '../../test-kit/src/waiting.ts';
import { commandJson } from '../src/backup-commands.ts';
import { ClusterProcess, holdfast, type NodeProcess } from '../src/cluster-process.ts';

interface BackupPart {
  readonly kind: string;
}

interface NodeBackup {
  readonly name: string;
  readonly backup: { readonly time: string | null; readonly running: boolean; readonly problem: string | null } | null;
}

const EVERY_MS = 1_000;

/** Prometheus raises its alert if the node goes on telling of its backups what it tells now. */
async function assertAlert({ name, dashboard }: NodeProcess): Promise<void> {
  const page = await (await fetch(new URL('metrics', dashboard))).text();
  const ofBackups = page.match(/^holdfast_backup_.*/gm)?.join('\n');
  const scrapes = new Scrapes(60);
  for (let minute = 0; minute <= 5; minute += 1) scrapes.add({ [name]: `${ofBackups}\nholdfast_has_leader 1` });
  assert.equal(scrapes.difference([['HoldfastBackupFailed', { instance: name }]]), undefined);
}

describe('nodes with scheduled backups', () => {
  const directory = useTemporaryDirectory();

  it('take one restorable backup per interval, despite a killed leader and a missing directory', async () => {
    const backups = join(directory, 'backups');
    const flags = ['--backup-dir', backups, '--backup-every', `${EVERY_MS}ms`];
    const beganMs = Date.now();
    await using cluster = await ClusterProcess.start(3, flags);
    await using client = new Client({ nodes: cluster.addresses, timeoutMs: 60_000 });
    const ids = Array.from({ length: 50 }, (_, i) => `s${i}`);
    await Promise.all(ids.map((id) => client.store(id, { id })));

    const names = async () => (await readdir(backups).catch(() => [])).sort();
    const partsOf = async (name: string | undefined) => {
      const { code, stdout } = await holdfast(['backup', 'inspect', join(backups, name ?? 'none'), '--json']);
      return code === 0 ? (JSON.parse(stdout).links as BackupPart[]) : [];
    };
    const chain = (count: number) => async () => {
      const links = await partsOf((await names())[0]);
      return links.length >= count ? links : undefined;
    };
    const links = await until('three links are there', chain(3));
    assert.deepEqual([...new Set(links.map(({ kind }) => kind))], ['full', 'incremental']);
    const spans = (Date.now() - beganMs) / EVERY_MS;
    assert.ok(links.length <= spans + 1, `${links.length} in ${spans} spans`);

    const leader = await cluster.leader();
    await leader?.kill();
    const running = cluster.nodes.filter((node) => node !== leader);
    await until('another one goes on', chain((await partsOf((await names())[0])).length + 2));
    assert.equal((await names()).length, 1, 'with the same backup');

    // Where they went is no directory any more.
    await until('a file takes its place before a backup creates it again', async () => {
      await rename(backups, await mkdtemp(`${backups}.old`));
      return writeFile(backups, '').then(
        () => true,
        () => false,
      );
    });
    const statusOf = async () =>
      (await commandJson(['status', '--node', running.map(({ address }) => address).join()])).nodes as NodeBackup[];
    // A node may still report an earlier failure, caused by the death of the leader.
    const failed = await until('a failure is told', async () =>
      (await statusOf()).find(({ backup }) => backup?.problem?.includes('backups')),
    );
    assert.ok(running.some(({ stderr }) => /error backup failed/.test(stderr)));
    if (hasPromtool()) await assertAlert(running.find(({ name }) => name === failed.name) ?? assert.fail());
    await client.store('meanwhile', {});
    await rm(backups);
    await until('a new full one is taken', chain(1));
    await until('all is well', async () => {
      const nodes = (await statusOf()).filter(({ name }) => name !== leader?.name);
      return nodes.some(({ backup }) => backup?.problem === null && backup.time !== null);
    });

    const [newest] = await names();
    const path = join(backups, newest ?? '');
    assert.equal((await commandJson(['backup', 'verify', path])).sessions, ids.length + 1);
    await using target = await ClusterProcess.start(1);
    const restored = await commandJson(['restore', path, '--node', target.addresses[0] ?? '']);
    assert.equal(restored.restored, ids.length + 1);
  });
});
