import type { Redis } from 'ioredis';
import { Gates } from '../logouts/gates.ts';
import { Holdfast } from '../logouts/stores.ts';
import { ProxyProcess } from '../proxy-process.ts';
import { Tap } from './tap.ts';

/** The packages use a database other than 0, except through cluster clients, which cannot. */
const DATABASE = 1;

/** What one instance connects to. */
export interface Urls {
  readonly sessions: string;
  readonly logins: string;
  /** With a token that is confined to the prefixes of the test. */
  readonly scopedLogins: string;
}

/** What all applications of a run share: a cluster, two proxies, and two more in cluster mode once they are needed. */
export class Servers implements AsyncDisposable {
  readonly store: Holdfast;
  readonly gates: Gates;
  readonly tap = new Tap();
  readonly #records: Redis;
  #standalone: Promise<Urls[]> | undefined;
  #clusterProxies: Promise<ProxyProcess[]> | undefined;

  static async start(nodes: number): Promise<Servers> {
    return new Servers(await Holdfast.start(nodes), await Gates.start());
  }

  private constructor(store: Holdfast, gates: Gates) {
    this.store = store;
    this.gates = gates;
    this.#records = store.redis.duplicate({ db: DATABASE }).on('error', () => {});
    store.redis.on('error', () => {});
  }

  /** A connection to the database of the records. */
  records(isCluster: boolean): Redis {
    return isCluster ? this.store.redis : this.#records;
  }

  /** For each of the two proxies. A cluster client learns its proxy's own address, so it cannot be tapped. */
  async urls(isCluster: boolean): Promise<readonly Urls[]> {
    if (!isCluster) {
      this.#standalone ??= this.#tapped();
      return this.#standalone;
    }
    const start = () => ProxyProcess.start(this.store.cluster.addresses, ['--redis-cluster']);
    this.#clusterProxies ??= Promise.all([start(), start()]);
    return (await this.#clusterProxies).map(({ address }) => {
      const url = `redis://:${this.store.token}@${address}`;
      return { sessions: url, logins: url, scopedLogins: url };
    });
  }

  async restartProxies(isCluster: boolean, meanwhile: () => Promise<unknown>): Promise<void> {
    const proxies = isCluster ? ((await this.#clusterProxies) ?? []) : this.store.proxies;
    await Promise.all(proxies.map((proxy) => proxy.kill()));
    await meanwhile().finally(() => Promise.all(proxies.map((proxy) => proxy.restart())));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.tap[Symbol.dispose]();
    this.gates[Symbol.dispose]();
    this.#records.disconnect();
    await Promise.all((await this.#clusterProxies)?.map((proxy) => proxy.kill()) ?? []);
    await this.store[Symbol.asyncDispose]();
  }

  async #tapped(): Promise<Urls[]> {
    const { cluster, hosts, token } = this.store;
    const scope = ['--prefix', 'shop', '--db', `${DATABASE}`];
    const scopedToken = (await cluster.run('token', 'create', 'shop', '--role', 'app', ...scope)).trim();
    return Promise.all(
      hosts.map(async (host) => {
        const tapped = `${await this.tap.listen(host, 6379)}/${DATABASE}`;
        return {
          sessions: `redis://:${token}@${host}:6379`,
          logins: `redis://:${token}@${tapped}`,
          scopedLogins: `redis://:${scopedToken}@${tapped}`,
        };
      }),
    );
  }
}
