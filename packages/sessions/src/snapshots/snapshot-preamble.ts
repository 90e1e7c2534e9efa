/** The first item of a snapshot or log range: a magic string, the format and the state machine version. */
import { decodeArray, encodeArray, Fields, unsupportedFormat } from '@holdfast/protocol';
import { type MachineVersions, upgradeRequired } from '../versions.ts';
import { damagedSnapshot } from './snapshot-items.ts';

/** The magic strings, which tell a snapshot from a log range. */
export const preambles = { state: 'holdfast state', log: 'holdfast log' } as const;
const SNAPSHOT_FORMAT = 1;

export function encodePreamble(magic: string, version: number): Uint8Array {
  return encodeArray([magic, SNAPSHOT_FORMAT, version]);
}

/** @throws {RequestError} CORRUPT, UPGRADE_REQUIRED, VALIDATION for bytes that cannot be decoded */
export function checkPreamble(magic: string, payload: Uint8Array, versions: MachineVersions): void {
  const fields = new Fields(decodeArray(payload, 'the preamble'), 'the preamble');
  if (fields.text('magic') !== magic) throw damagedSnapshot('invalid header');
  const format = fields.integer('format');
  const version = fields.integer('machine version');
  if (format !== SNAPSHOT_FORMAT) throw unsupportedFormat(`the state snapshot has unknown format ${format}`);
  if (version < versions.min || version > versions.max) throw upgradeRequired('the state snapshot', version, versions);
}
