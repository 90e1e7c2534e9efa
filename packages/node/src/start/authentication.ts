/** Sets up the authenticator that all listeners of a node share, and reports risky settings. */
import { type AuditLog, Authenticator } from '@holdfast/frontend';
import type { Meters } from '@holdfast/monitoring';
import { computeAuthCode, invalid } from '@holdfast/protocol';
import type { Clock } from '@holdfast/replica';
import type { NodeConfig } from '../config.ts';

const SECRET_BYTES_MIN = 16;
const DISTINCT_BYTES_MIN = 6;

/** @throws {RequestError} VALIDATION */
export function createAuthenticator(
  clock: Clock,
  config: NodeConfig,
  { info }: Meters,
  audit: AuditLog,
): Authenticator {
  const { token, nextToken, staleReadGraceMs = 0, log } = config;
  const mode = config.auth ?? (token === undefined ? 'remote' : 'always');
  if (mode !== 'remote' && mode !== 'always') throw invalid(`invalid --auth: ${mode}`, 'specify remote or always');
  if (token === undefined && mode === 'always') {
    throw invalid('--auth always requires a root secret', 'specify --token-file; to create one: openssl rand -hex 32');
  }
  if (!(Number.isFinite(staleReadGraceMs) && staleReadGraceMs >= 0)) {
    throw invalid(`invalid --stale-read-grace: ${staleReadGraceMs} ms`, 'specify a duration such as 15m');
  }
  const authenticator = new Authenticator({
    mode,
    staleReadGraceMs,
    clock,
    onRefusal: ({ tokenName, address, problem }) => audit.refusal(tokenName, address, problem),
  });
  if (token !== undefined) useRootSecrets(authenticator, log, token, nextToken);
  info.provide('authentication', () => ({
    authAlways: mode === 'always',
    rootSecretFingerprints: authenticator.rootSecrets.map(fingerprintOf),
    rootSecretWeak: authenticator.rootSecrets.some(isWeak),
  }));
  return authenticator;
}

/** @throws {RequestError} VALIDATION */
export function useRootSecrets(
  authenticator: Authenticator,
  log: NodeConfig['log'],
  current: Uint8Array,
  next: Uint8Array | undefined,
): void {
  const secrets = next === undefined ? [current] : [current, next];
  if (secrets.some(({ length }) => length === 0)) throw invalid('the root secret is empty', 'use 32 random bytes');
  authenticator.rootSecrets = secrets;
  if (secrets.some(isWeak))
    log('warn', 'the root secret is weak and can be guessed; rotate to the output of: openssl rand -hex 32');
}

function isWeak(secret: Uint8Array): boolean {
  return secret.length < SECRET_BYTES_MIN || new Set(secret).size < DISTINCT_BYTES_MIN;
}

/** A short hash that lets members check that they have the same root secret, without sending it. */
function fingerprintOf(secret: Uint8Array): string {
  return Buffer.from(computeAuthCode(secret, 'fingerprint')).toString('hex', 0, 4);
}
