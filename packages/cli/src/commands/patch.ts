/** `patch ID JSON` and `save ID JSON --base-revision N`: change top-level fields of one session. */

import { metadataDocument } from '@holdfast/api-json';
import { type ConflictPolicy, patchCommand as commandOfPatch, saveCommand as commandOfSave } from '@holdfast/protocol';
import { Argument, type Command, Option } from 'commander';
import { sendWrite, type WriteOptions, writeCommand } from '../command.ts';
import type { Io } from '../io.ts';
import { printChange } from '../metadata.ts';
import { text } from '../output.ts';
import { collect, definedOf, durationOption, integerOption, usageError } from '../parse.ts';
import { type DatabaseOptions, databaseOption, idOf } from '../session-ids.ts';
import { readValue } from '../value-input.ts';

interface FieldOptions extends WriteOptions, DatabaseOptions {
  readonly unset?: readonly string[];
}
interface PatchOptions extends FieldOptions {
  readonly ifRevision?: number;
}
interface SaveOptions extends FieldOptions {
  readonly baseRevision: number;
  readonly conflict: ConflictPolicy;
  readonly ttl?: number;
  readonly lifetime?: number;
}

export function patchCommand(io: Io): Command {
  return fieldCommand(io, 'patch')
    .description('Sets top-level fields of a session from a JSON object. Other fields and the expiry are unchanged.')
    .option('--if-revision <n>', 'only if the session is at this revision', revisionOption('--if-revision'))
    .action(async (given: string, value: string | undefined, options: PatchOptions) => {
      const id = idOf(given, options);
      const set = await readFields(io, value, options);
      const command = commandOfPatch(id, { set, unset: options.unset ?? [] }, options.ifRevision);
      await sendWrite(io, options, command, (output, metadata) => printChange(output, 'patched', id, metadata));
    });
}

export function saveCommand(io: Io): Command {
  return fieldCommand(io, 'save')
    .description(
      'Saves the fields that changed since the session was read, preserving concurrent changes to other fields. ' +
        'If the session has since been deleted, reports that nothing was saved and exits with 0.',
    )
    .requiredOption('--base-revision <n>', 'revision at which the session was read', revisionOption('--base-revision'))
    .addOption(
      new Option('--conflict <policy>', 'how to resolve concurrent changes to the same field')
        .choices(['merge', 'last-write', 'reject'])
        .default('merge'),
    )
    .option('--ttl <duration>', 'set a new time to live', durationOption('--ttl', 1))
    .option(
      '--lifetime <duration>',
      "maximum lifetime, measured from the session's creation",
      durationOption('--lifetime', 1),
    )
    .action(async (given: string, value: string | undefined, options: SaveOptions) => {
      const id = idOf(given, options);
      const set = await readFields(io, value, options);
      const { baseRevision, conflict, ttl, lifetime } = options;
      const ends = definedOf({ ttlMs: ttl, lifetimeMs: lifetime });
      const changes = { set, unset: options.unset ?? [] };
      const command = commandOfSave(id, baseRevision, changes, { ...ends, conflict });
      await sendWrite(io, options, command, (output, { metadata, conflicts }) => {
        const saved = metadata !== null;
        if (output.json) {
          output.document({
            id,
            saved,
            conflicts,
            metadata: saved ? metadataDocument(metadata, output.wallOffsetMs) : null,
          });
        } else if (saved) {
          printChange(output, 'saved', id, metadata);
          if (conflicts > 0) output.hint(`${conflicts} of the fields had been changed concurrently`);
        } else {
          output.line(output.isTTY ? `dropped: session ${text(id).human} is gone` : `${text(id).plain}\tdropped`);
        }
      });
    });
}

function fieldCommand(io: Io, name: string): Command {
  return writeCommand(io, name)
    .argument('<id>', 'session id')
    .addOption(databaseOption())
    .addArgument(new Argument('[fields]', 'a JSON object, @FILE, or - for standard input (the default when piped)'))
    .option('--unset <field>', 'remove this field (repeatable)', collect);
}

/** Reads the fields to set, which are optional if `--unset` is given. */
async function readFields(
  io: Io,
  value: string | undefined,
  { unset, json }: FieldOptions,
): Promise<Record<string, unknown>> {
  if (value === undefined && unset !== undefined) return {};
  const fields = await readValue(io, value, { json });
  if (typeof fields === 'object' && fields !== null && !Array.isArray(fields)) return { ...fields };
  throw usageError('the fields are not a JSON object', 'write them as \'{"field": value}\'');
}

function revisionOption(name: string): (value: string) => number {
  return integerOption(name, 0, Number.MAX_SAFE_INTEGER);
}
