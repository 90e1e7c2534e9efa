/** Failures of Holdfast, which must log nobody out. */
import assert from 'node:assert/strict';
import { until } from '../../../../test-kit/src/waiting.ts';
import { PASSWORD, remembered, summaryOf } from '../app.ts';
import { Browser, type Reply } from '../browser.ts';
import type { Site } from '../site.ts';
import { failing, handshakeCommands } from '../tap.ts';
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

/** Fails each command of a login, and then of a page, in turn. This is how an outage begins or ends during a request. */
export async function failedCommand(site: Site): Promise<string> {
  await using app = await (await site.spawn(({ logins }) => ({ SESSIONS_URL: logins }))).listening();
  /** Resolves to undefined if the request has fewer commands. */
  const sendFailing = async (position: number, send: () => Promise<Reply>) => {
    let count = 0;
    using watch = site.servers.tap.watch(
      ([name = '']) => !handshakeCommands.includes(name) && ++count === position,
      failing,
    );
    const { status } = await send().catch((error: Error) => {
      // A server aborts the body if a command fails after the headers were sent. The browser may have seen a success.
      if (error.message !== 'aborted' || watch.commands.length === 0) throw error;
      return { status: 200 };
    });
    return watch.commands[0] && { status, what: `command ${position}, ${watch.commands[0][0]},` };
  };

  let [login, page] = [0, 0];
  for (; ; login += 1) {
    const [ann, browser] = [await app.register(), new Browser()];
    await app.call(browser, 'keep/book');
    const failure = await sendFailing(login + 1, () => app.send(browser, `login/${ann.name}`, { password: PASSWORD }));
    if (failure === undefined) break;
    if (failure.status >= 500) continue;
    assert.equal(await app.user(browser), ann.name, `a login whose ${failure.what} failed only looked successful`);
  }
  for (; ; page += 1) {
    const ann = await app.register();
    const browser = await app.logIn(ann);
    const failure = await sendFailing(page + 1, () => app.send(browser, ''));
    if (failure === undefined) break;
    assert.equal(await app.user(browser), ann.name, `a page whose ${failure.what} failed logged its user out`);
  }
  assert.ok(login > 0 && page > 0, 'the requests sent no command');
  return `${login} commands of a login, and ${page} of a page`;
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
