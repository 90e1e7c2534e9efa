/** Runs `holdfast import --check` against Valkey after real workloads, as a restricted user, and on many keys. */
import assert from 'node:assert/strict';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { holdfast } from '../cluster-process.ts';
import { assertSpeed } from '../stress-tests/criteria.ts';
import { print, seconds } from '../stress-tests/output.ts';
import { bullmqCommand, exporter, install, queues, start, startValkey, type Valkey } from './check-programs.ts';

async function check(title: string, { port }: Valkey, exitCode: number, login = ''): Promise<string> {
  const startMs = performance.now();
  const { code, stdout, stderr } = await holdfast(['import', `valkey://${login}127.0.0.1:${port}`, '--check']);
  const tookMs = performance.now() - startMs;
  print(`${title}: exit ${code} after ${seconds(tookMs)}\n${(stdout + stderr).replace(/^(?=.)/gm, '  ')}`);
  assert.equal(code, exitCode);
  assertSpeed(tookMs < 10_000, 'the check took 10 s or more');
  return stdout;
}

export async function proveImportCheck(keys: number): Promise<void> {
  await install();
  for (const queue of queues) await afterJobs(queue);
  await afterManyJobs();
  await afterSessions();
  await onManyKeys(keys);
}

async function afterJobs({ name, command }: (typeof queues)[number]): Promise<void> {
  await using server = await startValkey();
  await start(...command, String(server.port)).succeeded();
  assert.match(await check(name, server, 0), /WARNING +Streams are in use/);
  await server.send('ACL SETUSER managed on >pw ~* +@all -config -info -slowlog -memory -client -pubsub');
  const blind = await check(`${name}, without CONFIG, INFO, SLOWLOG and MEMORY`, server, 0, 'managed:pw@');
  assert.match(blind, /UNKNOWN .*INFO.*UNKNOWN .*CONFIG/s);
}

async function afterManyJobs(): Promise<void> {
  await using server = await startValkey();
  await start(...bullmqCommand, String(server.port), '5100').succeeded();
  assert.match(await check('BullMQ with 5,100 completed jobs', server, 0), /removeOnComplete.*bull:mail:completed/);
}

async function afterSessions(): Promise<void> {
  await using server = await startValkey();
  await using replica = await startValkey('--replicaof', `127.0.0.1 ${server.port}`, '--repl-diskless-load', 'swapdb');
  for (let i = 0; i < 200; i += 1)
    await server.send(`SET sess:${i} {} EX 600`, `GET sess:${i}`, `EXPIRE sess:${i} 900`, `DEL sess:${i - 150}`);
  const http = `127.0.0.1:${await freePort()}`;
  const flags = `-redis.addr 127.0.0.1:${server.port} -web.listen-address ${http} -check-keys sess:* -export-client-list`;
  await using metrics = start(exporter, ...flags.split(' '));
  const scrape = () => fetch(`http://${http}/metrics`).then((response) => response.text(), String);
  await metrics.until(async () => /^redis_connected_slaves 1/m.test(await scrape()), 60_000, 200);
  await metrics.until(async () => (await replica.send('DBSIZE')).includes('150'), 60_000, 200);
  print(`the server has run: ${(await server.send('INFO commandstats')).match(/(?<=cmdstat_)[^:]+/g)?.join(' ')}`);
  assert.match(await check('sessions, a replica and an exporter', server, 0), /^No problem was found\.$/m);
  await server.send('HSETEX cart EX 600 FIELDS 1 a 1', 'CONFIG RESETSTAT');
  assert.match(await check('a field with a TTL, after a reset of the statistics', server, 10), /field expiry/);
}

async function onManyKeys(keys: number): Promise<void> {
  await using server = await startValkey();
  // In a database of their own, the large collections are certain to be measured.
  const fill = "for i = 1, ARGV[1] do redis.call('HSET', 'hash', i, i) redis.call('ZADD', 'zset', i, i) end";
  await server.send(`DEBUG POPULATE ${keys} sess 512`, 'SELECT 1', ['EVAL', fill, '0', String(keys / 4)]);
  await server.send('SLOWLOG RESET', 'CONFIG RESETSTAT', 'CONFIG SET latency-tracking-info-percentiles 100');
  assert.match(await check(`${keys} keys`, server, 0), new RegExp(`^keys +${keys + 2} `, 'm'));
  const latencies = [...(await server.send('INFO latencystats')).matchAll(/usec_(\S+):p100=([\d.]+)/g)];
  const [, name, micros] = latencies.sort((a, b) => Number(b[2]) - Number(a[2]))[0] ?? assert.fail('no latencies');
  print(`the longest command was ${name}, with ${(Number(micros) / 1_000).toFixed(1)} ms`);
  assertSpeed(Number(micros) < 50_000, 'a command blocked the server for 50 ms');
}
