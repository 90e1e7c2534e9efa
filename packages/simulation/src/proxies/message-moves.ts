/** Checks Pub/Sub delivery between two proxies as they change nodes: first in drains and restarts, then in failures. */

import type { Machine } from '../cluster/machine.ts';
import { installed, type Target } from '../faults/fault.ts';
import { congestion, distance, slowDown } from '../faults/slow-faults.ts';
import { RESET_MS } from '../faults/timeout-faults.ts';
import { Violation } from '../invariants/violation.ts';
import type { RespClient } from '../redis/resp-client.ts';
import { connectRedis } from '../redis/simulated-socket.ts';
import type { World } from '../world/world.ts';
import { ProxyMachine } from './proxy-machine.ts';

const MOVES = 3;
const FAILURES = 2;
const LOST_REPLIES = 4;
const DELIVERY_MS = 5_000;
const POLL_MS = 20;
/**
 * How long `subscribeLate` waits before subscribing, because a new subscriber may receive messages that reached a node
 * up to a round trip earlier.
 */
const EARLIER_MS = 1_500;
/**
 * A proxy delays a PUBLISH until a pending SUBSCRIBE is in effect, but for a second at most. If a PUBLISH takes longer
 * than `SUBSCRIBING_MS`, the new subscriber is therefore allowed to miss the message.
 */
const SUBSCRIBING_MS = 900;
const LOSSLESS = 'planned moves lose no message';

/** The ways to publish a message, keyed by the channel that each uses. */
const forms: Readonly<Record<string, (message: string) => string[][]>> = {
  plain: (message) => [['PUBLISH', 'plain', message]],
  shard: (message) => [['SPUBLISH', 'shard', message]],
  multi: (message) => [['MULTI'], ['PUBLISH', 'multi', message], ['EXEC']],
  script: (message) => [['EVAL', 'return redis.call("publish", "script", ARGV[1])', '0', message]],
};

export async function moveMessages(target: Target): Promise<void> {
  const { world, cluster } = target;
  const { nemesis } = world.random;
  const machines = installed(target);
  const addresses = machines.map(({ hostAddress }) => hostAddress);
  const proxies = ['left', 'right'].map((name) => new ProxyMachine(world, name, addresses));
  for (const proxy of proxies) proxy.start();
  await until(world, () => proxies.every(({ redisListener }) => redisListener !== undefined));
  const traffic = new MessageTraffic(world, proxies);
  await traffic.subscribe();
  const isConnected = (): boolean =>
    cluster.running.every(({ node }, _, all) =>
      all.every((peer) => peer.node === node || node.isPeerConnected(peer.node.member.nodeId)),
    );

  const rounds = async (count: number, lagMsMax: number, act: typeof move): Promise<void> => {
    for (let round = 0; round < count; round += 1) {
      const lag = nemesis.pick([distance, congestion])(world, nemesis.between(1, lagMsMax));
      const endLag = slowDown(world, nemesis.pick(machines), lag);
      await world.scheduler.sleep(nemesis.pick([0, 200, 600]));
      await act(target, nemesis.pick(machines));
      endLag();
      await until(world, () => cluster.leader !== undefined && machines.every(({ serving }) => serving !== undefined));
    }
  };
  // Nodes keep a backlog of messages for proxies that change nodes. If its limit is lowered, allow losses.
  const hasShortBacklog = 'redis.messageBacklogBytes' in world.profile.thresholds;
  // A node can still be cut off from a peer after a partition has ended. What it loses must be counted.
  traffic.mayLose = hasShortBacklog || !isConnected();
  await traffic.during(rounds(MOVES, 100, move).then(() => until(world, isConnected)));
  traffic.mayLose = true;
  await traffic.during(loseReplies(target, nemesis.pick(proxies)));
  // Each failure is checked alone, because a gap that the next one causes would excuse its losses.
  for (let left = FAILURES; left > 0; left -= 1)
    await traffic.during(rounds(1, 400, nemesis.pick([fail, cutOff])).then(() => until(world, isConnected)));
  await subscribeLate(target);
  // After the failures, planned moves must be lossless again.
  traffic.mayLose = hasShortBacklog;
  await traffic.during(rounds(1, 100, move));
  for (const proxy of proxies) await proxy.stop();
}

/**
 * Checks that a subscriber gets no message from before its subscription. It subscribes through a new proxy whose node
 * has just restarted, and so has an empty backlog. The proxy then moves to a node that still has the old messages.
 */
