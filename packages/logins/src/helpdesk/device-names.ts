/**
 * Names the rows of a user's devices without their IDs, so that a name stays valid when its session gets a new ID. Only
 * the ID tells apart records that look alike and began in the same millisecond, so their names end in short hashes of IDs.
 */
import { createHash } from 'node:crypto';
import { invalid, type LoginState } from '@holdfast/protocol';
import type { DeviceRecord, DeviceRow } from './device-records.ts';

/** Keeps a name short enough for a URL. */
const ALIKE_MAX = 16;
const namePattern = /^(\d{1,2})-([0-9a-f]{12})(?:-(pending|machine))?((?:\.[0-9a-z]{1,11})+)((?:_[0-9a-f]{6})*)$/;

/** The parts of a row's name. */
export interface DeviceName {
  readonly db: number;
  readonly fingerprint: string;
  readonly state: LoginState | undefined;
  /** The creation times of the row's records. */
  readonly createdAt: readonly number[];
  /** Empty, or the hash of the row's first ID, and then those of the alike records in other rows. */
  readonly hashes: readonly string[];
}

/** Returns a function that names each of these rows. */
export function rowNames(rows: readonly DeviceRow[]): (row: DeviceRow) => string {
  const likenessOf = ({ db, fingerprint, metadata }: DeviceRecord) => `${db} ${fingerprint} ${metadata.createdAt}`;
  const groups = new Map<string, DeviceRecord[]>();
  for (const record of rows.flat())
    if (groups.get(likenessOf(record))?.push(record) === undefined) groups.set(likenessOf(record), [record]);
  return (row) => {
    const [first] = row;
    const { db, fingerprint, state } = first;
    const own = new Set(row);
    const alike = [...new Set(row.map(likenessOf))].flatMap((likeness) => groups.get(likeness) ?? []);
    const others = alike.filter((record) => !own.has(record)).slice(0, ALIKE_MAX);
    const times = new Set(row.map(({ metadata }) => metadata.createdAt.toString(36)));
    const name = [`${db}-${fingerprint}${state === undefined ? '' : `-${state}`}`, ...times].join('.');
    return [name, ...(others.length === 0 ? [] : [first, ...others].map(hashOf))].join('_');
  };
}

/** @throws {RequestError} VALIDATION */
export function parseName(name: string): DeviceName {
  const [, db, fingerprint, state, times = '', hashes = ''] = namePattern.exec(name) ?? [];
  const createdAt = times.split('.').flatMap((time) => (time === '' ? [] : Number.parseInt(time, 36)));
  // The error omits the name, which may be a session's ID, given by mistake.
  if (fingerprint === undefined || !createdAt.every((time) => Number.isSafeInteger(time + 1)))
    throw invalid('the device is not a name from the list of devices', 'use a name from GET /v1/devices, or all');
  return {
    db: Number(db),
    fingerprint,
    state: state as LoginState | undefined,
    createdAt,
    hashes: hashes.split('_').slice(1),
  };
}

/**
 * A folded row also covers the logins that have joined it since it was named. If a device no longer has its ID, every
 * alike record with a new ID may be that device.
 */
export function namedAmong(name: DeviceName, records: readonly DeviceRecord[]): DeviceRecord[] {
  const [own, ...others] = name.hashes;
  const alike = records.filter(
    ({ db, fingerprint, state, metadata }) =>
      db === name.db &&
      fingerprint === name.fingerprint &&
      (name.createdAt.includes(metadata.createdAt) || (state !== undefined && state === name.state)),
  );
  const unmoved = name.state === undefined ? alike.filter((record) => hashOf(record) === own) : [];
  return unmoved.length > 0 ? unmoved : alike.filter((record) => !others.includes(hashOf(record)));
}

/** Too short to reveal or confirm an ID that cannot be guessed anyway. */
function hashOf({ id }: DeviceRecord): string {
  return createHash('sha256').update(id).digest('hex').slice(0, 6);
}
