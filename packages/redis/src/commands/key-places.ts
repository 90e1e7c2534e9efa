/** Which arguments of a command are keys. */

import { idOf } from '../values/ids.ts';
import type { KeyCommand } from './call.ts';
import { firstKey } from './call.ts';

/** @throws {ReplyError} for a key that is too long */
export function idsOfKeys(command: KeyCommand, args: readonly Buffer[], database: number): readonly string[] {
  if (command.keys === firstKey && args[1] !== undefined) return [idOf(database, args[1])];
  const ids: string[] = [];
  for (const at of placesOf(command, args)) {
    const key = args[at];
    if (key !== undefined) ids.push(idOf(database, key));
  }
  return ids;
}

export function placesOf({ keys }: KeyCommand, args: readonly Buffer[]): readonly number[] {
  const [first, last, step] = typeof keys === 'function' ? keys(args) : keys;
  const end = last < 0 ? args.length + last : last;
  const places: number[] = [];
  for (let at = first; at <= end; at += step) places.push(at);
  return places;
}
