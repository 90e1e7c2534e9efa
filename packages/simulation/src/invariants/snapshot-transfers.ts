import type { Logger } from '@holdfast/base';
import { Violation } from './violation.ts';

/**
 * Simulated streams break, but never alter a frame. A transfer that fails its checksum or cannot be resumed is
 * therefore a bug, although the node would hide it by starting over.
 */
export function judgeTransfer(who: string, ...[, message, fields]: Parameters<Logger>): Violation | undefined {
  if (message !== 'failed to fetch a snapshot') return undefined;
  const problem = String(fields?.problem);
  const isFaulty = /damaged in transit|cannot resume/.test(problem);
  return isFaulty ? new Violation('a snapshot resumes where it broke', `${who}: ${problem}`) : undefined;
}
