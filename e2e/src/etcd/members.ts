/** Three etcd members with their default settings, for comparison. */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, join } from 'node:path';
import { Program } from '../program.ts';

const installed = join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'holdfast/etcd/bin');

/** The one from `.ci/install-programs`, or else one on the path. */
export function findEtcd(): string | undefined {
  return [installed, ...(process.env.PATH ?? '').split(delimiter)]
    .map((folder) => join(folder, 'etcd'))
    .find(existsSync);
}

/** Starts the member whose URLs have the index `at`. */
export function startMember(
  command: readonly string[],
  directory: string,
  at: number,
  clients: readonly string[],
  peers: readonly string[],
): Program {
  const [client = '', peer = ''] = [clients[at], peers[at]];
  return new Program([
    ...[...command, '--name', `e${at}`, '--data-dir', directory, '--log-level', 'error'],
    ...['--listen-client-urls', client, '--advertise-client-urls', client],
    ...['--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer],
    ...['--initial-cluster', peers.map((url, index) => `e${index}=${url}`).join()],
  ]);
}

/** The index of the member that all of them call their leader. */
export async function leaderOf(urls: readonly string[]): Promise<number | undefined> {
  const statuses = await Promise.all(urls.map(statusOf));
  const at = statuses.findIndex((own) => own && statuses.every((other) => other?.leader === own.header.member_id));
  return at < 0 ? undefined : at;
}

interface Status {
  readonly header: { readonly member_id: string };
  readonly leader?: string;
}

/** Uses the JSON gateway. Undefined for any failure. */
async function statusOf(url: string): Promise<Status | undefined> {
  try {
    const signal = AbortSignal.timeout(2_000);
    const response = await fetch(`${url}/v3/maintenance/status`, { method: 'POST', body: '{}', signal });
    return response.ok ? ((await response.json()) as Status) : undefined;
  } catch {
    return undefined;
  }
}
