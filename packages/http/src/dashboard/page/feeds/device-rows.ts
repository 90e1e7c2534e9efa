/** A script that logs in for each call leaves many pending records, so those of one origin share a row. */
import { deviceIn, type LoginState, loginKeyOf, loginStateOf } from '@holdfast/protocol/login-records';
import { type Device, endSessions, readDevices } from './users.ts';

export interface DeviceRow {
  /** Its newest record. */
  readonly device: Device;
  readonly state: LoginState | undefined;
  /** All records that it stands for. */
  readonly records: readonly Device[];
}

/** Folds an application's pending logins with the same agent and address into one row, and likewise its machines. */
export function foldDevices(devices: readonly Device[]): DeviceRow[] {
  const groups = new Map<string, Device[]>();
  for (const device of devices) groups.set(rowKeyOf(device), [...(groups.get(rowKeyOf(device)) ?? []), device]);
  const createdMs = ({ metadata }: Device): number => Date.parse(metadata.createdAt);
  return [...groups.values()].map((records) => {
    const device = records.reduce((newest, other) => (createdMs(other) > createdMs(newest) ? other : newest));
    return { device, state: loginStateOf(device.id, device.metadata.tags), records };
  });
}

/** Also ends the logins that have joined the row since it was read. Resolves to the number that still existed. */
export async function endRow({ device, state, records }: DeviceRow): Promise<number> {
  const [{ user }, key] = [device.metadata, loginKeyOf(device.id)];
  if (state === undefined || user === null || key === undefined) return endSessions(records);
  const { items } = await readDevices({ user, prefix: key.kindPrefix });
  return endSessions([...records, ...items.filter((other) => rowKeyOf(other) === rowKeyOf(device))]);
}

function rowKeyOf({ id, metadata: { tags }, agent, address }: Device): string {
  const state = loginStateOf(id, tags);
  return JSON.stringify(state ? [state, loginKeyOf(id)?.kindPrefix, agent ?? deviceIn(tags), address] : id);
}
