import { commandGroups } from '@holdfast/redis/simulated';
import { idOf } from '@holdfast/redis/values';
import { Violation } from '../invariants/violation.ts';
import { show } from '../model/compare.ts';
import { ConnectionOrder } from '../model/connection-order.ts';
import { acknowledgedByReply, flushesIn } from '../model/deletions.ts';
import { nameOfUnit } from '../model/ledger.ts';
import { scriptShas, scripts, type Unit, type Words } from '../model/redis-units.ts';
import { checkReply, type Watched } from '../model/replies.ts';
import { isUserCommand, senderOf, userWriteOf } from '../model/user-commands.ts';
import { checkUserReply } from '../model/user-replies.ts';
import { isProxy } from '../proxies/proxy-routes.ts';
import { isRefusal, isUnknownOutcome, type Resp, type RespClient } from '../redis/resp-client.ts';
import { connectRedis, type RedisServer } from '../redis/simulated-socket.ts';
import { chooseMachine } from '../workload/native-client.ts';
import { beginWindow, type Caller, type CallerPorts } from './caller.ts';
import { bytesOf } from './inputs.ts';
import { drawCommand } from './redis-commands.ts';
import { isValid } from './session-caller.ts';
import type { Form, Shape } from './shape.ts';

const writeNames = new Set(
  Object.values(commandGroups)
    .flat()
    .filter(({ access }) => access === 'write')
    .map(({ name }) => name),
);
/** The chance that a connection closes its sending half while it waits for replies. */
const CLOSE_CHANCE = 0.05;
/** The chance that a burst through a proxy is followed by GETs alone, which the proxy sends as a batch. */
const GETS_CHANCE = 0.3;
/** The chance that a burst begins by flushing or loading scripts, so that the servers' caches differ. */
const SCRIPT_CACHE_CHANCE = 0.1;

interface Session {
  readonly client: RespClient;
  readonly isProxied: boolean;
  /**
   * Whether the server is a proxy that skips permission checks. The node then refuses a whole batch of commands if any
   * is forbidden.
   */
  readonly isUnchecked: boolean;
  database: number;
  readonly order: ConnectionOrder;
}

/** A Redis connection that pipelines commands, transactions and scripts. */
export class RedisCaller implements Caller {
  readonly #ports: CallerPorts;
  #session: Promise<Session | undefined> | undefined;
  #server: RedisServer | undefined;
  /** The server on which the caller last gave up. If it is a proxy, later connections try to avoid it. */
  #avoided: RedisServer | undefined;

  constructor(ports: CallerPorts) {
    this.#ports = ports;
  }

  leave(): void {
    void this.#session?.then((session) => session?.client.end());
    this.#session = undefined;
  }

