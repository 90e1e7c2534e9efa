/** The `holdfast policy` commands that messages advise, ready to paste into a shell. */
import { formatDuration } from '@holdfast/base';
import type { PolicyKeys, PolicySettings } from '@holdfast/protocol';

/** A policy with this time unblocks its deleted keys. Unlike a removed one, it still lets its keys have users. */
export const UNBLOCKING_MS = 1_000;

type TouchAfter = Pick<PolicySettings, 'touchAfterMs' | 'touchAfterPercent'>;

/** Repeats every option, because `policy set` replaces them all. */
export function policySetCommand(policy: PolicyKeys & Partial<PolicySettings>): string {
  const touchAfter = formatTouchAfter(policy);
  return commandOf('set', policy, [
    ...(policy.stayDeletedMs === undefined ? [] : [`--stay-deleted ${formatDuration(policy.stayDeletedMs)}`]),
    ...(touchAfter === undefined ? [] : [`--touch-after ${touchAfter}`]),
  ]);
}

export function policyRemoveCommand(keys: PolicyKeys): string {
  return commandOf('remove', keys, []);
}

/** As `--touch-after` takes it. Undefined if the policy skips no writes. */
export function formatTouchAfter({ touchAfterMs, touchAfterPercent }: TouchAfter): string | undefined {
  if (touchAfterPercent !== undefined) return `${touchAfterPercent}%`;
  return touchAfterMs === undefined ? undefined : formatDuration(touchAfterMs);
}

function commandOf(verb: string, { pattern, db }: PolicyKeys, settings: readonly string[]): string {
  const quoted = `'${pattern.replaceAll("'", `'\\''`)}'`;
  const options = [...(db === 0 ? [] : [`--db ${db}`]), ...settings];
  const words = pattern.startsWith('-') ? [...options, '--', quoted] : [quoted, ...options];
  return `holdfast policy ${verb} ${words.join(' ')}`;
}
