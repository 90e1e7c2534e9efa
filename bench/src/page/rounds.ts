/** Measures the same page on several stores. They take short turns, so that a drift of the machine's speed affects all alike. */
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { DUE_AFTER_MS, type OpenPage, type Site, ttlsMs } from './site.ts';
import { type Store, urlOf } from './stores.ts';
import { zones } from './zones.ts';

/** In a turn, each user opens one page. */
const USERS = 10 * zones.length;
const WARM_UP_USERS = 2 * zones.length;
let lastUser = 0;

export interface Result {
  readonly site: Site;
  readonly isDue: boolean;
  /** In the order of the pages, whose zones alternate. */
  readonly latenciesMs: number[];
  /** Of the store's processes, during its own turns. */
  cpuMs: number;
}

interface Contender extends Result {
  readonly users: readonly OpenPage[];
  readonly firstUser: string;
  idleSinceMs: number;
}

async function logIn(site: Site, count: number, isDue: boolean): Promise<OpenPage[]> {
  const users = Array.from({ length: count }, async (_, index) => {
    const ttlMs = isDue ? ttlsMs.due : ttlsMs.notDue;
    const openPage = await site.logIn({ user: `${++lastUser}`, zone: index % zones.length, ttlMs });
    // The first check of a package's record makes it a device, which is a write.
    await openPage();
    return openPage;
  });
  return Promise.all(users);
}

/** Opens pages without a pause, so that the code of the servers and the application gets compiled. */
export async function warmUp(site: Site, seconds: number): Promise<void> {
  const [readers, writers] = [await logIn(site, WARM_UP_USERS, false), await logIn(site, USERS, true)];
  const endMs = performance.now() + 1_000 * seconds;
  const repeat = async (users: readonly OpenPage[]): Promise<void> => {
    for (let page = 0; performance.now() < endMs; page++) await users[page % users.length]?.();
  };
  await Promise.all([...readers.map((reader) => repeat([reader])), repeat(writers)]);
}

/** The milliseconds of CPU time that each store uses in a second without requests. All are measured at once. */
export async function measureIdle(stores: readonly Store[], seconds: number): Promise<number[]> {
  const beforeMs = stores.map(({ scene }) => cpuMsOf(scene.processIds));
  await sleep(1_000 * seconds);
  return stores.map(({ scene }, at) => (cpuMsOf(scene.processIds) - (beforeMs[at] ?? 0)) / seconds);
}

/**
 * Runs whole rounds, in two alternating orders, for at least `seconds`.
 * @param pauseMs between the end of a page and the start of the next
 */
export async function measure(sites: readonly Site[], seconds: number, pauseMs: number): Promise<Result[]> {
  const contenders: Contender[] = [];
  for (const site of sites) {
    for (const isDue of site.hasLogins ? [false, true] : [false]) {
      const firstUser = `${lastUser + 1}`;
      const users = await logIn(site, USERS, isDue);
      const idleSinceMs = performance.now();
      contenders.push({ site, isDue, users, firstUser, idleSinceMs, latenciesMs: [], cpuMs: 0 });
    }
  }
  const endMs = performance.now() + 1_000 * seconds;
  for (let round = 0; round === 0 || performance.now() < endMs; round++) {
    // Reversing the whole order would give a contender two turns in a row, with a wait for its writes to become due.
    const half = contenders.length >> 1;
    const order =
      round % 2 === 0 ? contenders : [...contenders.slice(0, half).reverse(), ...contenders.slice(half).reverse()];
    for (const contender of order) await takeTurn(contender, pauseMs);
  }
  return contenders;
}

async function takeTurn(contender: Contender, pauseMs: number): Promise<void> {
  const { site, isDue, users, latenciesMs } = contender;
  const { kind, title, scene } = site.store;
  const verifies = kind === 'holdfast' && latenciesMs.length === 0;
  if (isDue || verifies) await sleep(Math.max(0, contender.idleSinceMs + DUE_AFTER_MS - performance.now()));
  const expiryMs = verifies ? await expiryMsOf(contender) : 0;
  const beforeMs = cpuMsOf(scene.processIds);
  for (const openPage of users) {
    latenciesMs.push(await openPage());
    await sleep(pauseMs);
  }
  contender.cpuMs += cpuMsOf(scene.processIds) - beforeMs;
  contender.idleSinceMs = performance.now();
  if (!verifies) return;
  const hasWritten = (await expiryMsOf(contender)) > expiryMs;
  if (hasWritten !== isDue) throw new Error(`${title}: a check has ${isDue ? 'omitted its' : 'made a needless'} write`);
}

/** When the record of the contender's first user expires. */
async function expiryMsOf({ site, firstUser }: Contender): Promise<number> {
  const client = new Redis(urlOf(site.store, 0), { enableReadyCheck: false });
  try {
    const [[key = ''] = []] = (await client.call('SESSION.LIST', firstUser)) as string[][];
    return await client.pexpiretime(key);
  } finally {
    client.disconnect();
  }
}

/** The scheduler's count, in all threads. The ticks of `/proc/PID/stat` are too coarse for a short turn. */
function cpuMsOf(processIds: readonly number[]): number {
  const files = processIds.flatMap((id) =>
    readdirSync(`/proc/${id}/task`).map((task) => `/proc/${id}/task/${task}/schedstat`),
  );
  return files.reduce((sum, file) => sum + Number.parseInt(readFileSync(file, 'utf8'), 10) / 1e6, 0);
}
