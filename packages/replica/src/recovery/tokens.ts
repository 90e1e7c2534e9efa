/** A survivor may lack a token's revocation, so the operator chooses which of its tokens to revoke. */
import { invalid, isTokenExpired, type RequestError } from '@holdfast/protocol';
import type { SessionMachine } from '@holdfast/sessions';
import { applyOffline } from './apply-offline.ts';

/** The names of the tokens to revoke. An empty list keeps them all. */
export type TokenChoice = 'all' | readonly string[];

export function activeTokens(machine: SessionMachine): string[] {
  return machine.tokens.list().flatMap((token) => (isTokenExpired(token, machine.logTimeMs) ? [] : token.name));
}

/** @throws {RequestError} VALIDATION for an unknown name, so that a typo is not mistaken for a revocation */
export function chosenTokens(
  tokens: readonly string[],
  choice: TokenChoice | undefined,
): readonly string[] | undefined {
  if (choice === 'all') return tokens;
  const unknown = choice?.find((name) => !tokens.includes(name));
  if (unknown === undefined) return choice;
  throw invalid(
    `this node has no token named ${unknown} that is still valid; nothing was changed`,
    tokens.length === 0 ? 'omit --revoke-tokens' : `choose among ${tokens.join(', ')}`,
  );
}

export function tokensAtRisk(tokens: readonly string[]): string {
  return `this node holds ${tokens.length} ${tokens.length === 1 ? 'token' : 'tokens'} that may have been revoked later: ${tokens.join(', ')}`;
}

export function missingTokenChoice(problem: string): RequestError {
  return invalid(
    `${problem}; nothing was changed`,
    'add --revoke-tokens with the names of the revoked ones, or alone to revoke them all, or add --keep-tokens',
  );
}

export function revokeTokens(machine: SessionMachine, names: readonly string[]): void {
  for (const name of names) {
    applyOffline(machine, { type: 'revoke-token', name });
    if (machine.tokens.get(name) !== undefined)
      throw invalid(
        `the token ${name} cannot be revoked; nothing was changed`,
        'add --keep-tokens, and revoke it after the start',
      );
  }
}
