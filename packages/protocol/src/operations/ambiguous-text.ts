/**
 * Before `sinceVersion.exactText`, the state machine drops a leading byte order mark from long strings, so a write
 * could hit the wrong key. Until the cluster is upgraded, nodes refuse writes with such strings.
 */

import { containsByteOrderMark, isAmbiguousText } from '../bytes/legacy-text.ts';
import { excerpt } from '../bytes/text.ts';
import { type Failure, RequestError } from '../errors.ts';
import { sinceVersion } from '../machine-versions.ts';
import { decodeCommandBody } from './bodies.ts';
import { isClientCommandCode, operationCodes } from './lookup.ts';

/**
 * The internal commands that wrap a client's write, and so are checked too. Other internal commands must never be
 * refused, and need no check: `expire`, for example, cannot remove a live session even if an ID is altered.
 */
const carriers: ReadonlySet<number> = new Set([
  operationCodes.effects,
  operationCodes['scoped-write'],
  operationCodes['scoped-delete'],
]);

/** Why a cluster at `version` must not log a write that names this ID; undefined if it may. */
export function refuseAmbiguousId(version: number, id: string): Failure | undefined {
  return version < sinceVersion.exactText && isAmbiguousText(id) ? refusalOf(version, id) : undefined;
}

/** Why a cluster at `version` must not log this command; undefined if it may. */
export function refuseAmbiguousText(version: number, operationCode: number, body: Uint8Array): Failure | undefined {
  if (version >= sinceVersion.exactText) return undefined;
  const text = findInBody(operationCode, body);
  return text === undefined ? undefined : refusalOf(version, text);
}

function refusalOf(version: number, text: string): Failure {
  return {
    code: 'NOT_SUPPORTED',
    problem:
      `${excerpt(text.slice(1))} is preceded by a byte order mark (U+FEFF), which state machine version ${version} drops ` +
      'from IDs and names over 64 bytes: remove the mark, or finish upgrading every member',
  };
}

function findInBody(operationCode: number, body: Uint8Array): string | undefined {
  if (!isClientCommandCode(operationCode) && !carriers.has(operationCode)) return undefined;
  if (!containsByteOrderMark(body)) return undefined;
  try {
    const command = decodeCommandBody(operationCode, body);
    const isScoped = command.type === 'scoped-write' || command.type === 'scoped-delete';
    return find(command) ?? (isScoped ? findInBody(command.operationCode, command.body) : undefined);
  } catch (error) {
    // A malformed command can pass here, because the state machine will refuse it.
    if (error instanceof RequestError) return undefined;
    throw error;
  }
}

/**
 * Finds an ambiguous string anywhere in a command, even in a field that the state machine decodes correctly. All
 * commands must refuse the same IDs, or a `store` could create a session whose `delete` is refused.
 */
function find(value: unknown): string | undefined {
  if (typeof value === 'string') return isAmbiguousText(value) ? value : undefined;
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return undefined;
  for (const member of Object.values(value)) {
    const text = find(member);
    if (text !== undefined) return text;
  }
  return undefined;
}
