/** The commands that list and end a user's devices. */
import { type Devices, endDevice, endOthers, listDevices } from '@holdfast/logins';
import { addressesIn, DEVICE_ID_LENGTH, deviceIn, locate } from '@holdfast/protocol';
import { type Reply, ReplyError } from '../../protocol/reply.ts';
import { textIn as bytesIn } from '../../values/text-value.ts';
import type { Database } from '../definition.ts';
import { SYNTAX_ERROR } from '../expiry-options.ts';
import { callersIn, Options, reasonIn, renamingIn, scopeIn, userIn } from './arguments.ts';
import { fail } from './failures.ts';

const repeatable = ['PREFIX', 'CALLER', 'RENAME'];
const listOptions = { PREFIX: 1, CALLER: 2 };
const endOptions = { ...listOptions, REASON: 1 };

function devicesIn(database: Database, args: readonly Buffer[], options: Options, command: string): Devices {
  const prefixes = options.all('PREFIX').flat();
  // A shorter prefix could cover another application, in which the user's ID is somebody else's.
  if (prefixes.length === 0 || prefixes.some((prefix) => !prefix.toString('latin1').endsWith('login:')))
    throw new ReplyError(`${SYNTAX_ERROR}: give the PREFIX of the application's records, which ends in login:`);
  const scopes = prefixes.map((prefix) => scopeIn(prefix, database, command));
  return { user: userIn(args[1]), scopes, callers: callersIn(options, database, command) };
}

export async function devices(database: Database, args: readonly Buffer[]): Promise<Reply> {
  const given = devicesIn(database, args, new Options(args, 2, listOptions, repeatable), 'session.devices');
  const text = (value: Uint8Array | string | null | undefined): Buffer => Buffer.from(value ?? '');
  return (await listDevices(database.requester, given).catch(fail)).map((row) => {
    const [{ id, key, state, agent, address, data, metadata }] = row;
    const addresses = addressesIn(metadata.tags);
    return [
      ...[id.slice(-DEVICE_ID_LENGTH), key.kind, state].map(text),
      Number(given.callers.some((caller) => caller.id === id)),
      row.length,
      metadata.createdAt,
      metadata.lastAccessedAt,
      ...[deviceIn(metadata.tags), agent, address].map(text),
      (addresses.length === 0 && address !== null ? [address] : addresses).map(text),
      ...[data && bytesIn(data), locate(key.recordsPrefix).key].map(text),
    ];
  });
}

export async function endOneDevice(database: Database, args: readonly Buffer[]): Promise<Reply> {
  const options = new Options(args, 3, endOptions, repeatable);
  const given = devicesIn(database, args, options, 'session.enddevice');
  const deviceId = args[2]?.toString('latin1', 0, DEVICE_ID_LENGTH + 1) ?? '';
  database.noteWrite();
  return await endDevice(database.requester, given, deviceId, reasonIn(options)).catch(fail);
}

export async function endOtherDevices(database: Database, args: readonly Buffer[]): Promise<Reply> {
  const options = new Options(args, 2, { ...endOptions, RENAME: 2 }, repeatable);
  const given = devicesIn(database, args, options, 'session.endothers');
  const newIds = new Map(options.all('RENAME').map((keys) => renamingIn(keys, database, 'session.endothers')));
  if (given.callers.length === 0)
    throw new ReplyError(`${SYNTAX_ERROR}: give the CALLER that stays logged in, or use SESSION.DELUSER`);
  if ([...newIds.keys()].some((id) => !given.callers.some((caller) => caller.id === id)))
    throw new ReplyError('ERR only the key of a CALLER can be renamed: give that key as CALLER too');
  database.noteWrite();
  return await endOthers(database.requester, given, newIds, reasonIn(options)).catch(fail);
}
