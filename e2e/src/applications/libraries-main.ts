// npm run prove -- shared-url [--only Celery,Bull] [--events drain,kill] [--rounds 12]
import assert from 'node:assert/strict';
import { parseArgs } from 'node:util';
import { print } from '../proofs/telling.ts';
import { sleep } from '../waiting.ts';
import { chosen } from './chosen.ts';
import { HeldProxyDeployment } from './held-proxy.ts';
import { onHosts } from './hosts.ts';
import { libraries, RunningLibrary } from './library.ts';

const calmMs = 1_500;

const option = { type: 'string' } as const;
const { values } = parseArgs({ options: { only: option, events: option, rounds: option } });
const names = chosen(values.only, Object.keys(libraries) as (keyof typeof libraries)[]);
const events = chosen(values.events ?? 'drain,kill', ['drain', 'kill', 'proxy-restart'] as const);
const rounds = Number(values.rounds ?? 12);
assert.ok(rounds >= 1, '--rounds must be at least 1');

await onHosts(async (hosts) => {
  await using deployment = new HeldProxyDeployment(hosts);
  await deployment.open();
  // Workers run on other hosts than their callers, and so have a proxy of their own.
  await using workerProxy = await deployment.startProxy('127.0.0.1', 6380);
  const proxies = [deployment.proxy, workerProxy];
  const urlOf = (port: number): string => `redis://:${deployment.replacements.TOKEN}@127.0.0.1:${port}`;
  const urls = { caller: urlOf(6379), worker: urlOf(6380) };
  const running: RunningLibrary[] = [];
  for (const name of names) {
    const library = new RunningLibrary(name, libraries[name], urls);
    await library.ready();
    running.push(library);
  }

  const undergo = async (event: (typeof events)[number], round: number): Promise<unknown> => {
    if (event === 'proxy-restart') return proxies[round % proxies.length]?.restart();
    const host = hosts.all[round % hosts.all.length] ?? assert.fail();
    if (event === 'drain') await deployment.drain(host);
    await deployment.stop(host, event === 'drain' ? 'SIGTERM' : 'SIGKILL');
    deployment.start(host);
    return deployment.settle();
  };

  let holds = true;
  for (const event of events) {
    const end = new AbortController();
    const logged = proxies.map(({ warnings }) => warnings.length);
    const results = Promise.all(running.map(async (one) => ({ one, ...(await one.run(end.signal)) })));
    for (let round = 0; round < rounds; round += 1) await sleep(calmMs).then(() => undergo(event, round));
    await sleep(calmMs);
    end.abort();
    print(`${event}, ${rounds} times`);
    for (const { one, faults, summary } of await results) {
      const passes = faults.every((fault) => event !== 'drain' && fault === one.library.withoutMessages);
      print(`  ${one.name} ${passes ? 'passes' : 'FAILS'}: ${summary}`);
      holds &&= passes;
    }
    for (const warning of proxies.flatMap(({ warnings }, at) => warnings.slice(logged[at]))) print(`  ${warning}`);
  }
  return holds;
});
