/** Applications that are connected directly to a follower, while the leader fails. */
import assert from 'node:assert/strict';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { print } from '../stress-tests/output.ts';
import { Application } from './application.ts';
import { Cell } from './cell.ts';
import type { HoldfastDeployment } from './holdfast-deployment.ts';
import { CookieJar } from './site.ts';
import { stacks } from './stacks.ts';

const users = 40;

/** Sessions of Spring's indexed repository are deleted and expire before, during and after a kill of the leader. */
export async function springGetsEvents(deployment: HoldfastDeployment): Promise<boolean> {
  const [leader = assert.fail(), survivor = assert.fail()] = deployment.hosts;
  await deployment.makeLeader(leader);
  const replacements = { TOKEN: `${deployment.replacements.TOKEN}\nspring.data.redis.host=${survivor.address}` };
  const setting = { directory: deployment.directory, replacements };
  await using application = await Application.start(stacks['Spring indexed'], 'defaults', setting);
  const { site } = application;
  const jars = Array.from({ length: users }, () => new CookieJar());
  for (const [at, jar] of jars.entries()) {
    await site.logIn(jar, `deleted-${at}`);
    await site.logIn(new CookieJar(), `expired-${at}?seconds=${1 + (at % 10)}`);
  }
  const logouts = Promise.all(jars.map((jar, at) => sleep(100 * at).then(() => site.logOut(jar))));
  await sleep(1_000);
  await deployment.stop(leader, 'SIGKILL');
  await logouts;
  const received = async (): Promise<string[]> =>
    (await new CookieJar().fetch(`${application.origin}/events`)).body.match(/\w+ (deleted|expired)-\d+/g) ?? [];
  await until('all events', async () => (await received()).length >= 2 * users, 60_000).catch(() => {});
  const events = await received();
  const expected = jars.flatMap((_, at) => [`SessionDeletedEvent deleted-${at}`, `SessionExpiredEvent expired-${at}`]);
  const missing = expected.filter((event) => !events.includes(event));
  print(`Spring's events through a failover: ${events.length} for ${expected.length} sessions, missing: ${missing}`);
  deployment.start(leader);
  await deployment.settle();
  return missing.length === 0 && events.length === expected.length;
}

/** Requests contend for one python-redis-lock. None may fail when the leader is killed or frozen. */
export async function lockOutlastsLeader(deployment: HoldfastDeployment): Promise<boolean> {
  const [leader = assert.fail(), survivor = assert.fail()] = deployment.hosts;
  const stack = { ...stacks['Flask-Session'], replacements: { '127.0.0.1': survivor.address } };
  const [cell, end] = [new Cell('Flask-Session', stack, 'defaults'), new AbortController()];
  await cell.start(deployment);
  const browsing = (await cell.prepare())(end.signal, 50);
  for (const signal of ['SIGKILL', 'SIGSTOP'] as const) {
    await deployment.makeLeader(leader);
    for (const { child } of deployment.serversOn(leader)) child.kill(signal);
    const wanted = cell.findings.served + 200;
    await until('requests are served', async () => cell.findings.served >= wanted, 60_000);
    await deployment.stop(leader, 'SIGKILL');
    deployment.start(leader);
    await deployment.settle();
  }
  end.abort();
  await browsing;
  const problems = [...cell.findings.faults, ...cell.findings.failures];
  print(`python-redis-lock through failovers: ${cell.findings.served} served, problems: ${problems}`);
  return problems.length === 0;
}
