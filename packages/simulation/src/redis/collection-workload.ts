import {
  type Answers,
  decodeValue,
  encodeValue,
  machineVersionMax,
  storeCommand,
  type TxnOperation,
} from '@holdfast/protocol';
import type { Machine } from '../cluster/machine.ts';
import { Violation } from '../invariants/violation.ts';
import { Client } from '../workload/client.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import { CollectionCommands, collectionKeys, collectionPrefix } from './collection-commands.ts';
import { type CollectionTransaction, findWrongReply } from './collection-history.ts';
import { type Command, kinds, pairsOf } from './collection-model.ts';
import { idsIn, Recorder } from './recorder.ts';
import type { RedisTarget } from './redis-workload.ts';
import type { Resp, RespClient } from './resp-client.ts';
import { simulatedTarget } from './simulated-target.ts';

const clients = 3;
const orderKey = `${collectionPrefix}order`;
const appendOrder = [{ type: 'append', key: orderKey }] as const;
const readOrder = [{ type: 'read', key: orderKey }] as const;

/**
 * Redis and native clients share two collections of one type. Every write also appends its ID to a string, and every read
 * also reads that string. This reveals the serial order, even of writes with unknown outcomes, for replay on a model.
 */
export class CollectionWorkload {
  readonly recorder: Recorder;
  readonly #world: World;
  readonly #machines: readonly Machine[];
  readonly #target: RedisTarget;
  readonly #random: Random;
  readonly #commands: CollectionCommands;
  readonly #writes = new Map<number, CollectionTransaction>();
  /** Indexed by the number of writes before them. */
  readonly #reads: CollectionTransaction[][] = [];
  /** The longest order that was read. */
  #order: readonly number[] = [];
  #connections = 0;
  #wasPaged: boolean | undefined;
  #isOver = false;

  constructor(world: World, machines: readonly Machine[], random: Random) {
    this.#world = world;
    this.#machines = machines;
    this.#random = random;
    this.#target = simulatedTarget(world, machines, random);
    const available = world.profile.firstVersion === machineVersionMax ? kinds : (['hash', 'set'] as const);
    this.#commands = new CollectionCommands(random, random.pick(available));
    this.recorder = new Recorder(() => world.scheduler.nowMs);
  }

