import { passwordCredential } from '@holdfast/frontend';
import {
  type Failure,
  formatToken,
  incrementCommand,
  isTokenExpired,
  TOKEN_SECRET_BYTES,
  type TokenInfo,
  verifierOf,
} from '@holdfast/protocol';
import type { Machine } from '../cluster/machine.ts';
import type { RunningNode } from '../cluster/node.ts';
import { staleReadGraceMsOf } from '../cluster/platform.ts';
import { Violation } from '../invariants/violation.ts';
import { isProxy, type ProxyServer } from '../proxies/proxy-routes.ts';
import type { RespClient } from '../redis/resp-client.ts';
import { connectRedis, type RedisServer } from '../redis/simulated-socket.ts';
import { withRequester } from '../redis/simulated-target.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import { ClientProcess, chooseMachine, outcomeOf } from './native-client.ts';
import { holdPassively } from './passive-holder.ts';
import { rotateRootSecret } from './root-rotation.ts';
import type { Scenario } from './scenario.ts';
import { WorkloadClient } from './workload-client.ts';

/**
 * As documented, a node must refuse a token within `KNOWN_MS` of learning of its expiry or revocation. Even an
 * uninformed node must refuse it within `LAGGING_MS` of the revocation, plus any grace period for stale reads.
 */
const KNOWN_MS = 1_000;
const LAGGING_MS = 10_250;
/** How long a proxy accepts a token that it cannot recheck. With a responsive cluster, `PROXY_KNOWN_MS` applies instead. */
const PROXY_GRACE_MS = 10_000;
const PROXY_KNOWN_MS = 2 * KNOWN_MS;
const WRONG_PASSWORDS_MAX = 6;
/** Multiplies a node's deadlines, because a drifting clock may run at half speed. */
const DRIFT_MAX = 2;
const ADMINISTRATORS = 2;
const USE_MS_MAX = 2_500;
const PAUSE_MS_MAX = 900;
const TIMEOUT_MS = 1_500;
const RETRY_MS = 200;

interface Token {
  readonly text: string;
  readonly info: TokenInfo;
  /** `ending` means that refusals are allowed: the token has an expiry, or its revocation may have begun. */
  state: 'valid' | 'ending';
  /** When its revocation was acknowledged. */
  revokedAtMs: number;
}

/** `served`: the node accepted the token, whatever it answered. */
type Response = 'served' | 'refused' | 'unavailable' | 'closed';
type Use = (id: string, isWrite: boolean) => Promise<Response>;

/**
 * Administrators create scoped tokens, and revoke them or let them expire. Clients use each token before and after
 * that, over the native protocol, Redis and HTTP, sometimes on a partitioned node. They also try the tokens and wrong
 * passwords on proxies. Meanwhile, nodes gain and lose a second root secret.
 */
export class TokenWorkload implements Scenario {
  readonly #world: World;
  readonly #machines: readonly Machine[];
  readonly #random: Random;
  readonly #holders: Promise<void>[] = [];
  readonly #revoked: Token[] = [];
  #names = 0;
  #isCutOff = false;
  /**
   * No tokens are created while a node is cut off from the leader but still reaches a follower. The follower would get
   * the new token, and the node would learn from it that its own token table is stale. The node would then stop
   * trusting the table, which would mask revocation bugs.
   */
  #isIssuingPaused = false;
  #isOver = false;

  constructor(world: World, machines: readonly Machine[], random: Random) {
    this.#world = world;
    this.#machines = machines;
    this.#random = random;
  }

