// Tier: short
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import {
  legacyLimits,
  limits,
  PATTERN_BYTES_MAX,
  PATTERN_ELEMENTS_MAX,
  POLICIES_MAX,
  STAY_DELETED_MS_MAX,
} from '../../packages/protocol/src/index.ts';
import {
  CHANGED_MEMBERS_MAX,
  KEY_BYTES_MAX,
  MESSAGE_BYTES_MAX,
  REQUEST_BYTES_MAX,
  WRITTEN_KEYS_MAX,
} from '../../packages/redis/src/protocol/limits.ts';

const read = (path: string) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');
const count = (value: number) => value.toLocaleString('en-US');
const years = (ms: number) => `${ms / 365 / 86_400_000} years`;

function size(bytes: number): string {
  if (bytes < 1_024) return `${bytes} bytes`;
  return bytes < 1_048_576 ? `${bytes / 1_024} KiB` : `${bytes / 1_048_576} MiB`;
}

/** A module's private constant: a number, or a product of numbers. */
function constant(module: string, name: string): number {
  const source = read(`packages/${module.replace('/', '/src/')}.ts`);
  const product =
    new RegExp(`const ${name} = ([\\d_ *]+);`).exec(source)?.[1] ?? assert.fail(`${module} lacks ${name}`);
  return product.split('*').reduce((value, factor) => value * Number(factor.replaceAll('_', '')), 1);
}

function limitsInCode(): Record<string, string> {
  const luaMs = (file: string, ticks: string) =>
    constant(file, ticks) * constant('redis/lua/time-limit', 'DEFAULT_TICK_MS');
  const tokens = 'protocol/operations/cluster/tokens';
  return {
    'Session ID': size(limits.idBytesMax),
    'ID with a user, or regenerated': size(limits.userSessionIdBytesMax),
    'Value or member': size(limits.valueBytesMax),
    [`Fields or members of a value over ${size(legacyLimits.valueBytesMax)}`]: count(limits.largeValueMembersMax),
    'Items in a value, at all levels': count(limits.valueItemsMax),
    'Nesting, client': count(limits.valueLevelsMax),
    'Nesting, HTTP and CLI': count(constant('api-json/read-json', 'DEPTH_MAX')),
    'User name': size(limits.userBytesMax),
    Tags: `${limits.tagsMax}, each ${size(limits.tagBytesMax)}`,
    'TTL, lifetime': years(limits.ttlMsMax),
    'Per-user session limit': count(limits.sessionsPerUserMax),
    'Encoded command': size(limits.commandBytesMax),
    'IDs per delete': count(limits.idsPerCommandMax),
    'Fields per patch': `${count(limits.fieldsPerCommandMax)}, names ${size(limits.fieldBytesMax)}`,
    'Operations or guards per transaction': count(limits.txnOperationsMax),
    'Sessions of a user deleted atomically': count(limits.sessionsPerUserMax),
    'Value returned by `take`': size(limits.takeBytesMax),
    'List page': `${count(limits.listLimitMax)} sessions or ${size(limits.listPageBytesMax)}`,
    'HTTP URL and headers': size(constant('http/http-listener', 'HEAD_BYTES_MAX')),
    Key: size(KEY_BYTES_MAX),
    Request: size(REQUEST_BYTES_MAX),
    Transaction: [
      size(limits.transactionBytesMax),
      `${count(constant('redis/connection/transaction', 'COMMANDS_MAX'))} commands`,
    ].join(', '),
    'Buffered pipeline': size(constant('redis/connection/client-socket', 'PIPELINE_BYTES_MAX')),
    Reply: size(constant('redis/protocol/limits', 'REPLY_BYTES_MAX')),
    'Pub/sub message': size(MESSAGE_BYTES_MAX),
    'Lua source': size(constant('redis/commands/scripts', 'SCRIPT_BYTES_MAX')),
    'Lua execution': `${luaMs('redis/lua/time-limit', 'BASE_TICKS')} to ${luaMs('redis/execution/stalls', 'STALL_TICKS_MAX')} ms, ${constant('redis/lua/lua-vm', 'MEMORY_MIB')} MiB`,
    'Keys changed by one atomic write': count(WRITTEN_KEYS_MAX),
    'Members changed by one atomic write': count(CHANGED_MEMBERS_MAX),
    'Members read by one command': [
      count(constant('redis/commands/collections/work-limit', 'VISITED_MEMBERS_MAX')),
      size(constant('redis/commands/collections/work-limit', 'VISITED_BYTES_MAX')),
    ].join(', '),
    'Members in `DUMP` or `RESTORE`': count(constant('redis/values/dump-payload', 'DUMPED_MEMBERS_MAX')),
    'Members of a collection': count(limits.collectionMembersMax),
    'Size of a collection': size(limits.collectionBytesMax),
    'Keys listed inside a script or transaction': count(constant('redis/execution/leader', 'LISTED_KEYS_MAX')),
    'Keys watched by one connection': count(constant('redis/commands/transactions', 'WATCHED_KEYS_MAX')),
    'New values held by a script or transaction': size(constant('redis/execution/memory-use', 'NEW_BYTES_MAX')),
    'Connection replies in one transaction': size(constant('redis/connection/transaction', 'DEFERRED_BYTES_MAX')),
    'Data read and written by one atomic write': size(limits.commandWorkBytesMax),
    'Data in the events of one write': size(limits.eventDataBytesPerCommandMax),
    'Work of one log entry': size(limits.entryWorkBytesMax),
    'Connections per node': [
      `${count(2 ** 30 / 8 / constant('frontend/resources/connection-limits', 'NATIVE_BYTES'))} native per GiB`,
      `${count(constant('http/http-listener', 'CONNECTIONS_MAX'))} HTTP`,
      `${count(constant('redis/redis-listener', 'CONNECTIONS_MAX'))} Redis`,
    ].join(', '),
    Shards: count(limits.shardsMax),
    Tokens: count(constant(tokens, 'TOKENS_MAX')),
    'Token prefix': size(constant(tokens, 'PREFIX_BYTES_MAX')),
    'Token validity': years(constant(tokens, 'VALID_MS_MAX')),
    Quotas: count(constant('protocol/operations/cluster/quotas', 'QUOTAS_MAX')),
    Policies: `${POLICIES_MAX}, for up to ${STAY_DELETED_MS_MAX / 86_400_000} days`,
    'Pattern of a policy': `${size(PATTERN_BYTES_MAX)}, which compares ${size(PATTERN_ELEMENTS_MAX)}`,
  };
}

describe('the limits in the manual', () => {
  it('match the code, row by row', () => {
    const rows = [...read('docs/reference/limits.md').matchAll(/^\| (\w.*?) *\| (.*?) *\|$/gm)]
      .map(([, name, limit]) => [name, limit])
      .filter(([, limit]) => limit !== 'Limit');
    assert.deepEqual(rows, Object.entries(limitsInCode()));
  });
});
