/** Logouts and logins with scoped tokens throughout the merge of an incremental chain, during which the leader is killed. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { inParallel, sleep, until } from '../../../test-kit/src/waiting.ts';
import { SecuredCluster } from '../access/secured-cluster.ts';
import { ClusterProcess, command } from '../cluster-process.ts';
import { Program } from '../program.ts';
import { isSmoke } from './criteria.ts';

const TIMEOUT_MS = 60_000;
const PARTS = 3;
const CALLERS = 8;
const PAUSE_MS = 20;
/** More sessions than the index of a user lists. */
const crowd = Array.from({ length: 1_100 }, (_, i) => `crowd:${i}`);
/** Each user has one session under each of these prefixes. The last is that of database 1. */
const prefixes = ['app:a', 'app:b', 'web:', '\u00101:'];
const sessionsOf = (user: number): string[] => prefixes.map((prefix) => `${prefix}${user}`);

type Clients = Record<'database0' | 'app' | 'database1', Client>;
/** Sends one request about a user, and returns the sessions of the backup that it ends. */
type Action = (clients: Clients, user: number) => Promise<readonly string[]>;

const actions: readonly Action[] = [
  ({ app }, user) => app.delete(`app:a${user}`).then(() => [`app:a${user}`]),
  ({ app }, user) => app.deleteByUser(`u${user}`).then(() => sessionsOf(user).slice(0, 2)),
  ({ database0 }, user) => database0.deleteByUser(`u${user}`).then(() => sessionsOf(user).slice(0, 3)),
  ({ database1 }, user) => database1.deleteByUser(`u${user}`).then(() => sessionsOf(user).slice(3)),
  ({ app }, user) => app.store(`app:login${user}`, 1, { user: `u${user}` }).then(() => []),
  async ({ database0 }, user) => {
    const userLimit = { sessions: 1, whenFull: 'drop-oldest' } as const;
    // A user may have a second turn. Saving an existing session again is no login, and drops nothing.
    await database0.delete(`app:login${user}`);
    await database0.store(`app:login${user}`, 1, { user: `u${user}`, userLimit });
    return sessionsOf(user).slice(0, 3);
  },
];
const firstLogin = 4;

export async function proveMerge(size: number): Promise<void> {
  const users = Math.ceil(size / prefixes.length);
  await using cluster = await SecuredCluster.create();
  const backup = join(cluster.directory, 'backup');
  const backedUp = await takeChain(backup, users);
  for (let i = 0; i < 3; i++) await cluster.add();
  const { addresses: nodes, nodes: processes } = cluster.processes;
  const connect = async (name: string, ...scope: string[]) =>
    new Client({ nodes, token: await cluster.createToken(name, ...scope), timeoutMs: TIMEOUT_MS });
  await using root = new Client({ nodes, token: cluster.root, timeoutMs: TIMEOUT_MS });
  await using database0 = await connect('database0', '--db', '0');
  await using app = await connect('app', '--prefix', 'app:');
  await using database1 = await connect('database1', '--db', '1');
  await root.store('existing', 1);

  const connection = ['--node', nodes.join(), '--token-file', cluster.last.tokenFile, '--timeout', '1m'];
  await using merge = new Program([
    process.execPath,
    command,
    'restore',
    backup,
    '--merge',
    '--keep-logins',
    ...connection,
  ]);
  const load = new Load(merge, { database0, app, database1 }, Math.ceil(users / 2));
  const disturb = async (): Promise<void> => {
    // The upload of a small backup is over before it is reported.
    await merge.printed(isSmoke ? /^registered/m : /^restore [3-9]\d %/m);
    const leader = await until('there is a leader', async () => (await root.status()).leader ?? undefined);
    const victim = processes.find(({ name }) => name === leader) ?? assert.fail('there is no leader');
    assert.ok(isSmoke || !merge.hasEnded, 'the merge has ended before the kill; raise SIZE');
    await victim.kill();
    await load.send(() => database0.deleteByUser('crowd').then(() => crowd));
    await victim.start();
  };
  await Promise.all([load.run(), disturb(), merge.succeeded()]);

  const found = new Set<string>();
  for await (const { id } of root.listAll()) found.add(id);
  const undone = [...load.ended].filter((id) => found.has(id));
  const isExpected = (id: string): boolean => !load.ended.has(id) && !load.endedEarly.has(id);
  const lost = [...backedUp, ...load.logins, 'existing'].filter((id) => isExpected(id) && !found.has(id));
  console.log(
    `${backedUp.length} sessions in ${PARTS} links; ${load.requests} requests, of which ${load.earlyRequests} preceded ` +
      `the registration; the slowest took ${Math.round(load.slowestMs)} ms\n` +
      `${load.ended.size} sessions logged out, ${undone.length} undone; ${load.logins.size} logins; ` +
      `${lost.length} other sessions lost; ${load.failures.length} requests failed`,
  );
  assert.deepEqual([undone.slice(0, 10), lost.slice(0, 10), load.failures.slice(0, 10)], [[], [], []]);
  assert.ok(load.ended.size > crowd.length, 'no logout was sent during the merge');
  await cluster.run('check');
}