  async run(): Promise<void> {
    const administer = async (_: unknown, i: number): Promise<void> => {
      const admin = new WorkloadClient(this.#world, this.#machines, 300 + i);
      while (!this.#isOver) {
        const name = `token-${this.#names++}`;
        // A name can be used again, with another secret.
        while ((await this.#issue(admin, name)) && !this.#isOver && this.#random.chance(0.5));
      }
    };
    const rotate = async (): Promise<void> => {
      while (!this.#isOver)
        await rotateRootSecret(this.#world, chooseMachine(this.#machines, this.#random), this.#random);
    };
    await Promise.all([...Array.from({ length: ADMINISTRATORS }, administer), rotate()]);
    await Promise.all(this.#holders);
  }

  stop(): void {
    this.#isOver = true;
  }

  /** Checks that no node or proxy of the recovered cluster accepts the last two revoked tokens. */
  async readAll(): Promise<void> {
    const { proxies, scheduler } = this.#world;
    if (proxies.machines.length > 0) await scheduler.sleep(PROXY_KNOWN_MS);
    for (const token of this.#revoked.slice(-2)) {
      for (const machine of [...this.#machines.filter(({ node }) => node !== undefined), ...proxies.machines]) {
        if ((await this.#overRedis(token, machine)(`${token.info.prefix}key`, false)) !== 'served') continue;
        throw new Violation('ended tokens are refused', `${machine.who} still accepts ${token.info.name}`);
      }
    }
  }

  /** Creates a token, starts its clients, and revokes it unless it has an expiry. Returns whether it was revoked. */
  async #issue(admin: WorkloadClient, name: string): Promise<boolean> {
    const { scheduler, counts } = this.#world;
    const random = this.#random;
    while (this.#isIssuingPaused && !this.#isOver) await scheduler.sleep(RETRY_MS);
    const text = formatToken(name, random.bytes(TOKEN_SECRET_BYTES));
    const validMs = random.chance(0.25) ? 500 + random.below(USE_MS_MAX) : null;
    const rights = { name, role: 'app', prefix: `${name}/`, db: null, validMs } as const;
    const created = await admin.submit({ type: 'create-token', ...rights, ...verifierOf(Buffer.from(text)) });
    if (typeof created === 'string' || !created.ok) return scheduler.sleep(RETRY_MS).then(() => false);
    counts.tokensCreated += 1;
    const state = validMs === null ? 'valid' : 'ending';
    const token: Token = { text, info: created.answer as TokenInfo, state, revokedAtMs: Number.POSITIVE_INFINITY };
    const machine = chooseMachine(this.#machines, random);
    const native = new ClientProcess(this.#world, [machine], text);
    const passively = (server: RedisServer): Use => holdPassively(this.#world, server, text, rights.prefix, random);
    const holders = [
      this.#hold(token, machine, this.#overNative(native), staleReadGraceMsOf(this.#world)).finally(() =>
        native.close(),
      ),
      this.#hold(token, machine, passively(machine)),
      this.#hold(token, machine, this.#overRedis(token, machine)),
      this.#hold(token, machine, () => overHttp(machine, text)),
    ];
    const proxy = this.#world.proxies.route(machine, true);
    if (isProxy(proxy))
      holders.push(
        this.#holdAtProxy(token, proxy, this.#overRedis(token, proxy)),
        this.#holdAtProxy(token, proxy, passively(proxy)),
        this.#tryWrongPasswords(name, proxy),
      );
    this.#holders.push(...holders.map((holder) => holder.catch((error) => this.#world.fail(error))));
    await scheduler.sleep(random.between(0, USE_MS_MAX));
    if (validMs !== null) return false;
    // Partition only if `tokens` is the main workload, because most other runs end before the partition would.
    if (this.#world.profile.workload === 'tokens' && this.#world.profile.faults.size > 0 && random.chance(0.5))
      this.#cutOff(machine);
    token.state = 'ending';
    while (!this.#isOver) {
      if (typeof (await admin.submit({ type: 'revoke-token', name })) === 'string') await scheduler.sleep(RETRY_MS);
      else {
        token.revokedAtMs = scheduler.nowMs;
        this.#revoked.push(token);
        return true;
      }
    }
    return false;
  }

  /**
   * Cuts a node off from all peers or only the leader, but not from clients, for longer than `LAGGING_MS`. Another
   * fault may reopen the links earlier.
   */
  #cutOff({ name }: Machine): void {
    if (this.#isCutOff || this.#isOver) return;
    const { network, scheduler, trace } = this.#world;
    const others = this.#machines.filter((other) => other.name !== name);
    const leaders = others.filter(({ node }) => node?.replica.raft.isLeader);
    const keepsFollowers = leaders.length > 0 && this.#random.chance(0.5);
    const setLinks = (state: 'stalled' | 'open'): void => {
      trace.line('tokens', () => `the links of ${name}${keepsFollowers ? ' to the leader' : ''} are ${state}`);
      this.#isCutOff = state !== 'open';
      this.#isIssuingPaused = this.#isCutOff && keepsFollowers;
      for (const peer of keepsFollowers ? leaders : others) {
        network.setLink(name, peer.name, state);
        network.setLink(peer.name, name, state);
      }
    };
    setLinks('stalled');
    scheduler.after(LAGGING_MS + this.#random.between(1_000, 4_000), () => setLinks('open'));
  }

  /**
   * Uses a token repeatedly until it has been refused twice, and checks each response.
   * @param readGraceMs how much longer a partitioned node may serve reads with the token
   */
  async #hold(token: Token, machine: Machine, use: Use, readGraceMs = 0): Promise<void> {
    const { scheduler, counts } = this.#world;
    const { name, prefix } = token.info;
    // Most clients only read, because on a node without a quorum, a failed write would end the connection under test.
    const writeChance = this.#random.pick([0, 0, 0.5]);
    let known: { readonly node: RunningNode; readonly sinceMs: number } | undefined;
    for (
      let refusals = 0;
      refusals < 2 && !this.#isOver;
      await scheduler.sleep(this.#random.between(0, PAUSE_MS_MAX))
    ) {
      const { node } = machine;
      if (known?.node !== node) known = undefined;
      if (node !== undefined && hasEnded(token, node)) known ??= { node, sinceMs: scheduler.nowMs };
      const sentAtMs = scheduler.nowMs;
      const isInScope = this.#random.chance(0.85);
      const isWrite = this.#random.chance(writeChance);
      const response = await use(isInScope ? `${prefix}key` : 'tokens/forbidden', isWrite);
      if (response === 'closed') return;
      counts.operations += 1;
      // An expired token can become valid again, when a leader corrects the time estimate of a restarted node.
      if (known !== undefined && token.info.expiresAt !== null && !hasEnded(token, known.node)) known = undefined;
      if (response === 'refused') {
        if (token.state === 'valid') throw new Violation('valid tokens are accepted', `${machine.who} refuses ${name}`);
        counts.tokenRefusals += 1;
        refusals += 1;
      } else if (response === 'served') {
        const graceMs = isWrite ? 0 : readGraceMs;
        if (graceMs > 0 && sentAtMs > token.revokedAtMs + LAGGING_MS) counts.readsInGrace += 1;
        this.#checkServed(token, machine, sentAtMs, graceMs, machine.node === node ? known?.sinceMs : undefined);
      } else if (sentAtMs > token.revokedAtMs + LAGGING_MS) counts.tokensUnverified += 1;
    }
  }

  /**
   * Like `#hold`, through a proxy. A proxy has no token table, so its deadline for refusal counts from the revocation,
   * or from expiry on all nodes.
   */
  async #holdAtProxy(token: Token, proxy: ProxyServer, use: Use): Promise<void> {
    const { scheduler, counts, profile } = this.#world;
    const { name, prefix } = token.info;
    const graceMs = profile.thresholds['proxy.tokenGraceMs'] ?? PROXY_GRACE_MS;
    const boundMs =
      (profile.faults.size === 0 ? PROXY_KNOWN_MS : graceMs + DRIFT_MAX * KNOWN_MS) + 4 * profile.stallMsMax;
    const writeChance = this.#random.pick([0, 0.5]);
    let expiredAtMs = Number.POSITIVE_INFINITY;
    let unknownAtMs = Number.NEGATIVE_INFINITY;
    for (
      let refusals = 0;
      refusals < 2 && !this.#isOver;
      await scheduler.sleep(this.#random.between(0, PAUSE_MS_MAX))
    ) {
      const sentAtMs = scheduler.nowMs;
      const nodes = this.#machines.flatMap(({ node }) => node ?? []);
      if (token.info.expiresAt !== null && nodes.length > 0)
        expiredAtMs = nodes.every((node) => hasEnded(token, node)) ? Math.min(expiredAtMs, sentAtMs) : 1 / 0;
      if (nodes.some((node) => !hasEnded(token, node))) unknownAtMs = sentAtMs;
      const id = this.#random.chance(0.7) ? `${prefix}key` : 'tokens/forbidden';
      const response = await use(id, this.#random.chance(writeChance));
      if (response === 'closed') return;
      counts.operations += 1;
      if (response === 'refused') {
        if (token.state === 'valid') throw new Violation('valid tokens are accepted', `${proxy.who} refuses ${name}`);
        counts.tokenRefusals += 1;
        refusals += 1;
      }
      const lateMs = Math.round(sentAtMs - Math.min(token.revokedAtMs, expiredAtMs));
      const hasJustResumed = sentAtMs <= (proxy.incarnation?.resumedAtMs ?? sentAtMs) + PROXY_KNOWN_MS;
      // The proxy may be checking the token with a lagging node, so allow for that node's deadline too.
      const mayLag = lateMs <= LAGGING_MS + PROXY_KNOWN_MS && sentAtMs <= unknownAtMs + PROXY_KNOWN_MS;
      if (response === 'served' && lateMs > boundMs && !hasJustResumed && !mayLag)
        throw new Violation('ended tokens are refused', `${proxy.who} accepts ${name} ${lateMs} ms after its end`);
    }
  }

  /** Checks that a proxy refuses a valid token name with a wrong secret, even while it is verifying the right secret. */
  async #tryWrongPasswords(name: string, proxy: ProxyServer): Promise<void> {
    const attempt = async (): Promise<void> => {
      const client = connectRedis(proxy);
      const reply = await client.send('AUTH', formatToken(name, this.#random.bytes(TOKEN_SECRET_BYTES)));
      client.end();
      if (reply === 'OK') throw new Violation('wrong passwords are refused', `${proxy.who} accepts one for ${name}`);
    };
    await Promise.all(Array.from({ length: this.#random.pick([0, 1, WRONG_PASSWORDS_MAX]) }, attempt));
  }

  /** @param knownSinceMs when the node learned of the token's expiry or revocation */
  #checkServed(
    token: Token,
    machine: Machine,
    sentAtMs: number,
    graceMs: number,
    knownSinceMs = Number.POSITIVE_INFINITY,
  ): void {
    const { faults, stallMsMax } = this.#world.profile;
    const scale = faults.has('clock-drift') ? DRIFT_MAX : 1;
    // A paused process cannot close connections, so its deadline counts from when it resumed.
    const after = (sinceMs: number, boundMs: number): number =>
      Math.max(sinceMs, machine.incarnation?.resumedAtMs ?? sentAtMs) + scale * boundMs + 4 * stallMsMax;
    if (sentAtMs <= Math.min(after(knownSinceMs, KNOWN_MS), after(token.revokedAtMs, LAGGING_MS + graceMs))) return;
    const lateMs = Math.round(sentAtMs - Math.min(knownSinceMs, token.revokedAtMs));
    throw new Violation(
      'ended tokens are refused',
      `${machine.who} accepts ${token.info.name} ${lateMs} ms after its end`,
    );
  }

  /** Uses the token through a native client. Its stale reads need no quorum, so only the token check can stop them. */
  #overNative(client: ClientProcess): Use {
    return async (id, isWrite) => {
      const request = isWrite
        ? incrementCommand(id, 'count', { create: true })
        : ({ type: 'get', id, stale: true } as const);
      const outcome = await client.call(request, TIMEOUT_MS);
      const code: Failure['code'] | undefined = outcome.ok ? undefined : outcome.failure.code;
      if (code === undefined || code === 'NOT_FOUND') return servedWithinScope(id);
      if (code === 'FORBIDDEN') return 'served';
      return code === 'NOT_AUTHORISED' ? 'refused' : 'unavailable';
    };
  }

  /** Uses the token over Redis. ECHO serves as the read, because it needs no quorum. */
  #overRedis({ text }: Token, machine: RedisServer): Use {
    let client: RespClient | undefined;
    return async (id, isWrite) => {
      if (client?.isClosed !== false) {
        client = connectRedis(machine);
        const reply = await client.send('AUTH', text);
        if (reply === 'OK') return 'served';
        await client.send('QUIT');
        client = undefined;
        return reply instanceof Error && reply.message.startsWith('WRONGPASS') ? 'refused' : 'unavailable';
      }
      const reply = await (isWrite ? client.send('HINCRBY', id, 'count', '1') : client.send('ECHO', 'served'));
      if (typeof reply === 'number') return servedWithinScope(id);
      return reply === 'served' || (reply instanceof Error && reply.message.startsWith('NOPERM'))
        ? 'served'
        : 'unavailable';
    };
  }
}

/** Authenticates one request, as the HTTP listener does. */
async function overHttp(machine: Machine, token: string): Promise<Response> {
  const { node } = machine;
  if (node === undefined) return 'unavailable';
  const credentials = [passwordCredential(Buffer.from(token))];
  const outcome = await outcomeOf(
    withRequester(machine, async () =>
      node.authenticator.authenticate({ address: 'http', isLocal: false }, credentials),
    ),
  );
  if (outcome.ok) return 'served';
  return outcome.failure.code === 'NOT_AUTHORISED' ? 'refused' : 'unavailable';
}

function servedWithinScope(id: string): Response {
  if (id === 'tokens/forbidden') throw new Violation('scopes hold', `a scoped token has used ${id}`);
  return 'served';
}

/** Whether the token is expired or revoked according to the node's own table and clock. */
function hasEnded({ info, revokedAtMs }: Token, { replica }: RunningNode): boolean {
  if (isTokenExpired(info, replica.clusterClock.nowMs())) return true;
  const { machine } = replica;
  const isApplied = machine.logTimeMs > info.createdAt && machine.tokens.get(info.name)?.createdAt !== info.createdAt;
  return isApplied && Number.isFinite(revokedAtMs);
}
