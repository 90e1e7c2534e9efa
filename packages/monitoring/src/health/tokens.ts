import { expiryWarningMs } from './certificates.ts';
import { type Check, notice, type TitledFinding, warning } from './check.ts';
import type { TokenLifetime } from './cluster.ts';
import { duration } from './wording.ts';

/** Warn at least this long before any token expires. Unlike a certificate, a token is not renewed automatically. */
const EXPIRING_MS_MIN = 3_600_000;
/** This long after a token expires, its warning becomes a notice. By then, operators have noticed any failing clients. */
const EXPIRED_WARNING_MS = 86_400_000;

export const tokens: Check = {
  name: 'tokens',
  covers: (_, cluster) => cluster.tokens !== undefined,
  summary({ atMs, tokens: expiring = [] }) {
    const leftMs = expiring.map(({ expiresAtMs }) => expiresAtMs - atMs).filter((each) => each > 0);
    if (leftMs.length > 0) return `next expiry in ${duration(Math.min(...leftMs))}`;
    return expiring.length === 0 ? 'none expires' : `${expiring.length} expired`;
  },
  findings: ({ atMs, tokens: expiring = [] }) => expiring.flatMap((token) => expiry(token, atMs)),
};

function expiry({ name, createdAtMs, expiresAtMs }: TokenLifetime, atMs: number): TitledFinding[] {
  const leftMs = expiresAtMs - atMs;
  if (leftMs > Math.max(EXPIRING_MS_MIN, expiryWarningMs(expiresAtMs - createdAtMs))) return [];
  const advice = 'Give its clients a new token, then revoke it.';
  if (leftMs > 0) {
    const text = `Token ${name} expires in ${duration(leftMs)}. ${advice}`;
    return [warning('token-expiring', 'a token expires soon', text, 'holdfast token list')];
  }
  const text = `Token ${name} expired ${duration(-leftMs)} ago. ${advice}`;
  const revoke = `holdfast token revoke ${name}`;
  if (-leftMs >= EXPIRED_WARNING_MS) return [notice('token-stale', text, revoke)];
  return [warning('token-expired', 'a token has expired', text, revoke)];
}
