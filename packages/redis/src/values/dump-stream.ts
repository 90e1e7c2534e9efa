/** Checks that the rows of a stream in a RESTORE payload agree with each other, as stream commands assume. */
import {
  type CollectionMember,
  checkStreamRow,
  decodeStreamRow,
  type StreamRow,
  streamRowName,
  streamSection,
  streamTypeOfName,
} from '@holdfast/protocol';

/** Half of what a row can hold, so that a restored stream can still number new groups and consumers. */
const NEXT_NUMBER_MAX = 2 ** 45;

/**
 * Why the rows are not a stream, or undefined if they are.
 * @param step called for each row with its size, to limit the time
 * @throws {RequestError} VALIDATION for a malformed row
 */
export function streamProblem(
  members: readonly CollectionMember[],
  step: (sizeBytes: number) => void,
): string | undefined {
  const rows: StreamRow[] = [];
  const entries: Uint8Array[] = [];
  let previous: Uint8Array | undefined;
  for (const member of members) {
    if (previous !== undefined && Buffer.compare(previous, member.name) >= 0) return 'the stream is out of order';
    previous = member.name;
    step(member.value.length);
    if (streamTypeOfName(member.name) !== 'entry') rows.push(decodeStreamRow(member));
    else if (checkStreamRow(member) === 'entry') entries.push(member.name);
  }
  const [head] = rows;
  if (head?.type !== 'head' || head.nextNumber > NEXT_NUMBER_MAX) return 'the stream has no valid head';
  const isUpTo = (name: Uint8Array | undefined, id: bigint): boolean | undefined =>
    name && Buffer.compare(name, streamRowName(streamSection('entry'), id)) <= 0;
  if (isUpTo(entries[0], 0n) === true || isUpTo(entries.at(-1), head.lastId) === false)
    return 'the ID of an entry is out of range';
  return areGroupsConsistent(rows, head.nextNumber) ? undefined : 'the consumer groups of the stream are inconsistent';
}

/**
 * Whether each group and consumer has its own number, each consumer has a group, and each pending entry has a consumer
 * that lists it, and lists no others.
 */
function areGroupsConsistent(rows: readonly StreamRow[], nextNumber: number): boolean {
  const numbered = new Map<number, 'group' | 'consumer'>();
  const consumers = new Map<string, number>();
  const owned = new Set<string>();
  // The rows are sorted, so all groups come before all consumers.
  for (const row of rows) {
    if (row.type === 'owned') owned.add(`${row.consumer} ${row.id}`);
    if (row.type !== 'group' && row.type !== 'consumer') continue;
    if (row.number >= nextNumber || numbered.has(row.number)) return false;
    numbered.set(row.number, row.type);
    if (row.type === 'group') continue;
    if (numbered.get(row.group) !== 'group') return false;
    consumers.set(`${row.group} ${row.name.toString('latin1')}`, row.number);
  }
  for (const row of rows) {
    if (row.type !== 'pending') continue;
    const consumer = consumers.get(`${row.group} ${row.consumer.toString('latin1')}`);
    if (consumer === undefined || !owned.delete(`${consumer} ${row.id}`)) return false;
  }
  return owned.size === 0;
}
