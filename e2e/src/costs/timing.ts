export async function timed(samplesMs: number[], request: () => Promise<unknown>): Promise<void> {
  const startMs = performance.now();
  await request();
  samplesMs.push(performance.now() - startMs);
}

export function quantile(samples: readonly number[], fraction: number): number {
  return Float64Array.from(samples).sort()[Math.ceil((samples.length - 1) * fraction)] ?? Number.NaN;
}
