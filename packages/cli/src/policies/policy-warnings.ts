/** What an operator should know about a policy that was just set. */
import { formatDuration } from '@holdfast/base';
import { policyRemoveCommand } from '@holdfast/monitoring';
import { describePolicy, KeyPattern, type PolicySettings } from '@holdfast/protocol';
import type { KeySurvey } from './key-survey.ts';

export interface MatchingKeys extends Omit<KeySurvey, 'indexOf'> {
  readonly collections: number;
}

/** @param all every policy, in order of precedence */
export function policyWarnings(policy: PolicySettings, keys: MatchingKeys, all: readonly PolicySettings[]): string[] {
  return [...otherKeyWarnings(policy, keys), ...overlapWarnings(policy, all)];
}

function among({ accuracy, examined }: Pick<KeySurvey, 'accuracy' | 'examined'>): string {
  return `of the ${examined} ${accuracy === 'exact' ? 'matching' : 'sampled'} keys`;
}

/** Warns of matching keys that are probably not sessions. */
function otherKeyWarnings(policy: PolicySettings, keys: MatchingKeys): string[] {
  const { lockNames, lockExample, shortTtls, collections, withoutTtl, shapes } = keys;
  const lockSigns = [
    ...(lockNames === 0 ? [] : [`${lockNames} named like ${JSON.stringify(lockExample)}`]),
    ...(shortTtls === 0 ? [] : [`${shortTtls} with a time to live of a minute or less`]),
  ];
  const warnings: string[] = [];
  if (lockSigns.length > 0)
    warnings.push(
      `some ${among(keys)} look like locks: ${lockSigns.join(', and ')}. A released lock cannot be taken again under a policy.`,
    );
  if (collections > 0)
    warnings.push(
      `lists, sets, sorted sets or streams match (at least ${collections}). ` +
        'Once such a key is empty, it cannot be filled again under a policy, which stops a job queue.',
    );
  if (shapes.length > 1)
    warnings.push(
      `the matching keys have several shapes, such as ${shapes.map((one) => JSON.stringify(one)).join(', ')}.`,
    );
  if (withoutTtl > 0) warnings.push(`sessions usually expire, but ${withoutTtl} ${among(keys)} never will.`);
  if (warnings.length === 0) return [];
  const remedy = `unless all these keys are sessions, first set a narrower pattern that covers the sessions, and then run: ${policyRemoveCommand(policy)}`;
  return [...warnings, remedy];
}

function overlapWarnings(policy: PolicySettings, all: readonly PolicySettings[]): string[] {
  const position = all.findIndex(({ pattern, db }) => pattern === policy.pattern && db === policy.db);
  const keys = new KeyPattern(policy.pattern, policy.db);
  return all.flatMap((other, at) => {
    if (at === position || !keys.overlaps(new KeyPattern(other.pattern, other.db))) return [];
    const effect =
      at < position
        ? `takes precedence for keys that match both patterns, and keeps them deleted for ${formatDuration(other.stayDeletedMs)}`
        : 'overlaps this one, and stays in force for its other keys';
    return `the policy for ${describePolicy(other)} ${effect}. If no session needs it any more, run: ${policyRemoveCommand(other)}`;
  });
}
