/** Failures of Holdfast, which must log nobody out. */
import assert from 'node:assert/strict';
import { until } from '../../../../test-kit/src/waiting.ts';
import { remembered, summaryOf } from '../app.ts';
import type { Site } from '../site.ts';
import { CONCURRENCY, thief } from './thief.ts';

const RECOVERY_TIMEOUT_MS = 60_000;

/** Logs users in. `visit` requests a page for each, and resolves to the number of errors. `check` waits for the recovery. */
async function bystanders(site: Site) {
  const [first, second] = await site.pair();
  const ann = await first.register();
  const [laptop, phone] = [await first.logIn(ann), await second.logIn(ann, remembered)];
  const visits = [
    { app: first, browser: laptop },
    { app: second, browser: phone },
    { app: first, browser: site.restarted(phone) ?? (await first.logIn(ann)) },
  ];
  const visit = async (): Promise<number> => {
    const replies = await Promise.all(visits.map(({ app, browser }) => app.send(browser, '')));
    const served = replies.filter(({ status }) => status < 500);
    for (const reply of served) assert.ok(reply.body.includes(ann.name), `a user was logged out: ${summaryOf(reply)}`);
    return replies.length - served.length;
  };
  const check = async (): Promise<void> => {
    // Each pooled connection that the outage has closed can fail one more request.
    let successes = 0;
    const hasRecovered = async (): Promise<boolean> => {
      successes = (await visit()) === 0 ? successes + 1 : 0;
      return successes === 6;
    };
    await until('the application recovers', hasRecovered, RECOVERY_TIMEOUT_MS);
  };
  return { visit, check };
}

/** The thief's rounds run for at least one whole failover, and no request may fail. */
export async function failover(site: Site, rounds: number): Promise<string> {
  const { visit } = await bystanders(site);
  let [kills, total, isOver] = [0, 0, false];
  const loop = async (work: () => Promise<unknown>): Promise<void> => {
    try {
      while (!isOver) await work();
    } finally {
      isOver = true;
    }
  };
  const loops = [
    loop(async () => {
      await site.servers.store.killLeader();
      kills += 1;
    }),
    loop(async () => {
      const batch = total === 0 ? rounds : CONCURRENCY;
      await thief(site, batch);
      total += batch;
      assert.equal(await visit(), 0, 'a failover failed a request');
      isOver ||= kills > 0;
    }),
  ];
  await Promise.allSettled(loops);
  await Promise.all(loops);
  return `no cookie works in ${total} of ${total} rounds, with ${kills} kills of the leader`;
}

export async function lostQuorum(site: Site): Promise<void> {
  const { visit, check } = await bystanders(site);
  await site.servers.store.withoutQuorum(() => until('requests fail', async () => (await visit()) > 0));
  await check();
}

export async function proxyRestart(site: Site): Promise<void> {
  const { visit, check } = await bystanders(site);
  const meanwhile = async () => assert.ok((await visit()) > 0, 'requests succeed without a proxy');
  await site.servers.restartProxies(site.framework.isCluster === true, meanwhile);
  await check();
}