async function subscribeLate(target: Target): Promise<void> {
  const { world, cluster } = target;
  const machine = world.random.nemesis.pick(installed(target));
  await machine.stop();
  machine.start();
  await world.scheduler.sleep(EARLIER_MS);
  await until(world, () => cluster.hasConverged);
  const proxy = new ProxyMachine(world, 'late', [machine.hostAddress]);
  proxy.start();
  await until(world, () => proxy.redisListener !== undefined);
  const client = connectRedis(proxy);
  client.onPush = (push) => {
    if (push[0] === 'pmessage')
      world.fail(new Violation('no message from before a subscription', `a new subscriber gets ${push.at(-1)}`));
  };
  await client.send('HELLO', '3');
  void client.send('PSUBSCRIBE', '*');
  await world.scheduler.sleep(world.random.nemesis.between(100, 1_000));
  await move(target, machine);
  await world.scheduler.sleep(1_500);
  await until(world, () => cluster.hasConverged);
  await proxy.stop();
}

async function move({ world, operator }: Target, machine: Machine): Promise<void> {
  const { nemesis } = world.random;
  const kind = nemesis.pick(['drain', 'restart', 'drained restart']);
  if (kind !== 'restart') {
    await operator.request(machine, { type: 'drain', nodeId: machine.member?.nodeId ?? 0, forMs: 600 });
    await world.scheduler.sleep(nemesis.between(0, 600));
  }
  if (kind === 'drain') return;
  await machine.stop();
  await world.scheduler.sleep(nemesis.between(0, 400));
  machine.start();
}

async function fail({ world }: Target, machine: Machine): Promise<void> {
  const { nemesis } = world.random;
  const frozen = nemesis.chance(0.5) ? machine.incarnation : undefined;
  if (frozen === undefined) machine.kill();
  else frozen.pause();
  await world.scheduler.sleep(nemesis.between(200, 2_000));
  if (frozen === undefined) machine.start();
  else frozen.resume();
}

/** Loses the responses to a proxy several times, each time just after it has begun to resume from the last. */
async function loseReplies(target: Target, proxy: ProxyMachine): Promise<void> {
  const { network, scheduler, random, triggers } = target.world;
  for (let left = LOST_REPLIES; left > 0; left -= 1) {
    for (const [state, forMs] of [
      ['stalled', random.nemesis.between(20, 200)],
      ['broken', RESET_MS],
    ] as const) {
      for (const { name } of installed(target)) network.setLink(name, proxy.name, state);
      await scheduler.sleep(forMs);
    }
    network.heal();
    await new Promise((resolve) => triggers.wait('resume', DELIVERY_MS, resolve));
    await scheduler.sleep(random.nemesis.between(0, 2));
  }
}

/** Cuts a node off from one or all of its peers, while proxies still reach it. It may die before the cut ends. */
async function cutOff(target: Target, machine: Machine): Promise<void> {
  const { network, scheduler, random } = target.world;
  const peers = installed(target).filter((other) => other !== machine);
  const state = random.nemesis.pick(['broken', 'stalled'] as const);
  for (const { name } of random.nemesis.pick([peers, [random.nemesis.pick(peers)]])) {
    network.setLink(machine.name, name, state);
    network.setLink(name, machine.name, state);
  }
  await scheduler.sleep(random.nemesis.between(200, 3_500));
  if (random.nemesis.chance(0.3)) machine.kill();
  network.heal();
  machine.start();
}

async function until({ scheduler }: World, holds: () => boolean, withinMs = Number.POSITIVE_INFINITY): Promise<void> {
  for (const endMs = scheduler.nowMs + withinMs; !holds() && scheduler.nowMs < endMs;) await scheduler.sleep(POLL_MS);
}

interface Publisher {
  readonly proxy: ProxyMachine;
  sent: number;
  /**
   * The successfully published messages. `losses` holds each subscriber's `countedLosses` when the message was sent. A
   * subscriber may miss the message only if that count has changed since.
   */
  readonly accepted: { readonly number: number; readonly losses: readonly number[] }[];
}

/** Each proxy has a publisher, a subscriber of channels and a subscriber of a pattern. */
class MessageTraffic {
  mayLose = false;
  readonly #world: World;
  readonly #publishers: readonly Publisher[];
  /** The message numbers that each subscriber has received from each publisher. */
  readonly #inboxes: { readonly at: ProxyMachine; readonly from: Publisher; readonly numbers: number[] }[] = [];
  #isRunning = false;

  constructor(world: World, proxies: readonly ProxyMachine[]) {
    this.#world = world;
    this.#publishers = proxies.map((proxy) => ({ proxy, sent: 0, accepted: [] }));
  }

  async subscribe(): Promise<void> {
    for (const { proxy } of this.#publishers) {
      await this.#subscribe(proxy, ['SUBSCRIBE', ...Object.keys(forms)]);
      await this.#subscribe(proxy, ['PSUBSCRIBE', '*']);
    }
  }

