import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { until } from '../../test-kit/src/waiting.ts';

/** The names of a node's log segments, oldest first. */
export async function segmentsOf(dataDirectory: string): Promise<string[]> {
  return (await readdir(join(dataDirectory, 'log'))).filter((name) => name.endsWith('.log')).sort();
}

/** Repeats `write` until a background checkpoint has removed the oldest segment, so that a new node needs a snapshot. */
export async function writeUntilTrimmed(dataDirectory: string, write: () => Promise<unknown>): Promise<void> {
  const [oldest = ''] = await segmentsOf(dataDirectory);
  const isTrimmed = async (): Promise<boolean> => {
    await write();
    return !(await segmentsOf(dataDirectory)).includes(oldest);
  };
  await until('the log is trimmed', isTrimmed);
}
