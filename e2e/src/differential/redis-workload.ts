/** The random commands of the Redis package's tests, on boundary keys, fields, members and values. */
import { type Command, commandsBy } from '../../../packages/redis/test/random-commands.ts';
import { BoundaryInputs } from '../../../packages/simulation/src/inputs/boundary-inputs.ts';
import { RedisTwin, type Unit } from './redis-twin.ts';
import type { RoundContext } from './round-context.ts';

const KEY_BYTES_MAX = 32_768;
const TEXT_BYTES_MAX = 66_000;
/** As many as the commands use. */
const KEYS = 24;
const BYTE_ORDER_MARK = '\xef\xbb\xbf';

export async function runRedisWorkload(context: RoundContext, name: string): Promise<void> {
  const random = context.random.stream(name);
  const inputs = new BoundaryInputs(random);
  const latin1 = (bytesMax: number): string => Buffer.from(inputs.bytes(bytesMax)).toString('latin1');
  const keys = Array.from({ length: KEYS / 2 }, (_, at) => {
    const suffix = `:${name}:${at}`;
    const key = latin1(random.pick([100, 600, KEY_BYTES_MAX]) - suffix.length - BYTE_ORDER_MARK.length) + suffix;
    return [key, BYTE_ORDER_MARK + key];
  }).flat();
  const assigned = new Map<string, string>();
  const key = (word: string): string => {
    const found = assigned.get(word) ?? keys[assigned.size % KEYS] ?? '';
    assigned.set(word, found);
    return found;
  };
  const own = { key, texts: Array.from({ length: 12 }, () => latin1(random.pick([300, TEXT_BYTES_MAX]))) };
  using twin = new RedisTwin(context, random, keys);
  while (!context.isOver()) {
    const subject = random.pick(['keys', 'collections', 'streams'] as const);
    const workload = { seed: 1 + random.below(2 ** 20), count: 100, subject, isBefore72: context.isBefore72, own };
    const units = unitsOf(commandsBy(workload));
    while (units.length > 0 && !context.isOver()) await twin.pipeline(units.splice(0, random.pick([1, 3, 20])));
  }
}

function unitsOf(commands: readonly Command[]): Unit[] {
  const units: Command[][] = [];
  let isInTransaction = false;
  for (const command of commands) {
    if (isInTransaction) units.at(-1)?.push(command);
    else units.push([command]);
    const [name] = command.args;
    isInTransaction = name === 'MULTI' || (isInTransaction && name !== 'EXEC' && name !== 'DISCARD');
  }
  return units;
}