  /** Publishes until `work` ends, and then checks what has arrived. */
  async during(work: Promise<void>): Promise<void> {
    for (const { accepted } of this.#publishers) accepted.length = 0;
    this.#isRunning = true;
    const running = this.#publishers.map((publisher) => this.#publish(publisher));
    running.push(this.#subscribeBriefly());
    await work;
    this.#isRunning = false;
    await Promise.all(running);
    const problems = (): string[] =>
      this.#inboxes.flatMap(({ at, from, numbers }, index) => {
        const owed = from.accepted.filter(
          ({ losses }) => !this.mayLose || losses[index] === countedLosses(at, from.proxy),
        );
        const missing = owed.flatMap(({ number }) => (numbers.includes(number) ? [] : number));
        return missing.length === 0 ? [] : `a subscriber at ${at.name} lacks ${missing} from ${from.proxy.name}`;
      });
    await until(this.#world, () => problems().length === 0, DELIVERY_MS);
    const [problem] = problems();
    if (problem !== undefined) throw new Violation(this.mayLose ? 'lost messages are counted' : LOSSLESS, problem);
  }

  async #subscribe(at: ProxyMachine, command: readonly string[]): Promise<void> {
    const world = this.#world;
    const inboxes = this.#publishers.map((from) => ({ at, from, numbers: [] as number[] }));
    this.#inboxes.push(...inboxes);
    const client = connectRedis(at);
    let isConfirmed = false;
    client.onPush = (push) => {
      isConfirmed ||= push[0] === 'ssubscribe';
      const [name, text] = String(push.at(-1)).split(' ');
      const numbers = inboxes.find(({ from }) => from.proxy.name === name)?.numbers;
      if (numbers === undefined) return;
      const [number, last = 0] = [Number(text), numbers.at(-1)];
      const invariant = numbers.includes(number) ? 'messages are delivered at most once' : 'messages keep their order';
      if (number <= last)
        world.fail(new Violation(invariant, `${at.name} delivers ${number} from ${name} after ${last}`));
      numbers.push(number);
      world.counts.notifications += 1;
    };
    await client.send('HELLO', '3');
    void client.send(...command);
    void client.send('SSUBSCRIBE', 'shard');
    await until(world, () => isConfirmed);
  }

  /** Repeatedly subscribes and then publishes, without awaiting the reply to SUBSCRIBE, as Celery does. */
  async #subscribeBriefly(): Promise<void> {
    const { scheduler, random } = this.#world;
    for (; this.#isRunning; await scheduler.sleep(random.proxies.between(0, 400))) {
      const { proxy } = random.proxies.pick(this.#publishers);
      const [subscriber, publisher] = [connectRedis(proxy), connectRedis(proxy)];
      const [subscribe, publish] = random.proxies.pick([
        ['SUBSCRIBE', 'PUBLISH'],
        ['PSUBSCRIBE', 'PUBLISH'],
        ['SSUBSCRIBE', 'SPUBLISH'],
      ] as const);
      const [channel, text] = [random.proxies.pick(['plain', 'shard', 'brief']), `brief ${scheduler.nowMs}`];
      let hasArrived = false;
      subscriber.onPush = (push) => {
        hasArrived ||= push.at(-1) === text;
      };
      await subscriber.send('HELLO', '3');
      void subscriber.send(subscribe, channel);
      await scheduler.sleep(0.2);
      const sentAtMs = scheduler.nowMs;
      const isOwed =
        typeof (await publisher.send(publish, channel, text)) === 'number' &&
        scheduler.nowMs < sentAtMs + SUBSCRIBING_MS &&
        !this.mayLose;
      await until(this.#world, () => hasArrived || !isOwed, DELIVERY_MS);
      if (isOwed && !hasArrived)
        this.#world.fail(new Violation(LOSSLESS, `a ${subscribe} at ${proxy.name} misses ${text}`));
      for (const { end } of [subscriber, publisher]) end();
    }
  }

  async #publish(publisher: Publisher): Promise<void> {
    const { scheduler, random } = this.#world;
    for (let client = connectRedis(publisher.proxy); this.#isRunning;) {
      if (client.isClosed) client = connectRedis(publisher.proxy);
      await Promise.all(Array.from({ length: random.proxies.pick([1, 1, 4]) }, () => this.#send(publisher, client)));
      await scheduler.sleep(random.proxies.between(0, 200));
    }
  }

  async #send(publisher: Publisher, client: RespClient): Promise<void> {
    const { proxies } = this.#world.random;
    const number = ++publisher.sent;
    const losses = this.#inboxes.map(({ at, from }) => countedLosses(at, from.proxy));
    // Favor plain publishes. Transactions and scripts wait for a leader, so few are in flight while a node stops.
    const form = proxies.pick(Object.values(forms).slice(0, proxies.chance(0.8) ? 2 : undefined));
    const replies = await Promise.all(form(`${publisher.proxy.name} ${number}`).map((words) => client.send(...words)));
    if (replies.flat().every((reply) => reply !== undefined && !(reply instanceof Error)))
      publisher.accepted.push({ number, losses });
  }
}

function countedLosses(receiver: ProxyMachine, sender: ProxyMachine): number {
  return (receiver.counters?.messageGaps ?? 0) + (sender.counters?.unconfirmedMessages ?? 0);
}
