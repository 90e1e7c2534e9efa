/** The process that has locked a directory. Its PID is meaningful only on that host or in that container. */
export interface LockHolder {
  readonly host: string;
  readonly pid: number;
  /** ISO 8601, by the holder's clock. */
  readonly since: string;
}

/** Parses a lock's `holder` file. Undefined if it is incomplete, as when a new holder is still writing it. */
export function decodeHolder(text: string): LockHolder | undefined {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return undefined;
  }
  if (typeof value !== 'object' || value === null) return undefined;
  const { host, pid, since } = value as Partial<Record<keyof LockHolder, unknown>>;
  const isWhole = typeof host === 'string' && typeof pid === 'number' && typeof since === 'string';
  return isWhole ? { host, pid, since } : undefined;
}
