import type { SourcePatch } from '../patching/source-patch.ts';
import type { PlantedBug } from './planted-bug.ts';
import { wrongReplies } from './settings.ts';

const commands = 'packages/sessions/src/commands';
const deletions = 'packages/sessions/src/policies/final-deletions.ts';
const tombstones = 'packages/sessions/src/restore/tombstones.ts';
const keyspace = 'packages/redis/src/execution/keyspace.ts';
const skips = 'packages/replica/src/writes/skipped-writes.ts';
const guard = 'packages/redis/src/execution/policy-guard.ts';

function trap(name: string, breaks: string, ...patches: SourcePatch[]): PlantedBug {
  const foundBy = [
    ...wrongReplies,
    'dropped writes are counted',
    'no lock on a deleted key',
    'a node stops only for its disk',
  ];
  return { name: `policy: ${name}`, source: 'a trap in the design of policies', breaks, patches, foundBy };
}

/** Only one focus refreshes sessions, so the search uses its workload in every seed. */
function skipTrap(name: string, breaks: string, nodes: number, ...patches: SourcePatch[]): PlantedBug {
  const faults = ['throttled-disk', 'stream-reset'] as const;
  const options = { workload: 'refreshes', nodes, proxies: 2, seconds: 4, faults, faultEveryMs: 300 } as const;
  return { ...trap(`touch-after: ${name}`, breaks, ...patches), options };
}

/** The ways in which a policy can go wrong. */
export const policyBugs: readonly PlantedBug[] = [
  trap('the tombstone of a key written once ends with its TTL', 'a logout is undone after the expiry', {
    file: tombstones,
    find: 'Math.max(tombstone.untilMs, timeMs + Math.max(tombstoneRetention.value, stayDeletedMs))',
    replace: 'tombstone.untilMs',
  }),
  trap('an expiry is a deletion', 'a returning visitor is locked out', {
    file: deletions,
    find: '    if (!isLive(record, timeMs)) return undefined;\n',
    replace: '',
  }),
  trap('the overlay forgets a deletion', 'a pipeline reads a value that was dropped', {
    file: `${commands}/overlay.ts`,
    find: 'this.#isDeleted.get(id) ?? ',
    replace: '',
  }),
  trap('the keyspace forgets a deletion', 'DEL and SET in one script create the key', {
    file: guard,
    find: '(key.isDeleted || this.#policies.staysDeleted(id))',
    replace: 'this.#policies.staysDeleted(id)',
  }),
  trap('a counter does not ask', 'an increment creates a deleted key', {
    file: `${commands}/field-commands.ts`,
    find: 'admitCreation(context, id, idHash, false)',
    replace: 'true',
  }),
  trap('regenerate does not ask', 'a session moves to a deleted ID', {
    file: `${commands}/move-commands.ts`,
    find: '  admitCreation(context, newId, idHash, true);\n',
    replace: '',
  }),
  trap('loading a collection does not ask', 'an import is told that it has stored the members of a deleted key', {
    file: `${commands}/load-members-command.ts`,
    find: '  admitCreation(context, id, hashId(id), true);\n',
    replace: '',
  }),
  trap('a replaced destination is deleted', 'RENAME onto an existing key loses the value', {
    file: keyspace,
    find: '    this.delete(to);\n    this.set(to, value, this.expiresAt(from));',
    replace: `    this.delete(to);
    this.endCommand({ command: { name: 'del' } } as never);
    this.set(to, value, this.expiresAt(from));`,
  }),
  trap('housekeeping is a deletion', 'a key that an import or a cache has removed cannot be created again', {
    file: deletions,
    find: ' || record.tags.includes(HOUSEKEEPING_TAG)',
    replace: '',
  }),
  trap('a transaction cannot replace a session', 'an import loses every key that it updates', {
    file: `${commands}/draft.ts`,
    find: '    return this.#context.changes.policyKeepingDeleted(id, idHash);',
    replace: `    const before = this.#context.changes.peek(id, idHash);
    const policy = before && this.#context.deletions.policyOfRemoval(before, this.#context.times.timeMs);
    const isRemoved = policy !== undefined && this.peek(id, idHash) === undefined;
    return isRemoved ? policy : this.#context.changes.policyKeepingDeleted(id, idHash);`,
  }),
  trap('any cutoff drops every final tombstone', 'logouts after the cutoff are undone', {
    file: tombstones,
    find: 'lastRevisionOf(tombstone) <= cutoffRevision',
    replace: '(tombstone.isFinal || lastRevisionOf(tombstone) <= cutoffRevision)',
  }),
  trap('a restore forgets that a deletion is final', 'a request that outlasts the restore undoes a logout', {
    file: 'packages/sessions/src/restore/merge-rule.ts',
    find: 'tombstones.missed(',
    replace: 'tombstones.removed(',
  }),
  trap('a lock is granted on a deleted key', 'two callers of SET NX both succeed', {
    file: guard,
    find: 'isConditional(call) || ',
    replace: '',
  }),
  trap('a job is dropped', 'a push to an emptied queue is acknowledged and lost', {
    file: guard,
    find: 'mayBeQueue(key) || ',
    replace: '',
  }),
  trap('SET clears the user', 'a deletion by user misses the session', {
    file: `${commands}/session-commands.ts`,
    find: '(keepsLabels || keepsUser(context, command, live))',
    replace: 'keepsLabels',
  }),
  trap('SET and RENAME clear the user', 'a session escapes a deletion by user when its ID changes', {
    file: keyspace,
    find: 'key.labels = user ? { user, tags: [], lifetimeMs: null } : undefined;',
    replace: 'key.labels = undefined;',
  }),
  skipTrap(
    'a retry is skipped',
    'its first attempt is applied after the reply',
    1,
    {
      file: 'packages/frontend/src/requests/native-intake.ts',
      find: 'this.#wire.isFirstAttempt === true && ',
      replace: '',
    },
    // The client would retry a skipped write whose earlier attempt is in doubt.
    {
      file: 'packages/protocol/src/retry-policy.ts',
      find: "  if (isRetryable(failure)) return 'retry';",
      replace:
        "  if (isRetryable(failure)) return 'retry';\n  if ('reason' in failure && failure.reason === 'skipped') return 'report';",
    },
    // The node that has the first attempt would find it among its pending writes.
    { file: skips, find: ' || this.#mayBePending(key)', replace: '' },
  ),
  skipTrap('a skip trusts the local state', 'a skipped write hides a concurrent change or a logout', 3, {
    file: skips,
    find: '    let isSkipped = false;\n',
    replace: '    if (write.id) return done(true) === undefined;\n    let isSkipped = false;\n',
  }),
  skipTrap('a skip postpones without a limit', 'a session in use expires', 1, {
    file: skips,
    find: ' && postponedMs < allowedMs',
    replace: '',
  }),
  skipTrap('a shorter expiry is skipped', 'a session outlives its TTL', 1, {
    file: skips,
    find: 'postponedMs >= 0 && ',
    replace: '',
  }),
];
