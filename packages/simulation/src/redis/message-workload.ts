import type { Machine } from '../cluster/machine.ts';
import { Violation } from '../invariants/violation.ts';
import { ProxyMachine } from '../proxies/proxy-machine.ts';
import { chooseMachine } from '../workload/native-client.ts';
import type { Scenario } from '../workload/scenario.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import type { RespClient } from './resp-client.ts';
import { connectRedis, type RedisServer } from './simulated-socket.ts';
import { type RedisTarget, simulatedTarget } from './simulated-target.ts';
import { logIn, tenantPrefixes } from './tenants.ts';

const SUBSCRIBERS = 4;
const PUBLISHERS = 2;
/** The deadline for messages and for reports of their loss, counted after the faults have ended. */
const DELIVERY_MS = 30_000;
const RETRY_MS = 200;
const RESUMPTION_MS = 1_000;

interface Connection {
  readonly client: RespClient;
  readonly server: RedisServer;
  readonly channel: string;
  /** Undefined on a node. */
  readonly counters: ProxyMachine['counters'];
}

/** One subscription of a connection, by name or by pattern. */
interface Inbox extends Connection {
  isConfirmed: boolean;
  /** The numbers of the messages received. */
  readonly numbers: number[];
  /** The messages that must arrive, each with a function that tells whether a loss was reported since it was sent. */
  readonly owed: Map<number, () => boolean>;
}

/**
 * Publishes under the seed's faults. No subscriber may get a message twice, or those of one connection out of order.
 * Within a node, every message must arrive. Between proxies, it must arrive, or one of them must count a loss.
 */
export class MessageWorkload implements Scenario {
  readonly #world: World;
  readonly #machines: readonly Machine[];
  readonly #random: Random;
  readonly #target: RedisTarget;
  readonly #channels: readonly string[];
  readonly #inboxes: Inbox[] = [];
  /** The publisher of each message, by its number. */
  readonly #senders: Connection[] = [];
  #isOver = false;

  constructor(world: World, machines: readonly Machine[], random: Random) {
    this.#world = world;
    this.#machines = machines;
    this.#random = random;
    this.#target = simulatedTarget(world, machines, random);
    this.#channels = tenantPrefixes.notifications.map((prefix) => `${prefix}${Math.floor(world.scheduler.nowMs)}`);
  }

