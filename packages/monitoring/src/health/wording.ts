import type { JudgedNode } from './cluster.ts';

export function nameAndAddress({ name, address }: JudgedNode): string {
  return `${name} (${address})`;
}

export function listed(words: readonly string[]): string {
  return words.length < 2 ? words.join('') : `${words.slice(0, -1).join(', ')} and ${words.at(-1)}`;
}

export function names(nodes: readonly JudgedNode[]): string {
  return listed(nodes.map(({ name }) => name));
}

/** A member's address, quoted if necessary, because operators paste suggested commands into a shell. */
export function argument({ address }: JudgedNode): string {
  return /^[\w.:-]+$/.test(address) ? address : `'${address.replaceAll("'", `'\\''`)}'`;
}

/** Identifies a member in a suggested command: by its address, or by its ID if another member has that address too. */
export function memberArgument(node: JudgedNode, nodes: readonly JudgedNode[]): string {
  const isShared = nodes.some((other) => other.address === node.address && other.nodeId !== node.nodeId);
  return isShared && node.nodeId !== undefined ? String(node.nodeId) : argument(node);
}

/** The key file option for suggested commands that write sessions to disk. Empty unless a node encrypts its data. */
export function keyOption(nodes: readonly JudgedNode[]): string {
  return nodes.some(({ info }) => info?.encryptedAtRest === true) ? ' --encryption-key-file KEYS' : '';
}

/** Formats a duration in a single unit, rounded down: `41 s`, `12 min`, `3 h`, `2 days`. */
export function duration(durationMs: number): string {
  if (durationMs < 60_000) return `${Math.floor(Math.max(0, durationMs) / 1_000)} s`;
  if (durationMs < 3_600_000) return `${Math.floor(durationMs / 60_000)} min`;
  if (durationMs < 2 * 86_400_000) return `${Math.floor(durationMs / 3_600_000)} h`;
  return `${Math.floor(durationMs / 86_400_000)} days`;
}

export function milliseconds(valueMs: number): string {
  return `${valueMs < 10 ? valueMs.toFixed(1) : Math.round(valueMs)} ms`;
}

export function percent(share: number): string {
  // Round first, or floating-point error would make `Math.ceil` turn 0.07 into 8%.
  return `${Math.ceil(Math.round(share * 10_000) / 100)}%`;
}
