export interface Device {
  /** Identifies the device for ending it. It is no credential, so a page may show it. */
  readonly id: string;
  /** `transition` stands for all of the user's logins from before the package. */
  readonly kind: 'device' | 'impersonation' | 'transition' | 'token';
  /** Such as `Firefox on Windows`, or a token's name. Like `agent` and `address`, it can be empty, and a page must escape it. */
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

/** A row of `SESSION.DEVICES`. */
export type Row = readonly [
  id: string,
  kind: Device['kind'],
  state: string,
  isCurrent: number,
  count: number,
  createdMs: number,
  usedMs: number,
  label: string,
  agent: string,
  address: string,
  addresses: readonly string[],
];

export function deviceOf(row: Row): Device {
  const [id, kind, state, isCurrent, count, createdMs, usedMs, label, agent, address, addresses] = row;
  return {
    ...{ id, kind, label, agent, address, addresses },
    createdAt: new Date(Number(createdMs)),
    lastUsedAt: new Date(Number(usedMs)),
    isCurrent: Number(isCurrent) === 1,
    isPending: state === 'pending',
    isMachine: state === 'machine',
    count: Number(count),
  };
}
