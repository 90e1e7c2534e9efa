/** The check that every logged-in request sends. Most checks are one read, and most of the others reply before they write. */
import { Threshold } from '@holdfast/base';
import type { Requester } from '@holdfast/frontend';
import { type Answers, loginKeyOf, loginStateOf, pendingLimitIn, type SessionMetadata } from '@holdfast/protocol';
import { addressIn, recordAddress } from './addresses.ts';
import { writeInBackground } from './background-writes.ts';
import type { RecordName } from './callers.ts';
import { failAsRead, ignoreFailure } from './failures.ts';
import { promote } from './limits.ts';
import { readTouchDue } from './touch-due.ts';
import { closeTransition } from './transitions.ts';

/** A check restarts the TTL once that moves the expiry by this share of the TTL, or by `slideMs`. */
const SLIDE_SHARE = 0.01;
const slideMs = new Threshold('redis.loginSlideMs', 300_000, [1, 50]);
/**
 * A record is near its expiry once this share of its TTL has passed, or if less than `safeMs` is left. A write that is
 * lost or delayed could then end the login, so the reply waits for it.
 */
const NEAR_EXPIRY_SHARE = 0.5;
const safeMs = new Threshold('redis.loginSafeMs', 30_000, [1, 1_000]);

interface Check extends RecordName {
  /** A new TTL. */
  readonly ttlMs: number | null;
  readonly keepsExpiry: boolean;
  /** The request's address, as its framework spells it. */
  readonly address: Buffer | undefined;
  /** Earlier commands of the connection are still running, so the check must not apply a limit, which has to see their effects. */
  readonly isEarly: boolean;
}

/** Whoever sends a check. */
interface Checker {
  readonly requester: Requester;
  /** Is called before a write that the reply waits for. */
  readonly noteWrite: () => void;
}

/** Resolves to 1 if the user's record exists, to 0 if not, and to undefined if an early check must be repeated in its turn. */
export async function checkRecord(checker: Checker, check: Check): Promise<0 | 1 | undefined> {
  const { requester } = checker;
  const { id, user, ttlMs, keepsExpiry, isEarly } = check;
  // Unless a touch is due, the query counts the access, whose time then tells how much of the TTL has passed.
  // A live record's expiry never moves by its whole TTL.
  const skipBelow = keepsExpiry ? 1 : NEAR_EXPIRY_SHARE;
  const found = await readTouchDue(requester, { type: 'touch-due', id, ttlMs, skipBelow, user }).catch(failAsRead);
  const key = loginKeyOf(id);
  if (key !== undefined) void closeTransition(requester, key.applicationPrefix);
  if (found?.metadata.user !== user) return 0;
  // If one of these writes fails, the login was valid when it was read, and the next check tries again.
  const { tags } = found.metadata;
  // A check with PX may come from the request that logged in, so it does not show that the login has come back.
  if (ttlMs === null && loginStateOf(id, tags) === 'pending') {
    if (isEarly && pendingLimitIn(tags) !== undefined) return undefined;
    checker.noteWrite();
    if ((await promote(requester, { id, user, keepsExpiry }, tags).catch(ignoreFailure)) === false) return 0;
  } else if (!keepsExpiry && (found.isDue || isSlideDue(found.metadata))) {
    await restartTtl(checker, id, ttlMs, found);
  }
  const address = addressIn(check.address, id);
  if (address !== undefined) recordAddress(requester, id, found, address);
  return 1;
}

/** Whether restarting the TTL at the last access would move the expiry far enough for a write. */
function isSlideDue({ createdAt, lastAccessedAt, expiresAt, ttlMs, lifetimeMs }: SessionMetadata): boolean {
  if (ttlMs === null || expiresAt === null) return false;
  const movedMs = Math.min(lastAccessedAt + ttlMs, createdAt + (lifetimeMs ?? Number.POSITIVE_INFINITY)) - expiresAt;
  return movedMs >= SLIDE_SHARE * ttlMs || slideMs.isReachedBy(movedMs);
}

/** Resolves when the check may reply. A touch never creates a record, so a late one undoes no logout. */
async function restartTtl(
  { requester, noteWrite }: Checker,
  id: string,
  ttlMs: number | null,
  { isDue, metadata: { expiresAt, lastAccessedAt } }: Answers['touch-due'],
): Promise<void> {
  const touch = { type: 'touch', id, ttlMs } as const;
  const mayFollow = ttlMs === null && !isDue && safeMs.isReachedBy((expiresAt ?? 0) - lastAccessedAt);
  if (mayFollow && writeInBackground(requester, ['touch', id], (patient) => patient.execute(touch))) return;
  if (ttlMs !== null) noteWrite();
  await requester.execute(touch).catch(() => {});
}
