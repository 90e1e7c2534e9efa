/** Turns a user's records into the rows of a page of devices. */

export interface Device {
  /** Identifies the device for `end`. It is no credential, so a page may show it. */
  readonly id: string;
  /** `transition` stands for all of the user's logins from before the package. */
  readonly kind: 'device' | 'impersonation' | 'transition';
  /** Such as `Firefox on Windows`. Like `agent` and `address`, it can be empty, and a page must escape it. */
  readonly label: string;
  /** The `User-Agent` header of the login. */
  readonly agent: string;
  /** The address of the login. */
  readonly address: string;
  /** The last three addresses from which it was used, the newest first. */
  readonly addresses: readonly string[];
  readonly createdAt: Date;
  readonly lastUsedAt: Date;
  readonly isCurrent: boolean;
  /** The login's cookie has not come back yet, as a script's never does. It has evicted no device. */
  readonly isPending: boolean;
  /** The application has marked the login with `markAsMachine`, so it is outside the limit. */
  readonly isMachine: boolean;
  /** How many logins it stands for. Pending logins with the same agent and address are one device, and so are a machine's. */
  readonly count: number;
}

/** A row of `SESSION.LIST`. */
export type Row = readonly [
  key: string,
  createdMs: number,
  usedMs: number,
  value: string | null,
  label: string | null,
  state: string | null,
  addresses: readonly string[],
];

export function deviceOf(id: string, row: Row, isCurrent: boolean): Device {
  const [, createdMs, usedMs, value, label, state, addresses] = row;
  const { agent, address } = detailsOf(value);
  return {
    id,
    kind: id.startsWith('t') ? 'transition' : id.startsWith('i') ? 'impersonation' : 'device',
    label: label ?? '',
    agent,
    address,
    addresses: addresses.length === 0 && address !== '' ? [address] : addresses,
    createdAt: new Date(Number(createdMs)),
    lastUsedAt: new Date(Number(usedMs)),
    isCurrent,
    isPending: state === 'pending',
    isMachine: state === 'machine',
    count: 1,
  };
}

function detailsOf(value: string | null): Pick<Device, 'agent' | 'address'> {
  try {
    const { agent, address } = JSON.parse(value ?? '');
    return { agent: String(agent ?? ''), address: String(address ?? '') };
  } catch {
    // Somebody else's value must not hide a device from its user.
    return { agent: '', address: '' };
  }
}

/** Records with the same group are one row. */
export function groupOf({ id, isCurrent, isPending, isMachine, agent, address }: Device): string {
  return (isPending || isMachine) && !isCurrent ? JSON.stringify([isPending, agent, address]) : id;
}

/** @param records oldest first, as the result is. A group has the ID and the times of its newest record. */
export function folded(records: readonly Device[]): Device[] {
  const rows = new Map<string, Device>();
  for (const record of records.filter((one) => !isUnusedTransition(one))) {
    const group = groupOf(record);
    const count = (rows.get(group)?.count ?? 0) + 1;
    rows.delete(group);
    rows.set(group, { ...record, count });
  }
  return [...rows.values()];
}

/** The transition gives every account a record, even one that nobody is logged in to. */
function isUnusedTransition({ kind, isCurrent, createdAt, lastUsedAt }: Device): boolean {
  return kind === 'transition' && !isCurrent && lastUsedAt <= createdAt;
}
