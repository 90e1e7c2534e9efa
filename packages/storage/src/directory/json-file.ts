/** Small JSON files in a data directory. They have checksums, so that corruption cannot change the node's identity. */
import { checksum } from '../bytes/bytes.ts';
import type { Disk } from '../disk/disk.ts';
import { errnoOf, StorageError } from '../errors.ts';
import { readWholeFile, replaceWholeFile } from './whole-file.ts';

const FORMAT_VERSION = 1;

/**
 * Returns undefined if the file is missing. The checksum is verified first, because the version may be corrupt too.
 * @param hint the advice to show if the file is damaged
 * @throws {StorageError} `DIRECTORY_UNUSABLE`, `NEWER_VERSION`
 */
export async function readJsonFile(
  disk: Disk,
  directory: string,
  name: string,
  hint: string,
): Promise<Record<string, unknown> | undefined> {
  const file = `${directory}/${name}`;
  const bytes = await readWholeFile(disk, file).catch((error: unknown) => {
    throw unusable(file, `cannot read the file (${errnoOf(error)})`, 'check its owner and permissions', error);
  });
  if (bytes === undefined) return undefined;
  let value: unknown;
  try {
    value = JSON.parse(new TextDecoder().decode(bytes));
  } catch (error) {
    throw unusable(file, 'the file is damaged: not valid JSON', hint, error);
  }
  const { checksum: noted, ...body } = (typeof value === 'object' && value !== null ? value : {}) as Record<
    string,
    unknown
  >;
  if (noted !== checksumOf(body)) throw unusable(file, 'the file is damaged: checksum mismatch', hint);
  const { formatVersion, ...fields } = body;
  const version = Number(formatVersion);
  if (version !== FORMAT_VERSION) {
    throw new StorageError({
      code: 'NEWER_VERSION',
      file,
      what: 'format version',
      version,
      versionMax: FORMAT_VERSION,
    });
  }
  return fields;
}

/** Replaces the file atomically and durably. @throws {StorageError} `NO_SPACE`, `IO` */
export function replaceJsonFile(disk: Disk, directory: string, name: string, fields: object): Promise<void> {
  const body = { formatVersion: FORMAT_VERSION, ...fields };
  const text = JSON.stringify({ ...body, checksum: checksumOf(body) }, null, 2);
  return replaceWholeFile(disk, directory, name, [new TextEncoder().encode(`${text}\n`)]);
}

/** The checksum covers the parsed fields in order, so whitespace and escaping do not affect it. */
function checksumOf(body: object): number {
  return checksum(new TextEncoder().encode(JSON.stringify(body)));
}

export function unusable(file: string, problem: string, hint: string, cause?: unknown): StorageError {
  return new StorageError({ code: 'DIRECTORY_UNUSABLE', file, problem, hint }, { cause });
}