  async run(): Promise<void> {
    await Promise.all([
      ...Array.from({ length: SUBSCRIBERS }, () => this.#runSubscriber()),
      ...Array.from({ length: PUBLISHERS }, () => this.#runPublisher()),
    ]);
  }

  stop(): void {
    this.#isOver = true;
  }

  async readAll(): Promise<void> {
    // This comes first, because a publisher's next message would reveal the loss of its last.
    await this.#eventually('lost messages are counted', async () => this.#uncountedLoss());
    const first = this.#senders.length;
    for (const channel of this.#channels)
      await this.#eventually('subscriptions recover', () => this.#probe(channel, first));
    for (const { client } of this.#inboxes) client.end();
  }

  async #eventually(invariant: string, findProblem: () => Promise<string | undefined>): Promise<void> {
    const { nowMs, sleep } = this.#target;
    for (const untilMs = nowMs() + DELIVERY_MS; ; await sleep(RETRY_MS)) {
      const problem = await findProblem();
      if (problem === undefined) return;
      if (nowMs() > untilMs) throw new Violation(invariant, problem);
    }
  }

  #uncountedLoss(): string | undefined {
    for (const { server, owed, numbers } of this.#inboxes.filter(({ client }) => client.isOpen)) {
      for (const [number, isCounted] of owed) {
        if (!numbers.includes(number) && !isCounted())
          return `a subscriber at ${server.who} lacks ${number} from ${this.#senders[number]?.server.who}`;
      }
    }
    return undefined;
  }

  /** Publishes once more. Every open subscription must be counted, and must get a message from `first` on. */
  async #probe(channel: string, first: number): Promise<string | undefined> {
    const sender = await this.#connect(channel);
    const receivers = (sender && (await this.#publish(sender))) ?? 0;
    sender?.client.end();
    const inboxes = this.#inboxesOf(channel);
    const deaf = inboxes.find(({ numbers }) => numbers.every((number) => number < first));
    if (deaf !== undefined) return `a subscriber at ${deaf.server.who} gets no more messages`;
    return receivers < inboxes.length ? `PUBLISH counts ${receivers} of ${inboxes.length} subscribers` : undefined;
  }

  #inboxesOf(channel: string): Inbox[] {
    return this.#inboxes.filter((inbox) => inbox.client.isOpen && inbox.channel === channel);
  }

  async #connect(channel = this.#random.pick(this.#channels)): Promise<Connection | undefined> {
    const server = this.#world.proxies.route(chooseMachine(this.#machines, this.#random));
    const client = connectRedis(server);
    const counters = server instanceof ProxyMachine ? server.counters : undefined;
    if ((await logIn(this.#world, client, channel, this.#random)) && Array.isArray(await client.send('HELLO', '3')))
      return { client, server, channel, counters };
    client.end();
    return undefined;
  }

  async #runSubscriber(): Promise<void> {
    const leaveChance = this.#random.pick([0, 0, 0.3]);
    for (let connection: Connection | undefined; !this.#isOver; await this.#target.pause()) {
      if (this.#random.chance(leaveChance)) connection?.client.end();
      if (connection?.client.isOpen) continue;
      connection = await this.#connect();
      if (connection !== undefined) this.#subscribe(connection);
    }
  }

  #subscribe(connection: Connection): void {
    const { client, channel } = connection;
    const inboxes = new Map<string, Inbox>();
    for (const command of this.#random.pick([['subscribe'], ['psubscribe'], ['subscribe', 'psubscribe']])) {
      inboxes.set(command, { ...connection, isConfirmed: false, numbers: [], owed: new Map() });
      client.subscribe(command, channel);
    }
    this.#inboxes.push(...inboxes.values());
    client.onPush = (push) => {
      const kind = String(push[0]);
      const inbox = inboxes.get(kind.replace('message', 'subscribe')) as Inbox;
      if (inboxes.has(kind)) inbox.isConfirmed = true;
      else this.#receive(inbox, Number(push.at(-1)));
    };
  }

  #receive({ server, channel, numbers, owed }: Inbox, number: number): void {
    const fail = (invariant: string): void =>
      this.#world.fail(new Violation(invariant, `${server.who} delivers ${number} on ${channel} after ${numbers}`));
    const sender = this.#senders[number];
    if (sender?.channel !== channel) fail('scopes hold');
    if (numbers.includes(number)) fail('messages are delivered at most once');
    const last = numbers.findLast((other) => this.#senders[other] === sender) ?? number;
    if (last > number) fail('messages keep their order');
    // A loss between two messages of a publisher must be counted at once, so no later gap can excuse it.
    for (let skipped = last + 1; skipped < number; skipped += 1)
      if (this.#senders[skipped] === sender && owed.get(skipped)?.() === false) fail('lost messages are counted');
    numbers.push(number);
    this.#world.counts.notifications += 1;
  }

  async #runPublisher(): Promise<void> {
    const random = this.#random;
    while (!this.#isOver) {
      await this.#target.pause();
      const sender = await this.#connect();
      while (sender?.client.isOpen && !this.#isOver) {
        await Promise.all(Array.from({ length: random.pick([1, 1, 3]) }, () => this.#publish(sender)));
        if (random.chance(0.1)) sender.client.end();
        else await Promise.race([this.#target.pause(), this.#resumption()]);
      }
    }
  }

  /** Resolves when a proxy next changes its stream of messages, if that is soon. Messages are most at risk then. */
  #resumption(): Promise<void> {
    const { triggers, scheduler } = this.#world;
    return new Promise((resolve) => {
      triggers.wait('resume', RESUMPTION_MS, (name) => name && scheduler.after(this.#random.between(0, 10), resolve));
    });
  }

  /** Resolves to the number of receivers, or to undefined after a failure. */
  async #publish(sender: Connection): Promise<number | undefined> {
    const number = this.#senders.push(sender) - 1;
    const losses = ({ counters }: Inbox): number =>
      (counters?.messageGaps ?? 0) + (sender.counters?.unconfirmedMessages ?? 0);
    const owed = this.#inboxesOf(sender.channel).filter((inbox) => isOwed(inbox, sender));
    const before = owed.map(losses);
    this.#world.trace.line('publisher', () => `sends ${number} on ${sender.channel} at ${sender.server.who}`);
    const receivers = await sender.client.send('PUBLISH', sender.channel, String(number));
    if (typeof receivers !== 'number') return undefined;
    for (const [at, inbox] of owed.entries()) inbox.owed.set(number, () => losses(inbox) !== before[at]);
    this.#world.counts.owedMessages += owed.length;
    return receivers;
  }
}

function isOwed({ isConfirmed, server, counters, numbers }: Inbox, sender: Connection): boolean {
  if (!isConfirmed) return false;
  if (counters === undefined || sender.counters === undefined) return server === sender.server;
  // A proxy that cannot subscribe at any node counts one gap, which lasts until it can.
  return counters.messageGaps === 0 || numbers.length > 0;
}
