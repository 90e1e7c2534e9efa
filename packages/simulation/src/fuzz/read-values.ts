/**
 * Fuzzes streams and HyperLogLogs, whose bytes a client or backup can forge. They have no checksum, so a mutated value
 * may be valid. Every command on it must return a reply or an error reply, and never throw.
 */
import { isDeepStrictEqual } from 'node:util';
import { rootPrincipal } from '@holdfast/frontend';
import { decodeStreamRow, encodeStreamRow, invalid, packedStreamEntries } from '@holdfast/protocol';
import { newCollection } from '@holdfast/sessions';
import { History } from '../model/history.ts';
import { PlainKeyspace } from '../model/plain-keyspace.ts';
import { UnitRun } from '../model/redis-units.ts';
import type { Resp } from '../redis/resp-client.ts';
import type { FuzzReader } from './reader.ts';

const PAGE_BYTES = 128;
export const STREAM_WRITES = `xadd s 1-1 a b|xadd s 2-1 \xff c d e|xadd s 3-1 a b|xadd s 4-1 a b|xgroup CREATE s g 0|xgroup CREATE s h $
  xreadgroup GROUP g ann COUNT 2 STREAMS s >|xreadgroup GROUP g bob COUNT 1 STREAMS s >|xdel s 1-1`;
export const STREAM_COMMANDS = `xrange s - +|xrevrange s + -|xread STREAMS s +|xinfo STREAM s FULL|xinfo CONSUMERS s g|xpending s g
  xpending s g - + 9 ann|xadd s * a b|xreadgroup GROUP g ann STREAMS s 0|xreadgroup GROUP g eve STREAMS s >|xack s g 3-1
  xclaim s g bob 0 2-1|xautoclaim s g ann 0 0 COUNT 2|xgroup DELCONSUMER s g ann|xgroup CREATE s i 0|xdel s 2-1
  xtrim s MAXLEN 1|xsetid s 9-9|xgroup DESTROY s g|xinfo GROUPS s`;

function run(keyspace: PlainKeyspace, lines: string): Resp[] {
  const commands = lines.split(/[|\n] */).map((line) => line.split(' '));
  const unit = { principal: rootPrincipal('fuzz'), database: 0, commands, isTransaction: true };
  return new UnitRun(keyspace, unit, true).expect(undefined) as Resp[];
}

/** A test keyspace that keeps its only stream in the production storage format. */
class PagedKeyspace extends PlainKeyspace {
  readonly rows = newCollection('stream', PAGE_BYTES);

  override streamAt(): ReturnType<PlainKeyspace['streamAt']> {
    return { collection: this.rows, apply: (change) => this.rows.apply(change), onRead: () => {} };
  }
}

/**
 * Fuzzes the rows that store a stream's entries and consumer groups. Each row's name and value are mutated as separate
 * files.
 */
export function streamReader(name: string): FuzzReader {
  const good = new PagedKeyspace(new History().at());
  run(good, STREAM_WRITES);
  const written = [...good.rows.range(0, good.rows.size)];
  if (run(good, STREAM_COMMANDS).some((reply) => reply instanceof Error))
    throw new Error('a command on the intact stream failed');
  const parts = ['name', 'value'] as const;
  return {
    name,
    files: new Map(
      written.flatMap((row, at) => parts.map((part) => [`${part} ${at}`, new Uint8Array(row[part])] as const)),
    ),
    async attempt(files) {
      const keyspace = new PagedKeyspace(new History().at());
      const bytes = (path: string): Uint8Array => files.get(path) as Uint8Array;
      const members = written.map((_, at) => ({ name: bytes(`name ${at}`), value: bytes(`value ${at}`), score: 0 }));
      for (const member of members) keyspace.rows.apply({ type: 'put', ...member });
      // Reading a stream as one value uses `packedStreamEntries`, which must not throw on damaged rows.
      Array.from(packedStreamEntries(keyspace.rows));
      run(keyspace, STREAM_COMMANDS);
      const rows = members.map(decodeStreamRow);
      return isDeepStrictEqual(rows.map(encodeStreamRow).map(decodeStreamRow), rows)
        ? undefined
        : 'a row changes when it is written again';
    },
  };
}

export function hyperLogLogReader(name: string, elements: number): FuzzReader {
  const good = new PlainKeyspace(new History().at());
  run(good, `pfadd h ${[...Array(elements).keys()].join(' ')}`);
  return {
    name,
    files: new Map([['value', new Uint8Array(good.string('h') ?? [])]]),
    async attempt(files) {
      const keyspace = new PlainKeyspace(new History().at());
      keyspace.set('h', Buffer.from(files.get('value') ?? []));
      const [count, , copied, , again] = run(keyspace, 'pfcount h h|pfmerge copy h|pfcount copy|pfadd h x|pfadd h x');
      if (!(count instanceof Error)) return count === copied && again === 0 ? undefined : 'a register was lost';
      if (keyspace.written.length > 1) return 'a command has written despite the damage';
      throw invalid(count.message, 'delete the key');
    },
  };
}
