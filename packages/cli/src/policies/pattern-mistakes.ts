/** Explains why a new policy matches no key. */
import { policyRemoveCommand, policySetCommand } from '@holdfast/monitoring';
import {
  DATABASES_MAX,
  describePolicy,
  KeyPattern,
  type PolicyKeys,
  type PolicySettings,
  prefixOf,
} from '@holdfast/protocol';
import type { SessionClient } from '../io.ts';
import { suggestPolicies } from './uncovered-sessions.ts';

const PROBE_KEYS = 100;
const PROBES_MS_MAX = 2_000;

/** Each correction applies to the result of the previous one. */
const corrections: readonly (readonly [mistake: string, correct: (pattern: string) => string])[] = [
  ['the pattern begins or ends with a space', (pattern) => pattern.trim()],
  ['the quotes have become part of the pattern', (pattern) => pattern.replace(/^['"`‘“]+(.+?)['"`’”]+$/u, '$1').trim()],
  [
    'a pattern is a glob, not a regular expression',
    (pattern) => pattern.replace(/^\^|\$$/g, '').replace(pattern.includes('*') ? /\.\*/ : /\.\+/, '*'),
  ],
  ['a pattern without * must match the whole key', (pattern) => (/[*?[]/.test(pattern) ? pattern : `${pattern}*`)],
];

/**
 * Names a mistake only if its correction matches keys, because a policy may well be set before its first session.
 * @param all every policy. The keys that they cover are no evidence of a mistake.
 */
export async function noMatchWarnings(
  client: SessionClient,
  policy: PolicySettings,
  all: readonly PolicySettings[],
  nowMs: () => number,
): Promise<string[]> {
  const { pattern, mistakes } = corrected(policy.pattern);
  // A pattern without a prefix would match the keys of any other database, whatever they are.
  const hasPrefix = new KeyPattern(pattern, policy.db).prefix !== '';
  const otherDbs = hasPrefix ? [...Array(DATABASES_MAX).keys()].filter((db) => db !== policy.db) : [];
  const candidates = [policy.db, ...otherDbs]
    .flatMap((db) => [...new Set([policy.pattern, pattern])].map((each) => ({ ...policy, pattern: each, db })))
    .slice(1);
  const meant = await firstWithUncoveredKeys(client, candidates, all, nowMs);
  const warnings: string[] = [];
  if (meant !== undefined) {
    const reasons = [
      ...(meant.pattern === policy.pattern ? [] : mistakes),
      ...(meant.db === policy.db ? [] : [`the keys are in database ${meant.db}, and --db is ${policy.db}`]),
    ];
    warnings.push(
      `keys without a policy match ${describePolicy(meant)} instead: ${reasons.join(', and ')}. ` +
        `If you meant those, run: ${policySetCommand(meant)} && ${policyRemoveCommand(policy)}`,
    );
  }
  for (const { text, command } of await suggestPolicies(client, all, nowMs))
    warnings.push(command === null ? text : `${text} ${command}`);
  return warnings;
}

function corrected(given: string): { readonly pattern: string; readonly mistakes: readonly string[] } {
  let pattern = given;
  const mistakes: string[] = [];
  for (const [mistake, correct] of corrections) {
    const next = correct(pattern);
    if (next !== pattern) mistakes.push(mistake);
    pattern = next;
  }
  // A pattern that matches every key is never the right advice.
  return /^\**$/.test(pattern) ? { pattern: given, mistakes: [] } : { pattern, mistakes };
}

async function firstWithUncoveredKeys<Keys extends PolicyKeys>(
  client: SessionClient,
  candidates: readonly Keys[],
  policies: readonly PolicyKeys[],
  nowMs: () => number,
): Promise<Keys | undefined> {
  const covered = policies.map(({ pattern, db }) => new KeyPattern(pattern, db));
  const endMs = nowMs() + PROBES_MS_MAX;
  for (const candidate of candidates) {
    if (nowMs() >= endMs) break;
    const keys = new KeyPattern(candidate.pattern, candidate.db);
    const filter = { prefix: prefixOf(candidate.db) + keys.prefix };
    const { items } = await client.execute<'list'>({ type: 'list', filter, limit: PROBE_KEYS, cursor: null });
    if (items.some(({ id }) => keys.matches(id) && !covered.some((other) => other.matches(id)))) return candidate;
  }
  return undefined;
}
