/** How a session's metadata is printed. */

import { itemDocument } from '@holdfast/api-json';
import { formatDuration } from '@holdfast/base';
import type { SessionMetadata } from '@holdfast/protocol';
import { type Cell, type Output, size, text } from './output.ts';
import { idCell } from './session-ids.ts';

const none: Cell = { human: 'none', plain: '' };

export function printMetadata(output: Output, id: string, metadata: SessionMetadata): void {
  if (output.json) {
    output.document(itemDocument({ id, metadata }, output.wallOffsetMs));
    return;
  }
  output.fields([
    ['id', idCell(id)],
    ['createdAt', output.logTime(metadata.createdAt)],
    ['lastAccessedAt', output.logTime(metadata.lastAccessedAt)],
    ['expiresAt', output.logTime(metadata.expiresAt)],
    ['ttlMs', duration(metadata.ttlMs)],
    ['lifetimeMs', duration(metadata.lifetimeMs)],
    ['sizeBytes', size(metadata.sizeBytes)],
    ['accessCount', text(metadata.accessCount)],
    ['revision', text(metadata.revision)],
    ['user', metadata.user === null ? none : text(metadata.user)],
    ['tags', metadata.tags.length === 0 ? none : text(metadata.tags.join(', '))],
  ]);
}

function duration(durationMs: number | null): Cell {
  return durationMs === null ? none : { human: formatDuration(durationMs), plain: `${durationMs}` };
}

/** Prints one line about a session that was just changed: `stored ID  revision 3, 12 B, expires …`. */
export function printChange(output: Output, verb: string, id: string, metadata: SessionMetadata): void {
  if (output.json) {
    output.document(itemDocument({ id, metadata }, output.wallOffsetMs));
    return;
  }
  const expiry = output.logTime(metadata.expiresAt);
  if (!output.isTTY) {
    output.line([idCell(id).plain, metadata.revision, metadata.sizeBytes, expiry.plain].join('\t'));
    return;
  }
  const parts = [`revision ${metadata.revision}`, size(metadata.sizeBytes).human];
  parts.push(metadata.expiresAt === null ? 'does not expire' : `expires ${expiry.human}`);
  output.line(`${verb} ${idCell(id).human}  ${parts.join(', ')}`);
}