  abandon(): boolean {
    if (this.#session === undefined) return false;
    this.#avoided = this.#server;
    this.leave();
    return true;
  }

  async burst(size: number, habits: Shape): Promise<boolean> {
    const { world, inputs } = this.#ports;
    this.#session ??= this.#connect();
    const session = await this.#session;
    const sent: Promise<boolean>[] = [];
    if (
      session?.client.hasEnded === false &&
      habits.forms.includes('script') &&
      inputs.random.chance(SCRIPT_CACHE_CHANCE)
    )
      void session.client.send('SCRIPT', ...inputs.random.pick([['FLUSH'], ['LOAD', inputs.random.pick(scripts)]]));
    for (let left = size; left > 0 && session !== undefined && !session.client.isClosed; left -= 1) {
      const drawn = inputs.random.pick(habits.forms);
      // Use WATCH rarely in long bursts, because the caller must then wait for all earlier replies.
      const form = drawn === 'watch' && !inputs.random.chance(6 / size) ? 'command' : drawn;
      if (inputs.random.chance(0.3 / size)) this.#select(session);
      const watched = form === 'watch' ? await this.#watch(session, habits) : new Map();
      if (session.client.hasEnded) break;
      // Not awaited yet. A violation still fails the run at once, as an unhandled rejection.
      sent.push(this.#send(session, form, this.#draw(habits, form, session.database), watched));
      if (inputs.random.chance(1 / size)) await world.scheduler.sleep(inputs.random.between(0, 3));
    }
    if (session !== undefined && inputs.random.chance(CLOSE_CHANCE))
      await world.scheduler.sleep(inputs.random.between(0, 20)).then(session.client.end);
    const completed = (await Promise.all(sent)).filter(Boolean).length;
    if (session?.isProxied === true && inputs.random.chance(GETS_CHANCE)) await this.#sendGets(session);
    if (!session?.client.isOpen) this.leave();
    return 2 * completed > sent.length;
  }

  /** Sends one command in database 0, on the caller's connection, and checks its reply. */
  async sendAlone(words: Words): Promise<void> {
    this.#session ??= this.#connect(0);
    const session = await this.#session;
    if (session?.client.isOpen) await this.#send(session, 'command', [words]);
    if (!session?.client.isOpen) this.leave();
  }

  /** Pipelines these commands on a new connection, and checks their replies. */
  async run(commands: readonly Words[]): Promise<void> {
    const session = await this.#connect(0);
    if (session === undefined) return;
    await Promise.all(commands.map((words) => this.#send(session, 'command', [words])));
    session.client.end();
  }

  async #connect(givenDatabase?: number): Promise<Session | undefined> {
    const { world, machines, inputs, principal, token, name } = this.#ports;
    const server = world.proxies.route(
      chooseMachine(machines, inputs.random),
      principal.role !== 'root',
      this.#avoided,
    );
    this.#server = server;
    world.trace.line(name, () => `connects to ${server.who}`);
    const client = connectRedis(server);
    const isUnchecked = isProxy(server) && server.isCompromised;
    const database = givenDatabase ?? principal.scope?.db ?? Number(inputs.random.chance(0.1));
    const replies = await Promise.all([client.send('AUTH', token), client.send('SELECT', String(database))]);
    if (replies.every((reply) => reply === 'OK'))
      return { client, isProxied: isProxy(server), isUnchecked, database, order: new ConnectionOrder() };
    client.end();
    return undefined;
  }

  async #sendGets(session: Session): Promise<void> {
    const { inputs, principal } = this.#ports;
    if (!session.client.isOpen) return;
    const keys = inputs.begin(principal.scope).some(1, 4, () => bytesOf(inputs.key()));
    await Promise.all(keys.map((key) => this.#send(session, 'command', [['get', key]])));
  }

  #select(session: Session): void {
    const { inputs, principal } = this.#ports;
    if (principal.scope !== undefined || session.client.hasEnded) return;
    session.database = Number(inputs.random.chance(0.3));
    void session.client.send('SELECT', String(session.database));
  }

  /** Sends WATCH, leaves time for others to change the keys, and often changes them itself. */
  async #watch(session: Session, habits: Shape): Promise<Watched> {
    const { client, database } = session;
    const { world, inputs, principal } = this.#ports;
    const keys = inputs.begin(principal.scope).some(1, 2, () => inputs.key());
    const reply = await client.send('WATCH', ...keys.map(bytesOf));
    const { position } = world.model.history;
    world.trace.line(this.#ports.name, () => `gets ${show(reply)} for WATCH ${show(keys)}`);
    // Sleep until a multiple of the period, so that several connections send their transactions at the same moment.
    const periodMs = inputs.random.pick([1, 8, 32, 32, 128]);
    await world.scheduler.sleep(periodMs - (world.scheduler.nowMs % periodMs));
    for (let left = inputs.random.below(3); left > 0 && !client.hasEnded; left -= 1) {
      const removal = ['del', bytesOf(inputs.random.pick(keys))];
      const commands = inputs.random.chance(0.4) ? [removal] : this.#draw(habits, 'command', database, keys);
      void this.#send(session, 'command', commands);
    }
    // Watching a key again must not forget a change.
    if (inputs.option() && !client.hasEnded) void client.send('WATCH', bytesOf(inputs.random.pick(keys)));
    const isForbidden = reply instanceof Error && reply.message.startsWith('NOPERM');
    return new Map(isForbidden ? [] : keys.map((key) => [idOf(database, Buffer.from(key)), position]));
  }

  #draw(habits: Shape, form: Form, database: number, focus?: readonly string[]): Words[] {
    const { inputs, principal } = this.#ports;
    inputs.begin(principal.scope, focus);
    const draw = (): Words => {
      const command = inputs.random.pick(habits.commands);
      return command.group === (form === 'command' ? 'Databases' : "Sessions' users")
        ? ['get', bytesOf(inputs.key())]
        : drawCommand(inputs, command, database);
    };
    if (form === 'command') return [draw()];
    const commands = inputs.some(1, 4, draw);
    if (form === 'script') return [this.#scriptOf(commands)];
    const hasScripts = habits.forms.includes('script') && inputs.random.chance(0.2);
    return hasScripts ? commands.map((words) => this.#scriptOf([words])) : commands;
  }

  #scriptOf(commands: readonly Words[]): Words {
    const { inputs } = this.#ports;
    // The script declares at most one key, regardless of the keys that it uses.
    const keys = inputs.some(0, 1, () => bytesOf(inputs.key()));
    const args = commands.flatMap((words) => [String(words.length), ...words]);
    return [
      inputs.random.chance(commands[0]?.[0] === 'get' ? 0.5 : 0.2) ? 'eval_ro' : 'eval',
      inputs.random.pick(scripts),
      String(keys.length),
      ...keys,
      ...args,
    ];
  }

  /** Resolves to false if the commands were refused or their outcome is unknown. */
  async #send(session: Session, form: Form, commands: Words[], watched: Watched = new Map()): Promise<boolean> {
    const { world, principal, name, isCalm } = this.#ports;
    const { client, database } = session;
    const unit: Unit = { principal, database, commands, isTransaction: form !== 'command' && form !== 'script' };
    const account = world.model.open(nameOfUnit(unit), senderOf(unit), () => show(commands));
    if (account === undefined) {
      if (form === 'watch') void client.send('UNWATCH');
      return true;
    }
    world.counts.operations += 1;
    world.trace.line(name, () => `sends ${form} ${show(commands)} in database ${database}`);
    const endWindow = beginWindow(world);
    const endFlushes = world.model.oracle.beginFlushes(flushesIn(unit));
    const lines = this.#linesOf(form, commands);
    const replies = lines.map((words) => client.send(...words));
    let refusal: Error | undefined;
    for (const queued of replies.slice(0, -1)) {
      void queued.then((each) => {
        if (each instanceof Error && isRefusal(each)) refusal = each;
      });
    }
    // Await only the last promise, so that a connection's replies are checked in order.
    const last = await replies.at(-1);
    // A node without a quorum refuses to queue a command, which aborts the transaction.
    const reply = last instanceof Error && last.message.startsWith('EXECABORT') ? (refusal ?? last) : last;
    const window = endWindow();
    world.trace.line(name, () => `gets ${show(reply)} for ${show(commands[0]?.[0])}`);
    if (isCalm && form === 'transaction' && reply === null)
      throw new Violation('valid writes succeed', `${show(commands)} is aborted, but has watched no key`);
    const lacksScript = [reply].flat().some((each) => each instanceof Error && each.message.startsWith('NOSCRIPT'));
    if (lacksScript && !lines[0]?.[0]?.startsWith('evalsha'))
      throw new Violation('valid writes succeed', `${show(commands)} gets NOSCRIPT, but has sent the script`);
    const status = form === 'abandoned' ? 'refusedWrites' : this.#statusOf(unit, reply, session);
    if (status !== 'unknown') endFlushes();
    if (status === 'answered') {
      const ordered = { ...window, from: Math.max(window.from, session.order.earliest(unit, account)) };
      const position = isUserCommand(unit)
        ? checkUserReply(world.model, unit, reply, ordered, account, session.isUnchecked)
        : checkReply(world.model, unit, reply, ordered, account, watched);
      session.order.answered(unit, position);
      world.model.oracle.acknowledged(acknowledgedByReply(unit, reply), window);
      const isWrite = !(reply instanceof Error) && commands.some(([command = '']) => writeNames.has(command));
      if (isWrite) session.order.acknowledged(unit, account, window.to);
      world.counts[isWrite ? 'acknowledged' : 'reads'] += 1;
      world.counts.redisAcknowledged += 1;
    } else {
      world.counts[status] += 1;
      if (status === 'unknown') session.order.unanswered(unit, account);
      account.end(status === 'unknown', () => show(reply));
    }
    return status === 'answered';
  }

  #linesOf(form: Form, commands: readonly Words[]): readonly Words[] {
    const { random } = this.#ports.inputs;
    if (form === 'command') return commands;
    if (form === 'script') {
      const bySha = ([command = '', text = '', ...rest]: Words): Words => [
        command.replace('eval', 'evalsha'),
        scriptShas[scripts.indexOf(text)] ?? '',
        ...rest,
      ];
      return random.chance(0.3) ? commands.map(bySha) : commands;
    }
    // A GET without a key aborts the transaction.
    const end = form !== 'abandoned' ? [['EXEC']] : random.pick([[['DISCARD']], [['GET'], ['EXEC']]]);
    return [['MULTI'], ...commands, ...end];
  }

  #statusOf(unit: Unit, reply: Resp, { client, isUnchecked }: Session): 'answered' | 'refusedWrites' | 'unknown' {
    const { commands, isTransaction, principal } = unit;
    // If a whole transaction fails, EXEC may repeat the error for each command, so inspect the first.
    const error = isTransaction && Array.isArray(reply) ? reply[0] : reply;
    const isBlockingPop = !isTransaction && /^b[lrz]/.test(commands[0]?.[0] ?? '');
    // A clean close without a reply means that nothing was popped, since a node sends popped elements before closing.
    if (reply === undefined && isBlockingPop && !client.isBroken) return 'refusedWrites';
    if (reply === undefined || (error instanceof Error && isUnknownOutcome(error))) return 'unknown';
    // A large DEL, which runs in batches, has failed after deleting some keys.
    if (error instanceof Error && error.message.startsWith('ERR only ')) return 'unknown';
    // A watched key has changed, or a blocking pop has timed out.
    if (reply === null && (isTransaction || isBlockingPop)) return 'refusedWrites';
    if (!(error instanceof Error)) return 'answered';
    const isWhole = reply === error || (isUnchecked && [reply].flat().every((item) => item instanceof Error));
    const isForbidden = principal.role !== 'root' && isWhole && /^(NOPERM|EXECABORT)/.test(error.message);
    const ofUser = userWriteOf(unit);
    const isInvalid = ofUser !== undefined && !isValid(ofUser);
    return isRefusal(error) || isForbidden || isInvalid ? 'refusedWrites' : 'answered';
  }
}
