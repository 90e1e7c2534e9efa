/** Groups consecutive items into batches of at most `batchBytesMax`. A larger item is a batch of its own. */
export function* batches<T>(items: readonly T[], batchBytesMax: number, sizeOf: (item: T) => number): Generator<T[]> {
  let batch: T[] = [];
  let bytes = 0;
  for (const item of items) {
    const sizeBytes = sizeOf(item);
    if (batch.length > 0 && bytes + sizeBytes > batchBytesMax) {
      yield batch;
      [batch, bytes] = [[], 0];
    }
    batch.push(item);
    bytes += sizeBytes;
  }
  if (batch.length > 0) yield batch;
}
