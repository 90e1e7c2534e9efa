/** A backup streams from one node, so it must restart if the client leaves that node, as when it is slow or down. */
import { failureOf, reasonOf } from '@holdfast/protocol';

const ATTEMPTS_MAX = 4;

/** Calls `take` again when the client has moved to another node in the middle of it. */
export async function acrossNodeChanges<T>(take: () => Promise<T>, warn?: (warning: string) => void): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await take();
    } catch (error) {
      if (attempt === ATTEMPTS_MAX || reasonOf(failureOf(error)) !== 'backup-not-open') throw error;
      warn?.('the node of this backup has failed or is too slow, so the backup begins again');
    }
  }
}
