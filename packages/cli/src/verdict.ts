import { judge, judgedStatus } from '@holdfast/monitoring';
import type { ClusterStatus, Verdict } from '@holdfast/protocol';
import { printable } from './format.ts';
import type { SessionClient } from './io.ts';
import { isRequestError } from './request-error.ts';

/** What to make of the cluster, by the asked node; one of the first release only tells the facts. */
export async function verdictOf(client: SessionClient, status: ClusterStatus, nowMs: number): Promise<Verdict> {
  try {
    return (await client.execute<'overview'>({ type: 'overview' })).overview.verdict;
  } catch (error) {
    if (!isRequestError(error) || error.code !== 'NOT_SUPPORTED') throw error;
    return judge(judgedStatus(status, nowMs));
  }
}

/** What is wrong, and below it the command that helps; one that helps with the next thing too stands there. */
export function findingLines(findings: Verdict['findings']): string[] {
  return findings.flatMap(({ text, command }, i) => [
    printable(text),
    ...(command === null || command === findings[i + 1]?.command ? [] : [`  ${printable(command)}`]),
  ]);
}