/** Backs up another cluster, so that only the backup holds the sessions. @returns their IDs */
async function takeChain(directory: string, users: number): Promise<string[]> {
  const sessions = [
    ...crowd.map((id) => ({ id, user: 'crowd' })),
    ...Array.from({ length: users }, (_, user) => sessionsOf(user).map((id) => ({ id, user: `u${user}` }))).flat(),
  ];
  await using source = await ClusterProcess.start(1);
  await using writer = new Client({ nodes: source.addresses, timeoutMs: TIMEOUT_MS });
  for (let backupPart = 0; backupPart < PARTS; backupPart++) {
    const part = sessions.filter((_, i) => i % PARTS === backupPart);
    await inParallel(part.length, 512, (i) => {
      const { id, user } = part[i] ?? assert.fail();
      return writer.store(id, randomBytes(200), { user });
    });
    await source.run('backup', 'create', directory, ...(backupPart === 0 ? [] : ['--incremental']));
  }
  return sessions.map(({ id }) => id);
}

/** Sends requests from the start of the restore command to its end, and records what they must have done. */
class Load {
  readonly ended = new Set<string>();
  /** By requests that were sent before the command said that it had registered. Either outcome is right for these. */
  readonly endedEarly = new Set<string>();
  readonly logins = new Set<string>();
  readonly failures: string[] = [];
  requests = 0;
  earlyRequests = 0;
  slowestMs = 0;
  readonly #merge: Program;
  readonly #clients: Clients;
  readonly #users: number;
  #next = 0;

  /** @param users how many of the backup's users take part */
  constructor(merge: Program, clients: Clients, users: number) {
    this.#merge = merge;
    this.#clients = clients;
    this.#users = users;
  }

  async run(): Promise<void> {
    await inParallel(CALLERS, CALLERS, async () => {
      while (!this.#merge.hasEnded) {
        const user = this.#next++ % this.#users;
        const action = actions[user % actions.length] ?? assert.fail();
        await this.send(() => action(this.#clients, user));
        if (user % actions.length >= firstLogin) this.logins.add(`app:login${user}`);
        await sleep(PAUSE_MS);
      }
    });
  }

  async send(request: () => Promise<readonly string[]>): Promise<void> {
    const isEarly = !/^registered/m.test(this.#merge.stderr);
    const startMs = performance.now();
    this.requests += 1;
    this.earlyRequests += Number(isEarly);
    try {
      for (const id of await request()) (isEarly ? this.endedEarly : this.ended).add(id);
    } catch (error) {
      this.failures.push(String(error));
    }
    this.slowestMs = Math.max(this.slowestMs, performance.now() - startMs);
  }
}
