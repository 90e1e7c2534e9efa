/** Lists and ends a user's devices for an application. Each deletion requires the records of the request that asks for it. */
import type { Requester } from '@holdfast/frontend';
import { DEVICE_ID_LENGTH, isRequestError, locate, mayBeApplied, type Scope } from '@holdfast/protocol';
import { isRecorded, type RecordName, requireCallers } from './callers.ts';
import { renameRecord } from './create.ts';
import { failAsRead, isNoLogin, LoginFailure } from './failures.ts';
import { isListed, type LoginRecord, type Row, rowsOf } from './rows.ts';
import { deleteUserKeys, listUserKeys, type Reason, type Revocation, revokeKeys } from './user-keys.ts';

/** A user's records under some prefixes, and the records of the request that asks about them. */
export interface Devices {
  readonly user: string;
  readonly scopes: readonly Scope[];
  readonly callers: readonly RecordName[];
}

type Deletion = Omit<Revocation, 'type' | 'requiredIds'>;

const idsOf = (records: readonly RecordName[]): string[] => records.map(({ id }) => id);

async function readRows(requester: Requester, { user, scopes, callers }: Devices): Promise<Row<LoginRecord>[]> {
  return rowsOf(await listUserKeys(requester, user, scopes, true), idsOf(callers));
}

export async function listDevices(requester: Requester, devices: Devices): Promise<Row<LoginRecord>[]> {
  const ownIds = idsOf(devices.callers);
  return (await readRows(requester, devices)).filter((row) => isListed(row, ownIds));
}

/** Resolves to the number of records that it has deleted from the rows with this device. */
export async function endDevice(
  requester: Requester,
  devices: Devices,
  deviceId: string,
  reason: Reason,
): Promise<number> {
  const { user, callers } = devices;
  const [rows] = await Promise.all([readRows(requester, devices), requireCallers(requester, callers)]);
  const named = rows.filter((row) => row.some(({ id }) => id.slice(-DEVICE_ID_LENGTH) === deviceId)).flat();
  const steps = new Steps(requester, reason);
  const required = new Set(idsOf(callers));
  // Unlike a transaction, a deletion by user is accepted while disks are full, and gives the history its cause.
  const deletionOf = ({ id }: LoginRecord): Deletion => {
    const { db, key } = locate(id);
    return { user, db: db ?? 0, prefix: key, exceptId: null, candidateIds: [id] };
  };
  /** The caller's own records go last, and one at a time, because every other deletion requires them. */
  const end = async (records: readonly LoginRecord[]): Promise<number> => {
    let deleted = await steps.delete(records.filter(({ id }) => !required.has(id)).map(deletionOf), [...required]);
    for (const own of records.filter(({ id }) => required.has(id))) {
      deleted += await steps.delete([deletionOf(own)], [...required]);
      required.delete(own.id);
    }
    return deleted;
  };
  // The transition records go first, because the device could otherwise return under one of them.
  if (named.some(({ key }) => key.kind !== 'token'))
    await end(rows.flat().filter((record) => record.key.kind === 'transition' && !named.includes(record)));
  return end(named);
}

/**
 * Deletes the user's other records, and renames the caller's, which ends the copies of its cookie. The rename comes second, because a
 * caller whose command fails keeps its old ID. A copy can create records until then, so the deletion is repeated afterwards.
 * @param newIds the new IDs of callers' records, by their old ones
 * @returns the number of records deleted
 */
export async function endOthers(
  requester: Requester,
  { user, scopes, callers }: Devices,
  newIds: ReadonlyMap<string, string>,
  reason: Reason,
): Promise<number> {
  const steps = new Steps(requester, reason);
  const deleteAllBut = (kept: readonly string[]): Promise<number> =>
    steps.delete(
      scopes.map((scope) => ({ user, ...scope, exceptId: kept[0] ?? null })),
      kept,
    );
  const ids = await Promise.all(callers.map((caller) => currentIdOf(requester, caller, newIds.get(caller.id))));
  if (!ids.some((id) => newIds.has(id))) return deleteAllBut(ids);
  // A caller can be missing because an earlier copy of this command has just renamed it. The next steps tell.
  const deleted = await deleteAllBut(ids).catch((error) => (isNoLogin(error) ? 0 : Promise.reject(error)));
  for (const caller of callers) {
    const newId = newIds.get(caller.id);
    if (newId !== undefined) await steps.rename(caller, newId);
  }
  return deleted + (await deleteAllBut(callers.map(({ id }) => newIds.get(id) ?? id)));
}

/** A command that is sent again finds its caller under the new ID. @throws {LoginFailure} */
async function currentIdOf(requester: Requester, caller: RecordName, newId: string | undefined): Promise<string> {
  // In this order, a concurrent rename cannot make both IDs seem to exist.
  const isTaken = newId !== undefined && (await requester.meta(newId).catch(failAsRead)) !== undefined;
  if (await isRecorded(requester, caller)) {
    if (isTaken) throw new LoginFailure('new-key-exists');
    return caller.id;
  }
  if (newId !== undefined && (await isRecorded(requester, { ...caller, id: newId }))) return newId;
  throw new LoginFailure('no-login');
}

/** The writes of one command. Once one of them has changed a key, no error may say that nothing was written. */
class Steps {
  readonly #requester: Requester;
  readonly #reason: Reason;
  #written = 0;

  constructor(requester: Requester, reason: Reason) {
    this.#requester = requester;
    this.#reason = reason;
  }

  async rename(caller: RecordName, newId: string): Promise<void> {
    const isRenamed = await renameRecord(this.#requester, caller, newId).catch((error) => this.#fail([error]));
    if (!isRenamed) throw new LoginFailure('no-login');
    this.#written += 1;
  }

  /** Runs the deletions concurrently, so that they share a round of the log. */
  async delete(deletions: readonly Deletion[], requiredIds: readonly string[]): Promise<number> {
    const results = await Promise.allSettled(
      deletions.map((each) => this.#run({ type: 'revoke-keys', ...each, requiredIds })),
    );
    const deleted = results.reduce((sum, each) => sum + (each.status === 'fulfilled' ? each.value : 0), 0);
    this.#written += deleted;
    const errors = results.flatMap((each) => (each.status === 'rejected' ? [each.reason] : []));
    return errors.length > 0 ? this.#fail(errors) : deleted;
  }

  /** A deletion that names its record need not search for unindexed ones. */
  async #run(command: Revocation): Promise<number> {
    if (command.candidateIds === undefined) return deleteUserKeys(this.#requester, command, this.#reason);
    return (await revokeKeys(this.#requester, command, this.#reason)).deleted;
  }

  #fail(errors: readonly unknown[]): never {
    const error =
      errors.find((each) => isRequestError(each) && mayBeApplied(each.failure)) ??
      errors.find((each) => each instanceof LoginFailure && each.written > 0) ??
      errors[0];
    if (this.#written === 0 || isNoLogin(error)) throw error;
    throw new LoginFailure('unfinished', error instanceof LoginFailure ? (error.cause ?? error) : error, this.#written);
  }
}
