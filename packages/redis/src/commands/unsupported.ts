/** Explains why a command of Redis is unknown here. */

const digests = 'digests: compare the value itself, with IFEQ or IFNE';

const families: readonly (readonly [names: RegExp, hint: string])[] = [
  [
    /^x(ack|ackdel|add|autoclaim|claim|del|delex|group|info|len|pending|range|read|readgroup|revrange|setid|trim)$/,
    'streams: keep them in Redis',
  ],
  [/^geo(add|dist|hash|pos|radius|search)/, 'geospatial indexes: keep them in Redis'],
  [/^pf(add|count|merge)$/, 'HyperLogLogs: use a set, or keep them in Redis'],
  [/^h(p?expire(at|time)?|p?ttl|persist|[gs]etex)$/, 'hash field expiry: use a separate key for each TTL'],
  [/^digest$/, digests],
  [/^(module$|(bf|cf|cms|ft|json|tdigest|topk|ts)\.)/, 'modules: keep their data in Redis'],
];

const explained = (hint: string): string => `(Holdfast does not support ${hint})`;
export const unsupportedDigests = explained(digests);

/** Appends the explanation, if there is one. Libraries recognize the start of Redis's own message. */
export function withUnsupportedHint(message: string, name: Buffer | undefined): string {
  const command = name?.toString('latin1', 0, 32).toLowerCase() ?? '';
  const hint = families.find(([names]) => names.test(command))?.[1];
  return hint === undefined ? message : `${message.trimEnd()} ${explained(hint)}`;
}
