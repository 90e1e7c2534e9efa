/** What an operator should know about a policy that was just set. */
import { formatDuration } from '@holdfast/base';
import { describePolicy, KeyPattern, type PolicySettings } from '@holdfast/protocol';
import type { KeySurvey } from './key-survey.ts';

/** @param all every policy, in order of precedence */
export function policyWarnings(policy: PolicySettings, keys: KeySurvey, all: readonly PolicySettings[]): string[] {
  return [...lockWarnings(keys), ...precedenceWarnings(policy, all)];
}

function lockWarnings({ accuracy, examined, lockNames, lockExample, shortTtls }: KeySurvey): string[] {
  const among = `of the ${examined} ${accuracy === 'exact' ? 'matching' : 'sampled'} keys`;
  const signs = [
    ...(lockNames === 0 ? [] : [`${lockNames} named like ${JSON.stringify(lockExample)}`]),
    ...(shortTtls === 0 ? [] : [`${shortTtls} with a time to live of a minute or less`]),
  ];
  if (signs.length === 0) return [];
  return [
    `some ${among} look like locks: ${signs.join(', and ')}. ` +
      'A released lock cannot be taken again under a policy. Unless these keys are sessions, remove the policy and set a narrower pattern.',
  ];
}

function precedenceWarnings(policy: PolicySettings, all: readonly PolicySettings[]): string[] {
  const position = all.findIndex(({ pattern, db }) => pattern === policy.pattern && db === policy.db);
  const { prefix } = new KeyPattern(policy.pattern, policy.db);
  const mayOverlap = ({ pattern, db }: PolicySettings): boolean => {
    const other = new KeyPattern(pattern, db).prefix;
    return db === policy.db && (other.startsWith(prefix) || prefix.startsWith(other));
  };
  return all
    .slice(0, Math.max(0, position))
    .filter(mayOverlap)
    .map(
      (other) =>
        `the policy for ${describePolicy(other)} takes precedence for keys that match both patterns, ` +
        `and keeps them deleted for ${formatDuration(other.stayDeletedMs)}`,
    );
}
