import { million } from '../million.ts';
import { mebibytes, print, seconds } from './telling.ts';

export async function proveMillion(sessions: number): Promise<boolean> {
  const { loadedInMs, storedBytes, disk, starts, counted } = await million(sessions, 512);
  print(`${sessions} sessions of 512 bytes (${mebibytes(storedBytes)}) stored in ${seconds(loadedInMs)}`);
  print(`on disk: ${disk.map(({ part, sizeBytes }) => `${part} ${mebibytes(sizeBytes)}`).join(', ')}`);
  for (const { after, readyMs, parts } of starts) {
    const told = parts.map(({ part, tookMs }) => `${part} ${seconds(tookMs)}`).join(', ');
    print(`start after ${after}: ready in ${seconds(readyMs)}; of it ${told}`);
  }
  print(`counted: ${counted}`);
  return counted === sessions;
}
