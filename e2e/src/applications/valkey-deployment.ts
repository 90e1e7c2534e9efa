import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { until } from '../../../test-kit/src/waiting.ts';
import { Deployment } from './deployment.ts';
import type { Host } from './hosts.ts';

/** The control: a primary, two replicas and three Sentinels. It fsyncs every write, and detects a failure in 2 s. */
export class ValkeyDeployment extends Deployment {
  async open(): Promise<void> {
    const { password, hosts } = this;
    const primary = `${hosts[0]?.address} 6379`;
    for (const [at, host] of hosts.entries()) {
      const server = `requirepass ${password}\nprimaryauth ${password}\ndbfilename ${host.name}.rdb\nsave ""
        appendonly yes\nappendfsync always\nappenddirname ${host.name}\nrepl-diskless-sync-delay 0
        ${at === 0 ? '' : `replicaof ${primary}`}`;
      const sentinel = `requirepass ${password}\nsentinel monitor mymaster ${primary} 2
        sentinel auth-pass mymaster ${password}\nsentinel down-after-milliseconds mymaster 2000
        sentinel failover-timeout mymaster 5000`;
      await writeFile(join(this.directory, `${host.name}.conf`), server);
      await writeFile(join(this.directory, `${host.name}-sentinel.conf`), sentinel);
      this.start(host);
    }
    await this.settle();
    this.replacements.TOKEN = password;
    await this.startHaproxy(password, {
      'INFO health': 'INFO replication',
      'holdfast_health:(ready|draining)': 'role:master',
      'holdfast_health:ready': 'role:master',
    });
  }

  async drain(host: Host): Promise<void> {
    if ((await this.master()) === host) await this.call(`${host.address}:26379`, 'SENTINEL', 'FAILOVER', 'mymaster');
    await until(`${host.name} is a replica`, async () => (await this.master()) !== host);
  }

  protected commandsOf({ name }: Host): string[][] {
    return [
      ['valkey-server', `${name}.conf`],
      ['valkey-sentinel', `${name}-sentinel.conf`],
    ];
  }

  protected async isReady({ address }: Host): Promise<boolean> {
    const server = await this.call(`${address}:6379`, 'INFO', 'replication');
    const sentinel = await this.call(`${address}:26379`, 'INFO', 'sentinel');
    return /master_link_status:up|connected_slaves:2/.test(server) && /status=ok.*slaves=2,sentinels=3/.test(sentinel);
  }
}
