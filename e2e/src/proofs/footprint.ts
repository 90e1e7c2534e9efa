import { footprint } from '../footprint.ts';
import { mebibytes, print } from './telling.ts';

export async function proveFootprint(sessions: number): Promise<boolean> {
  // Enough for the engine to be written meanwhile.
  const stores = Math.max(500_000, 2 * sessions);
  const { loads, listMs, longestGetMs } = await footprint(sessions, stores, 500_000);
  for (const { what, memory, cpuUs, longestMs } of loads) {
    print(`${what}: ${cpuUs.toFixed(1)} µs of processor time each; the longest took ${longestMs.toFixed(0)} ms`);
    for (const { nowBytes, fileBytes, peakBytes } of memory) {
      print(
        `  ${mebibytes(nowBytes)} in memory, ${mebibytes(fileBytes)} of them files; at most ${mebibytes(peakBytes)}`,
      );
    }
  }
  print(
    `list by user: ${listMs.map((ms) => ms.toFixed(1)).join(' ')} ms; longest get meanwhile ${longestGetMs.toFixed(1)} ms`,
  );
  return (listMs.toSorted((a, b) => a - b)[listMs.length >> 1] ?? Number.NaN) <= 20;
}
