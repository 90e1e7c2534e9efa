/** Finds the keys among a command's arguments. */

import { idOf } from '../values/ids.ts';
import type { KeyCommand } from './call.ts';
import { firstKey } from './call.ts';
import { integerIn } from './numbers-in-text.ts';

/** @throws {ReplyError} for a key that is too long */
export function idsOfKeys(command: KeyCommand, args: readonly Buffer[], database: number): readonly string[] {
  if (command.keys === firstKey && command.movableKeys === undefined && args[1] !== undefined)
    return [idOf(database, args[1])];
  const ids: string[] = [];
  for (const at of keyPositionsOf(command, args)) {
    const key = args[at];
    if (key !== undefined) ids.push(idOf(database, key));
  }
  return ids;
}

export function keyPositionsOf(
  { keys, movableKeys }: Pick<KeyCommand, 'keys' | 'movableKeys'>,
  args: readonly Buffer[],
): readonly number[] {
  const [first, last, step] = keys;
  const end = last < 0 ? args.length + last : last;
  const positions: number[] = [];
  for (let at = first; at <= end; at += step) positions.push(at);
  return movableKeys === undefined ? positions : positions.concat(movableKeys(args));
}

/** Describes keys that follow a `numkeys` argument. By default, the arguments before it are keys too. */
export function countedKeys(countAt: number, leadingKeys = countAt - 1): Pick<KeyCommand, 'keys' | 'movableKeys'> {
  return {
    keys: [1, leadingKeys, 1],
    movableKeys(args) {
      const count = Number(integerIn(args[countAt] ?? Buffer.alloc(0)) ?? 0);
      const positions: number[] = [];
      if (countAt + count < args.length) for (let i = 1; i <= count; i += 1) positions.push(countAt + i);
      return positions;
    },
  };
}
