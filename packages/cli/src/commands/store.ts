/** `store ID [JSON|-|@FILE]`: creates or replaces one session. */
import { checkCommand, storeCommand as commandOfStore, limits } from '@holdfast/protocol';
import { Argument, type Command, Option } from 'commander';
import { type WriteOptions, withClient, writeCommand, writeOptions } from '../command.ts';
import type { Io } from '../io.ts';
import { printChange } from '../metadata.ts';
import { collect, definedOf, durationOption, integerOption } from '../parse.ts';
import { type DatabaseOptions, databaseOption, idOf } from '../session-ids.ts';
import { type UserLimitOptions, userLimitOf, withUserLimitOptions } from '../user-limit-options.ts';
import { readValue } from '../value-input.ts';

interface StoreOptions extends WriteOptions, UserLimitOptions, DatabaseOptions {
  readonly ttl?: number;
  readonly lifetime?: number;
  readonly user?: string;
  readonly tag?: readonly string[];
  readonly ifAbsent?: true;
  readonly ifRevision?: number;
  readonly keepTtl?: true;
  readonly raw?: true;
}

export function storeCommand(io: Io): Command {
  const store = writeCommand(io, 'store')
    .description(
      `Creates or replaces a session. Its user, tags and time to live are also replaced, or cleared if omitted; use --keep-ttl to keep them. Under a policy, a string keeps the user. Limits: id ${limits.idBytesMax} bytes, value 8 MiB, ${limits.tagsMax} tags of ${limits.tagBytesMax} bytes.`,
    )
    .argument('<id>', 'session id')
    .addOption(databaseOption())
    .addArgument(new Argument('[value]', 'JSON, @FILE, or - for standard input (the default when piped)'))
    .option('--ttl <duration>', 'expire this long after the last store or touch', durationOption('--ttl', 1))
    .option(
      '--lifetime <duration>',
      "maximum lifetime, measured from the session's creation",
      durationOption('--lifetime', 1),
    )
    .option('--user <user>', 'user who owns the session');
  return withUserLimitOptions(store)
    .option('--tag <tag>', 'add a tag (repeatable)', collect)
    .option('--if-absent', 'only if the session does not exist')
    .addOption(
      new Option('--if-revision <n>', 'only if the session is at this revision')
        .argParser(integerOption('--if-revision', 0, Number.MAX_SAFE_INTEGER))
        .conflicts('ifAbsent'),
    )
    .addOption(
      new Option('--keep-ttl', 'keep the expiry, user and tags of the existing session').conflicts([
        'ttl',
        'lifetime',
        'user',
        'tag',
      ]),
    )
    .option('--raw', 'store raw bytes instead of parsing JSON')
    .action(async (given: string, value: string | undefined, options: StoreOptions) => {
      const id = idOf(given, options);
      const { ttl: ttlMs, lifetime: lifetimeMs, user, tag: tags, ifAbsent, ifRevision, keepTtl } = options;
      const limit = userLimitOf(options);
      const userLimit = limit?.prefix ? { ...limit, prefix: idOf(limit.prefix, options) } : limit;
      const settings = definedOf({ ttlMs, lifetimeMs, user, tags, userLimit, ifAbsent, ifRevision, keepTtl });
      const command = commandOfStore(id, new Uint8Array(), settings);
      // Validate the options first, so that an invalid command fails before reading input or connecting.
      checkCommand(command);
      const data = await readValue(io, value, { raw: options.raw === true, json: options.json });
      await withClient(io, options, async (client, output) => {
        const complete = { ...command, data: client.encodeValue(data) };
        checkCommand(complete);
        const metadata = await client.execute<'store'>(complete, writeOptions(options));
        printChange(output, 'stored', id, metadata);
      });
    });
}
