import assert from 'node:assert/strict';
import { call, leaderOf, startMember } from '../failure-detection/etcd.ts';
import type { Site, SiteHost } from '../networks/site.ts';
import { until } from '../waiting.ts';
import type { Route } from './scheduled-load.ts';

export interface EtcdSite extends AsyncDisposable {
  readonly leader: SiteHost;
  readonly leaderPid: number;
  /** Through a follower, which is etcd's best case when the leader is slow. */
  readonly route: Route;
}

/** Runs etcd, with its default settings, on the hosts of a site. */
export async function startEtcd(program: string, { hosts }: Site): Promise<EtcdSite> {
  const clients = hosts.map(({ ip }) => `http://${ip[4]}:2379`);
  const peers = hosts.map(({ ip }) => `http://${ip[4]}:2380`);
  const members = hosts.map(({ inside, node }, at) =>
    startMember([...inside, program], node.dataDirectory, at, clients, peers),
  );
  const at = await until('etcd has a leader', () => leaderOf(clients));
  const follower = clients[(at + 1) % clients.length] ?? '';
  const send = async (path: string, body: object): Promise<void> =>
    assert.ok(await call(follower, path, body, 5_000), `${path} failed`);
  return {
    leader: hosts[at] ?? assert.fail(),
    leaderPid: members[at]?.pid ?? assert.fail(),
    route: {
      name: 'follower',
      write: (key, value) => send('kv/put', { key: btoa(key), value: btoa(value) }),
      read: (key) => send('kv/range', { key: btoa(key) }),
      [Symbol.asyncDispose]: async () => {},
    },
    async [Symbol.asyncDispose]() {
      await Promise.all(members.map((member) => member.kill()));
    },
  };
}
