/** Prints the progress of a stress test. */
export function print(line: string): void {
  console.log(line);
}

export function seconds(tookMs: number): string {
  return `${(tookMs / 1_000).toFixed(2)} s`;
}

export function mebibytes(sizeBytes: number): string {
  return `${(sizeBytes / 1_048_576).toFixed(0)} MiB`;
}
