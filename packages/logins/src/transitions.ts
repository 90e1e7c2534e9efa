/**
 * Closes an application's transition as soon as the application uses login records. A transition record admits its user's
 * logins from before the package, so one that is created later could admit a login that has been ended meanwhile.
 */
import { Threshold } from '@holdfast/base';
import { Requester } from '@holdfast/frontend';
import { encodeValue, isInScope, isPersonalPrefix, isRequestError, markerOf, storeCommand } from '@holdfast/protocol';

/** How long a node or proxy assumes that a marker still exists. FLUSHALL or a restore can remove it. */
const recheckMs = new Threshold('redis.markerRecheckMs', 60_000, [1, 200]);
const rememberedMax = new Threshold('redis.markersRememberedMax', 10_000, [1, 2]);

interface Closing {
  readonly atMs: number;
  readonly done: Promise<void>;
}

/** The markers that each node or proxy has seen or is writing, by their IDs. */
const closings = new WeakMap<Requester['service'], Map<string, Closing>>();

/** Resolves when the marker exists, or could not be written. The next call then tries again. It outlasts the caller's connection. */
export function closeTransition(
  { service, principal }: Requester,
  applicationPrefix: string,
): Promise<void> | undefined {
  const [id, nowMs] = [markerOf(applicationPrefix), service.clock.monotonicMs()];
  const known = closings.get(service) ?? new Map<string, Closing>();
  const earlier = known.get(id);
  if (earlier !== undefined && !recheckMs.isReachedBy(nowMs - earlier.atMs)) return earlier.done;
  if (isPersonalPrefix(applicationPrefix) || (principal.scope && !isInScope(principal.scope, id))) return undefined;
  if (rememberedMax.isReachedBy(known.size)) known.clear();
  const done = writeMarker(new Requester(service, principal), id).catch((error: unknown) => {
    if (!isRequestError(error) || error.code !== 'CONFLICT') known.delete(id);
  });
  closings.set(service, known.set(id, { atMs: nowMs, done }));
  return done;
}

async function writeMarker(requester: Requester, id: string): Promise<void> {
  if ((await requester.meta(id)) !== undefined) return;
  const time = new Date(requester.service.clock.wallMs()).toISOString();
  await requester.execute(storeCommand(id, encodeValue(time), { ifAbsent: true }));
}
