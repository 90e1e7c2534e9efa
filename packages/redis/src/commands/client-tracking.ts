/** The subcommands of CLIENT for client-side caching. Their errors are those of Redis, which clients match. */
import type { ClientSession } from '../connection/client-session.ts';
import { MapReply, ok, type Reply, ReplyError, SetReply } from '../protocol/reply.ts';
import { mayRedirect, type TrackingOptions } from '../tracking/client-tracker.ts';
import { SYNTAX_ERROR } from './expiry-options.ts';
import { requireInteger } from './numbers-in-text.ts';

/** Limits per connection. */
const PREFIXES_MAX = 1_024;
const PREFIX_BYTES_MAX = 1_024;

interface Arguments {
  readonly flags: ReadonlySet<string>;
  readonly prefixes: readonly string[];
  readonly redirectId: number;
}

export function tracking(session: ClientSession, args: readonly Buffer[]): Reply | Promise<Reply> {
  const { tracking, sessions } = session.server;
  const given = argumentsIn(session, args);
  const action = String(args[2]).toLowerCase();
  if (action === 'off') {
    tracking.disable(session);
    return ok;
  }
  if (action !== 'on') throw new ReplyError(SYNTAX_ERROR);
  const mode = modeOf(given, session.tracker?.options.mode);
  const own = session.tracker?.prefixes ?? [];
  checkPrefixes(given.prefixes, own);
  // Without a prefix, broadcast mode covers all keys.
  const prefixes = mode === 'bcast' && given.prefixes.length === 0 && !own.includes('') ? [''] : given.prefixes;
  const options = { mode, isNoLoop: given.flags.has('noloop'), redirectId: given.redirectId };
  // Do not track a closed connection. Inside MULTI, this command runs after the commit, when the client may be gone.
  if (!sessions.has(session.id)) return ok;
  tracking.enable(session, options, prefixes);
  // A proxy must first subscribe to key changes. Reply OK even if that fails: the proxy keeps retrying, and meanwhile
  // invalidates every key that the client reads.
  const done = (): Reply => ok;
  return session.server.changes.follow?.(session.requester).then(done, done) ?? ok;
}

function argumentsIn(session: ClientSession, args: readonly Buffer[]): Arguments {
  const flags = new Set<string>();
  const prefixes: string[] = [];
  let redirectId = 0;
  for (let at = 3; at < args.length; at += 1) {
    const option = String(args[at]).toLowerCase();
    if (/^(bcast|optin|optout|noloop)$/.test(option)) {
      flags.add(option);
      continue;
    }
    const value = args[++at];
    if (value !== undefined && option === 'prefix') prefixes.push(value.toString('latin1', 0, PREFIX_BYTES_MAX + 1));
    else if (value === undefined || option !== 'redirect') throw new ReplyError(SYNTAX_ERROR);
    else if (redirectId !== 0) throw new ReplyError('ERR A client can only redirect to a single other client');
    else redirectId = targetIn(session, value);
  }
  return { flags, prefixes, redirectId };
}

function targetIn(session: ClientSession, value: Buffer): number {
  const target = session.server.sessions.get(Number(requireInteger(value)));
  if (target !== undefined && mayRedirect(session, target)) return target.id;
  throw new ReplyError(
    'ERR The client ID you want redirect to does not exist: connect both clients to the same node, with the same token scope',
  );
}

function modeOf({ flags, prefixes }: Arguments, before: TrackingOptions['mode'] | undefined): TrackingOptions['mode'] {
  const [isBroadcast, isOptIn, isOptOut] = [flags.has('bcast'), flags.has('optin'), flags.has('optout')];
  const noSwitch = (what: string): ReplyError =>
    new ReplyError(
      `ERR You can't switch ${what} before disabling tracking for this client, and then re-enabling it with a different mode.`,
    );
  if (!isBroadcast && prefixes.length > 0) throw new ReplyError('ERR PREFIX option requires BCAST mode to be enabled');
  if (before !== undefined && (before === 'bcast') !== isBroadcast) throw noSwitch('BCAST mode on/off');
  if (isBroadcast && (isOptIn || isOptOut)) throw new ReplyError('ERR OPTIN and OPTOUT are not compatible with BCAST');
  if (isOptIn && isOptOut) throw new ReplyError("ERR You can't specify both OPTIN mode and OPTOUT mode");
  if ((isOptIn && before === 'optout') || (isOptOut && before === 'optin')) throw noSwitch('OPTIN/OPTOUT mode');
  return isBroadcast ? 'bcast' : isOptIn ? 'optin' : isOptOut ? 'optout' : 'default';
}

function checkPrefixes(added: readonly string[], own: readonly string[]): void {
  if (added.length + own.length > PREFIXES_MAX || added.some(({ length }) => length > PREFIX_BYTES_MAX)) {
    throw new ReplyError(
      `ERR a connection can track ${PREFIXES_MAX} prefixes of up to ${PREFIX_BYTES_MAX} bytes: use fewer and shorter prefixes`,
    );
  }
  for (const [at, prefix] of added.entries()) {
    const overlaps = (other: string): boolean => prefix.startsWith(other) || other.startsWith(prefix);
    const existing = own.find(overlaps);
    const other = existing ?? added.slice(at + 1).find(overlaps);
    if (other === undefined) continue;
    const which = existing === undefined ? 'another provided' : 'an existing';
    throw new ReplyError(
      `ERR Prefix '${prefix}' overlaps with ${which} prefix '${other}'. Prefixes for a single client must not overlap.`,
    );
  }
}

export function caching({ tracker }: ClientSession, args: readonly Buffer[]): Reply {
  if (tracker === undefined) {
    throw new ReplyError(
      'ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled',
    );
  }
  const choice = String(args[2]).toUpperCase();
  if (choice !== 'YES' && choice !== 'NO') throw new ReplyError(SYNTAX_ERROR);
  const mode = choice === 'YES' ? 'optin' : 'optout';
  if (tracker.options.mode !== mode) {
    throw new ReplyError(
      `ERR CLIENT CACHING ${choice} is only valid when tracking is enabled in ${mode.toUpperCase()} mode.`,
    );
  }
  tracker.isCachingSet = true;
  return ok;
}

export function redirectIdOf({ tracker }: ClientSession): number {
  return tracker?.options.redirectId ?? -1;
}

export function trackingInfo(session: ClientSession): Reply {
  const { tracker } = session;
  const mode = tracker?.options.mode ?? 'default';
  const flags = {
    [tracker === undefined ? 'off' : 'on']: true,
    [mode]: mode !== 'default',
    'caching-yes': mode === 'optin' && tracker?.isCachingSet,
    'caching-no': mode === 'optout' && tracker?.isCachingSet,
    noloop: tracker?.options.isNoLoop,
    broken_redirect: tracker?.isRedirectBroken,
  };
  return new MapReply([
    ...['flags', new SetReply(Object.keys(flags).filter((flag) => flags[flag]))],
    ...['redirect', redirectIdOf(session)],
    ...['prefixes', (tracker?.prefixes ?? []).toSorted().map((prefix) => Buffer.from(prefix, 'latin1'))],
  ]);
}

/** The tracking flags in CLIENT LIST. */
export function trackingFlags({ tracker }: ClientSession): string {
  if (tracker === undefined) return '';
  return `t${tracker.isRedirectBroken ? 'R' : ''}${tracker.options.mode === 'bcast' ? 'B' : ''}`;
}
