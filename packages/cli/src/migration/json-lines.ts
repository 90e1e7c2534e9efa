/** Writes sessions to stdout, one JSON document per line. A large collection is streamed, so memory stays bounded. */
import { membersDocument, metadataDocument, toJson } from '@holdfast/api-json';
import { decodeStored, type ListItem, textOfBytes } from '@holdfast/protocol';
import type { MemberPage, SessionReader } from '@holdfast/redis-import';
import { escapeUnicodeControls } from '../format.ts';
import type { Io } from '../io.ts';
import { ProgressLine } from './progress-line.ts';

class ReaderGone extends Error {}

/** Ends early if nobody reads stdout any more. @returns how many collections changed while they were read */
export async function writeJsonLines(io: Io, reader: SessionReader, wallOffsetMs: () => number): Promise<number> {
  // Show progress only if stderr is a terminal and stdout is redirected. Scripts parse stderr as a JSON error report.
  const progress = new ProgressLine(io, io.stderr.isTTY && !io.stdout.isTTY);
  const write = async (text: string): Promise<void> => {
    io.stdout.write(escapeUnicodeControls(text));
    await io.stdout.caughtUp();
    if (io.stdout.isGone) throw new ReaderGone();
  };
  const total = await reader.count();
  let [done, inexact] = [0, 0];
  try {
    for await (const sessions of reader.list()) {
      const types = await Promise.all(sessions.map((session) => reader.typeOf(session)));
      let lines = '';
      for (const [i, session] of sessions.entries()) {
        const head = JSON.stringify(headOf(reader, session, types[i], wallOffsetMs())).slice(0, -1);
        if (session.data !== null) {
          lines += `${head},"data":${JSON.stringify(toJson(decodeStored(session.data)))}}\n`;
          continue;
        }
        const first = await reader.members(session.id);
        // The collection was deleted or replaced after it was listed.
        if (first === undefined) inexact += 1;
        else if (!(await writeCollection(reader, session, first, lines + head, write))) inexact += 1;
        if (first !== undefined) lines = '';
      }
      await write(lines);
      done += sessions.length;
      progress.show({ phase: 'copying', done, total, pending: 0, upToDateAtMs: undefined });
    }
  } catch (error) {
    if (!(error instanceof ReaderGone)) throw error;
  } finally {
    progress.end();
  }
  return inexact;
}

function headOf(
  reader: SessionReader,
  { id, metadata }: ListItem,
  type: string | undefined,
  wallOffsetMs: number,
): object {
  const redisKey = reader.keyOf(id);
  const key = redisKey && (textOfBytes(redisKey.key) ?? toJson(redisKey.key));
  return {
    id,
    database: redisKey?.database ?? null,
    key: key ?? null,
    type: type ?? null,
    metadata: metadataDocument(metadata, wallOffsetMs),
  };
}

/** Streams a large collection as one JSON line. Returns false if the collection has changed since it was listed. */
async function writeCollection(
  reader: SessionReader,
  { id, metadata }: ListItem,
  first: MemberPage,
  head: string,
  write: (text: string) => Promise<void>,
): Promise<boolean> {
  const [open, close] = first.kind === 'hash' ? '{}' : '[]';
  await write(`${head},"data":${open}`);
  let separator = '';
  const isWhole = await reader.eachPage(id, first, async (page) => {
    const members = membersJson(id, page);
    // A page of a stream may have no entries.
    if (members === '') return;
    await write(separator + members);
    separator = ',';
  });
  const isExact = isWhole && first.revision === metadata.revision;
  await write(`${close}${isExact ? '' : ',"exact":false'}}\n`);
  return isExact;
}

/** Formats one page of a large collection, in the same JSON form as small collections, which are not paged. */
function membersJson(id: string, page: MemberPage): string {
  if (page.kind === 'hash') {
    const json = (part: Uint8Array) => JSON.stringify(toJson(decodeStored(part)));
    return page.items.map(({ name, value }) => `${json(name)}:${json(value)}`).join(',');
  }
  const query = { type: 'read-members', id, offset: 0, limit: page.items.length, stale: false } as const;
  const { items } = membersDocument(query, page);
  const members =
    page.kind === 'stream'
      ? items.filter((item) => 'fields' in item).map((entry) => [entry.id, entry.fields])
      : items.map(({ member, value, score }) => (page.kind === 'zset' ? [member, score] : (member ?? value)));
  return JSON.stringify(members).slice(1, -1);
}
