import type { EngineWrite } from '../src/index.ts';

export const keyOf = (number: number) => Buffer.from(`key ${String(number).padStart(6, '0')}`);

export function* everyKey(keys: number, round: number): Generator<EngineWrite> {
  const value = Buffer.alloc(1_000, round);
  for (let number = 0; number < keys; number += 1) yield { type: 'put', key: keyOf(number), value };
}

/** Values of 1,000 bytes: more than is written as one. */
export const manyKeys = 6_000;
