/** Validates the benchmarks' arguments. */

export class UsageError extends Error {
  override readonly name = 'UsageError';
}

export function number(option: string, value: string, min: number, max: number): number {
  const parsed = value.trim() === '' ? Number.NaN : Number(value);
  if (!(parsed >= min && parsed <= max)) {
    throw new UsageError(`${option} takes a number from ${min} to ${max}, not "${value}"`);
  }
  return parsed;
}

export function integer(option: string, value: string, min: number, max: number): number {
  const parsed = number(option, value, min, max);
  if (!Number.isInteger(parsed)) throw new UsageError(`${option} takes whole numbers, not "${value}"`);
  return parsed;
}

export function names<T extends string>(option: string, value: string, known: readonly T[]): readonly T[] {
  return value.split(',').map((part) => {
    const found = known.find((name) => name === part);
    if (found === undefined) throw new UsageError(`${option} takes ${known.join(', ')}, not "${part}"`);
    return found;
  });
}
