/** The report and the exit code of `import --check`. */
import { formatBytes } from '@holdfast/base';
import type { SourceCheck } from '@holdfast/redis-import';
import { ExitWith, exitCodes } from '../exit-codes.ts';
import { formatRelative, printable } from '../format.ts';
import type { Output } from '../output.ts';
import { type PolicySuggestion, suggestionLines } from '../policies/suggestions.ts';

const verdicts = {
  problem: 'Some of what uses this server will not work with Holdfast.',
  unknown: 'No problem was found, but the check could not see everything.',
  warning: 'No problem was found, but read the warnings before you switch.',
  good: 'No problem was found.',
};

/** These findings do not fail `--strict`: they report what works in Holdfast, with the right option or recipe. */
const advisoryCodes = ['idle-timeout', 'client-certificates', 'cluster', 'django-cached-db'];

export function reportCheck(
  output: Output,
  check: SourceCheck,
  isStrict: boolean,
  suggestions: readonly PolicySuggestion[] = [],
): void {
  const levels = check.findings.map(({ level }) => level);
  const verdict = (['problem', 'unknown', 'warning'] as const).find((level) => levels.includes(level)) ?? 'good';
  if (output.json) output.document({ verdict, ...check, suggestions });
  else
    for (const line of [...linesOf(check), ...suggestionLines(suggestions), '', verdicts[verdict]])
      output.line(printable(line));
  const isDoubtful = check.findings.some(({ code }) => !advisoryCodes.includes(code));
  if (verdict === 'problem' || (isStrict && isDoubtful)) throw new ExitWith(exitCodes.needsAttention);
}

function* linesOf(check: SourceCheck): Generator<string> {
  const { address, uptimeMs, sampledKeys, size, tombstones, ignoredCommands, findings } = check;
  const age = uptimeMs === null ? '' : `, started ${formatRelative(0, uptimeMs)}; earlier commands are not seen`;
  yield `server   ${address}${age}`;
  if (size !== null) {
    const sampled = sampledKeys < size.keys ? `${sampledKeys} examined, so a rare key can be missed` : 'all examined';
    yield `keys     ${size.keys} with about ${formatBytes(size.dataBytes)}; ${sampled}`;
    yield `provide  ${formatBytes(size.memoryBytes)} of memory and ${formatBytes(size.diskBytes)} of disk on each node`;
  }
  if (tombstones !== null && tombstones.deletionsPerDay > 0) {
    const { deletionsPerDay, diskBytes, days } = tombstones;
    yield `deletes  about ${deletionsPerDay} keys a day; add ${formatBytes(diskBytes)} of disk, because each node remembers a deleted key for ${days} days`;
  }
  if (ignoredCommands.length > 0)
    yield `ignored  ${ignoredCommands.join(', ')}: unsupported, but usually sent by operators and tools`;
  for (const { level, text, advice } of findings) yield* ['', `${level.toUpperCase()}  ${text}`, `         ${advice}`];
}
