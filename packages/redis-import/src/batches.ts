/** Groups consecutive items into batches whose total `sizeOf` is at most `sizeMax`. A larger item gets its own batch. */
export function* batches<T>(items: readonly T[], sizeMax: number, sizeOf = (_item: T) => 1): Generator<T[]> {
  let batch: T[] = [];
  let total = 0;
  for (const item of items) {
    const size = sizeOf(item);
    if (batch.length > 0 && total + size > sizeMax) {
      yield batch;
      [batch, total] = [[], 0];
    }
    batch.push(item);
    total += size;
  }
  if (batch.length > 0) yield batch;
}
