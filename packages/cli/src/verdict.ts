import { type Health, judge, judgedStatus } from '@holdfast/monitoring';
import { overviewOf } from '@holdfast/node/procedures';
import type { CheckFinding, ClusterStatus, Overview } from '@holdfast/protocol';
import { printable } from './format.ts';
import type { SessionClient } from './io.ts';

/** Returns the health that the queried node reports. If its overview is unavailable, evaluates `status` locally. */
export async function healthOf(
  client: SessionClient,
  status: ClusterStatus,
  nowMs: number,
): Promise<Health & Partial<Pick<Overview, 'nodes' | 'offsiteBackup' | 'policies'>>> {
  const overview = await overviewOf(client);
  if (overview?.checks !== undefined) {
    const { verdict, checks, nodes, offsiteBackup = null, policies } = overview;
    return { verdict, checks, nodes, offsiteBackup, ...(policies && { policies }) };
  }
  const { verdict, checks } = judge(judgedStatus(status, nowMs));
  // The title reports a quorum instead of full health, because `status` does not show whether writes are accepted.
  const title =
    verdict.level === 'good' ? 'A quorum is available; the other checks need a token without a scope' : verdict.title;
  return { verdict: { ...verdict, title }, checks };
}

/** Formats each health finding, followed by its suggested command unless the next finding suggests the same. */
export function findingLines(findings: readonly CheckFinding[]): string[] {
  return findings.flatMap(({ text, command }, i) => [
    printable(text),
    ...(command === null || command === findings[i + 1]?.command ? [] : [`  ${printable(command)}`]),
  ]);
}
