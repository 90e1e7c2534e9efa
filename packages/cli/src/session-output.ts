/** How a session with its data is printed. */

import { sessionDocument, toJson } from '@holdfast/api-json';
import type { Session } from '@holdfast/protocol';
import { Option } from 'commander';
import type { Output } from './output.ts';

/** @param data the session's decoded data */
export function printSession(output: Output, session: Session, data: unknown, raw: boolean): void {
  if (output.json) {
    output.document(sessionDocument(session, data, output.wallOffsetMs));
  } else if (raw) {
    output.bytes(data instanceof Uint8Array ? data : new TextEncoder().encode(JSON.stringify(toJson(data))));
  } else {
    output.document(toJson(data));
  }
}

export function rawOption(): Option {
  const description = 'print the bytes stored with --raw: exact in a pipe or file, escaped on a terminal';
  return new Option('--raw', description).conflicts('json');
}
