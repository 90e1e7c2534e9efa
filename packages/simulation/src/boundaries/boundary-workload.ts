import { isDeepStrictEqual } from 'node:util';
import {
  type Answers,
  type ClientCommand,
  checkCommand,
  decodeValue,
  isRetryable,
  machineVersionMax,
} from '@holdfast/protocol';
import type { Machine } from '../cluster/machine.ts';
import { BoundaryInputs } from '../inputs/boundary-inputs.ts';
import { Violation } from '../invariants/violation.ts';
import { Connection } from '../redis/connection.ts';
import type { RedisTarget } from '../redis/redis-workload.ts';
import { simulatedTarget } from '../redis/simulated-target.ts';
import { Client } from '../workload/client.ts';
import type { Scenario } from '../workload/scenario.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import { logInOverLimit } from './evictions.ts';
import { excerptOf, itemsOf, itemsOfData, itemsOfReply, type Key, readCommandOf, textOf } from './key-model.ts';
import { KeyWrites } from './key-writes.ts';

const OWNERS = 3;
const LOGIN_BYTES_MAX = 1_048_576;
const STEPS_PER_TWINS = 12;
const STEPS_PER_BURST = 3;

type Status = 'ok' | 'fail' | 'info';

interface Owner {
  readonly native: Client;
  readonly redis: Connection;
}

/**
 * Native and Redis commands with boundary inputs. Each key has one owner, which sends one command at a time, so a model
 * predicts every read exactly. After an unknown outcome the owner moves on to new keys.
 */
export class BoundaryWorkload implements Scenario {
  readonly #world: World;
  readonly #machines: readonly Machine[];
  readonly #target: RedisTarget;
  readonly #random: Random;
  readonly #writes: KeyWrites;
  readonly #keys = new Set<Key>();
  /** Older state machine versions refuse some inputs. */
  #mayBeOutdated: boolean;
  #users = 0;
  #isOver = false;

  constructor(world: World, machines: readonly Machine[], random: Random) {
    this.#world = world;
    this.#machines = machines;
    this.#random = random;
    this.#target = simulatedTarget(world, machines, random);
    this.#writes = new KeyWrites(random, world.profile.inputBytesMax);
    this.#mayBeOutdated = world.profile.firstVersion < machineVersionMax;
  }

  async run(): Promise<void> {
    const own = async (owner: Owner): Promise<void> => {
      while (!this.#isOver) {
        if (this.#random.chance(0.2)) await this.#logIn(owner);
        const keys = this.#newTwins();
        for (let step = 0; step < STEPS_PER_TWINS; step += 1) {
          if (step % STEPS_PER_BURST === 0) await this.#target.pause();
          if (this.#isOver || (await this.#step(owner, keys)) === 'info') break;
        }
      }
    };
    await Promise.all(Array.from({ length: OWNERS }, (_, i) => own(this.#newOwner(i))));
  }

  stop(): void {
    this.#isOver = true;
  }

  /** Also writes to some keys again, because an upgrade may have ended only just now. */
  async readAll(): Promise<void> {
    const owner = this.#newOwner(OWNERS);
    if (this.#mayBeOutdated) {
      this.#mayBeOutdated = false;
      for (let left = STEPS_PER_TWINS; left > 0 && this.#keys.size > 0; left -= 1)
        await this.#step(owner, [this.#random.pick([...this.#keys])]);
    }
    for (const key of this.#keys) compare(key, itemsOfReply(key, await owner.redis.read(...readCommandOf(key))));
  }

  #newOwner(number: number): Owner {
    const world = this.#world;
    return { native: new Client(world, this.#machines, 100 + number), redis: new Connection(world, this.#target) };
  }

  #logIn({ native }: Owner): Promise<void> {
    const bytesMax = Math.min(this.#world.profile.inputBytesMax, LOGIN_BYTES_MAX);
    return logInOverLimit(native, new BoundaryInputs(this.#random), `evicted-${this.#users++}`, bytesMax);
  }

  #newTwins(): Key[] {
    const keys = this.#writes.twins();
    for (const key of keys) this.#keys.add(key);
    return keys;
  }

  async #step(owner: Owner, keys: readonly Key[]): Promise<Status> {
    const key = this.#random.pick(keys);
    const write = this.#writes.next(key);
    this.#world.trace.line(`client ${owner.native.number}`, () => {
      const command = 'native' in write ? write.native.type : write.redis[0];
      return `${command} ${excerptOf([key.name])} to hold ${excerptOf(itemsOf(write.after))}`;
    });
    const status = await ('native' in write
      ? this.#writeNatively(owner.native, key, write.native)
      : this.#writeRedis(owner.redis, write.redis));
    if (status === 'info') this.#keys.delete(key);
    else if (status === 'ok') {
      key.value = write.after;
      this.#world.counts.boundaryWrites += 1;
    }
    if (status !== 'info' && this.#random.chance(0.5)) await this.#read(owner, this.#random.pick(keys));
    return status;
  }

  async #writeNatively(client: Client, key: Key, command: ClientCommand): Promise<Status> {
    checkCommand(command);
    const submitted = await client.submit(command);
    if (typeof submitted !== 'string' && submitted.ok) {
      if (command.type === 'take') compare(key, itemsOfData(decodeValue((submitted.answer as Answers['take']).data)));
      return 'ok';
    }
    if (submitted === 'info') return submitted;
    const failure = submitted === 'fail' ? client.lastFailure : submitted.failure;
    const isOverBudget = failure?.code === 'TOO_LARGE' && command.type === 'txn';
    const isUnavailable = failure !== undefined && (isRetryable(failure) || failure.code === 'NO_SPACE');
    if (submitted === 'fail' && (isUnavailable || isOverBudget || this.#refusesInput())) return submitted;
    throw new Violation('valid writes succeed', `${command.type} ${excerptOf([key.name])}: ${JSON.stringify(failure)}`);
  }

  async #writeRedis(redis: Connection, command: readonly string[]): Promise<Status> {
    const outcome = await redis.send(command);
    if (typeof outcome === 'string') return outcome;
    if (!(outcome.reply instanceof Error)) return 'ok';
    if (this.#refusesInput()) return 'fail';
    throw new Violation('valid writes succeed', `${excerptOf(command)}: ${outcome.reply.message}`);
  }

  #refusesInput(): boolean {
    if (this.#mayBeOutdated) this.#world.counts.refusedBeforeUpgrade += 1;
    return this.#mayBeOutdated;
  }

  async #read({ native, redis }: Owner, key: Key): Promise<void> {
    if (key.isText && this.#random.chance(0.5)) {
      const session = await native.get(textOf(key.name));
      if (session !== 'fail') compare(key, itemsOfData(session && decodeValue(session.data)));
      return;
    }
    const outcome = await redis.send(readCommandOf(key));
    if (typeof outcome === 'string' || (outcome.reply instanceof Error && this.#refusesInput())) return;
    compare(key, itemsOfReply(key, outcome.reply));
  }
}

function compare(key: Key, found: readonly string[]): void {
  const expected = itemsOf(key.value);
  if (isDeepStrictEqual(found, expected)) return;
  throw new Violation(
    'keys match the model',
    `${excerptOf([key.name])} holds ${excerptOf(found)}; expected ${excerptOf(expected)}`,
  );
}