  /** Resolves after `stop`. */
  async run(): Promise<void> {
    await Promise.all(
      Array.from({ length: clients }, (_, i) => this.#runClient(new Client(this.#world, this.#machines, 100 + i))),
    );
  }

  stop(): void {
    this.#isOver = true;
  }

  /** @throws {Violation} if any reply of the run differs from the model's */
  async readAll(): Promise<void> {
    const commands = collectionKeys.map((key) => this.#commands.readAll(key));
    while (!(await this.#read(this.#target.connect(), this.#newName(), commands))) await this.#target.sleep(100);
    const ordered = this.#order.flatMap((id, i) => [this.#writes.get(id) ?? [], this.#reads[i + 1] ?? []].flat());
    const problem = findWrongReply([...(this.#reads[0] ?? []), ...ordered]);
    if (problem !== undefined) throw new Violation('collections match the model', problem);
    this.#world.counts[`${this.#commands.kind}Writes`] += this.#order.length;
  }

  #newName(): string {
    return `c${this.#connections++}`;
  }

  async #runClient(native: Client): Promise<void> {
    const [random, commands] = [this.#random, this.#commands];
    let [client, name] = [this.#target.connect(), this.#newName()];
    for (await this.#target.pause(); !this.#isOver; await this.#target.pause()) {
      if (client.isClosed) [client, name] = [this.#target.connect(), this.#newName()];
      const dice = random.next();
      if (dice < 0.2) await this.#useNatively(native);
      else if (dice < 0.35) await this.#read(client, name, [commands.read(), commands.read()]);
      else {
        const writes = Array.from({ length: random.pick([1, 1, 2, 4]) }, () => commands.write());
        await this.#write(client, name, [...writes, commands.read()]);
      }
      this.#countConversion();
    }
  }

  #write(client: RespClient, name: string, commands: readonly Command[]): Promise<boolean> {
    return this.recorder.record(name, 'MULTI', appendOrder, async (id) => {
      const transaction: CollectionTransaction = { commands };
      this.#writes.set(Number(id), transaction);
      const replies = await multi(client, [['APPEND', orderKey, id], ...commands]);
      if (!Array.isArray(replies)) return replies;
      if (!(replies[0] instanceof Error)) transaction.replies = replies.slice(1);
      return [replies[0]];
    });
  }

  #read(client: RespClient, name: string, commands: readonly Command[]): Promise<boolean> {
    return this.recorder.record(name, 'MULTI', readOrder, async () => {
      const replies = await multi(client, [['GET', orderKey], ...commands]);
      if (!Array.isArray(replies)) return replies;
      if (!(replies[0] instanceof Error)) this.#noteRead(replies[0] ?? '', { commands, replies: replies.slice(1) });
      return [replies[0]];
    });
  }

  #noteRead(order: string, transaction: CollectionTransaction): void {
    const ids = idsIn(order);
    if (ids.length > this.#order.length) this.#order = ids;
    this.#reads[ids.length] = [...(this.#reads[ids.length] ?? []), transaction];
  }

  /** Reads all keys with one listing, then writes if nothing has changed. */
  async #useNatively(client: Client): Promise<void> {
    // Lets the burst of Redis writes pass, most of the time.
    await this.#target.sleep(this.#random.between(0, 60));
    const answer = await client.ask({
      type: 'list',
      filter: { prefix: collectionPrefix },
      limit: 10,
      cursor: null,
      withData: true,
    });
    const items = (answer as Answers['list'] | undefined)?.items ?? [];
    const revision = items.find(({ id }) => id === orderKey)?.metadata.revision;
    if (revision === undefined) return;
    const values = new Map(items.map(({ id, data }) => [id, data && decodeValue(data)]));
    const order = String(values.get(orderKey));
    this.#noteRead(order, {
      commands: collectionKeys.map((key) => this.#commands.readAll(key)),
      replies: collectionKeys.map((key) => asReply(values.get(key) ?? [])),
    });
    if (this.#random.chance(0.5)) return;
    await this.recorder.record(this.#newName(), 'native', appendOrder, async (id) => {
      const [operation, ...commands] = this.#nativeWrite();
      this.#writes.set(Number(id), { commands });
      const thenDo = [storeCommand(orderKey, encodeValue(order + id), { ifRevision: revision }), operation];
      const submitted = await client.submit({ type: 'txn', guards: [], thenDo, elseDo: [] });
      if (submitted === 'info') return undefined;
      if (submitted === 'fail' || !submitted.ok) return null;
      this.#world.counts.nativeCollectionWrites += 1;
      return order.length + id.length;
    });
  }

  /** A native operation, followed by the Redis commands that have the same effect. */
  #nativeWrite(): [TxnOperation, ...Command[]] {
    const { kind } = this.#commands;
    const add = this.#commands.add(this.#commands.key());
    const [, id, ...args] = add;
    if (kind === 'list' || kind === 'zset') return [{ type: 'delete', ids: [id] }, ['DEL', id]];
    if (kind === 'set') return [storeCommand(id, encodeValue([...new Set(args)]), {}), ['DEL', id], add];
    const fields = Object.fromEntries(pairsOf(args));
    if (this.#random.chance(0.4)) return [storeCommand(id, encodeValue(fields), {}), ['DEL', id], add];
    const set = Object.entries(fields).map(([field, value]) => ({ field, value: encodeValue(value) }));
    return [{ type: 'patch', id, set, unset: [], ifRevision: null }, add];
  }

  #countConversion(): void {
    const replica = this.#machines.find(({ node }) => node?.replica.raft.isLeader)?.node?.replica;
    if (replica === undefined || replica.notReady !== undefined) return;
    const record = replica.machine.get(collectionKeys[0]);
    const isPaged = record && record.collectionBytes > 0;
    if (isPaged !== undefined && this.#wasPaged === !isPaged)
      this.#world.counts[isPaged ? 'inlineToPaged' : 'pagedToInline'] += 1;
    this.#wasPaged = isPaged;
  }
}

function multi(client: RespClient, commands: readonly Command[]): Promise<Resp> {
  for (const command of [['MULTI'], ...commands]) void client.send(...command);
  return client.send('EXEC');
}

function asReply(value: object): Resp {
  return (Array.isArray(value) ? value : Object.entries(value)).flat().map(String);
}
