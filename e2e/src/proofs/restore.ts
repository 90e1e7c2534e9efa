import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { commandJson } from '../backup-commands.ts';
import { ClusterProcess, holdfast } from '../cluster-process.ts';
import { storeSessions } from '../loading.ts';
import { print } from './telling.ts';

export async function proveRestore(sessions: number): Promise<boolean> {
  await using target = await ClusterProcess.start(1);
  const backup = join(target.directory, 'backup');
  {
    await using source = await ClusterProcess.start(1);
    await using client = new Client({ nodes: source.addresses, timeoutMs: 60_000 });
    await storeSessions(client, sessions, 1_024);
    await commandJson(['backup', 'create', backup, '--node', source.addresses.join()]);
  }
  const startedAtMs = performance.now();
  const { code, stderr } = await holdfast(['restore', backup, '--node', target.addresses.join()]);
  print(`${stderr}restore exited with ${code} after ${((performance.now() - startedAtMs) / 1_000).toFixed(0)} s`);
  await using client = new Client({ nodes: target.addresses, timeoutMs: 60_000 });
  const count = await client.count();
  print(`${count} of ${sessions} sessions restored`);
  return code === 0 && count === sessions;
}
