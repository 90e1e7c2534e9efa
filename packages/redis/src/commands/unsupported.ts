/** The Redis commands that Holdfast lacks, and the reports of their use. */
import type { Requester } from '@holdfast/frontend';
import { lacksSubcommand, subcommands } from './subcommands.ts';

export interface MissingFeature {
  readonly name: string;
  readonly commands: RegExp;
  readonly advice: string;
}

const digests = {
  name: 'digests',
  commands: /^(digest|[a-z]+\|ifd(eq|ne))$/,
  advice: 'compare the value itself, with IFEQ or IFNE',
};

/** The missing features that applications use. A subcommand is named `command|subcommand`. */
export const missingFeatures = {
  geo: {
    name: 'geospatial indexes',
    commands: /^geo(add|dist|hash|pos|radius(bymember)?(_ro)?|search(store)?)$/,
    advice: 'keep them in Redis',
  },
  fieldExpiry: {
    name: 'hash field expiry',
    commands: /^h(p?expire(at|time)?|p?ttl|persist|[gs]etex)$/,
    advice: 'use a separate key for each TTL',
  },
  digests,
  functions: {
    name: 'functions',
    commands: /^(fcall(_ro)?|function\|(load|restore))$/,
    advice: 'send the code with EVAL',
  },
  module: {
    name: 'modules',
    commands: /^((bf|cf|cl|cms|ft|graph|json|tdigest|topk|ts)\.[a-z]{1,20}|v(add|card|emb|rem|sim))$/,
    advice: 'keep their data in Redis',
  },
  rare: {
    name: 'some rare commands',
    commands: /^(hgetdel|himport|increx|lcs|lmovem|sdiffcard|stralgo|sunioncard|xackdel|xdelex|xnack)$/,
    advice: 'do the same in a transaction or script',
  },
} satisfies Record<string, MissingFeature>;

/**
 * The commands with which libraries, monitoring tools and key browsers examine any server. They change nothing, and
 * their senders expect that a server may refuse them.
 */
const probes = new Set(
  `commandlog hotkeys lastsave latency lolwut sentinel acl|getuser acl|whoami command|docs function|stats memory|doctor
  memory|malloc-stats memory|stats object|freq object|idletime ft._list ft.info`.split(/\s+/),
);
/** The other commands that can be sent without arguments. */
const bare = /^(bgrewriteaof|bgsave|failover|monitor|pfselftest|save|shutdown|sync)$/;
/** The commands that Holdfast lacks entirely, and whose first argument is a subcommand. */
const missingContainers = /^(acl|commandlog|latency|sentinel)$/;

const explained = ({ name, advice }: MissingFeature): string => `Holdfast does not support ${name}: ${advice}`;
const nameOf = (name: Buffer | undefined): string => name?.toString('latin1', 0, 32).toLowerCase() ?? '';
export const UNSUPPORTED_DIGESTS = `(${explained(digests)})`;

export function missingFeatureOf(command: string): MissingFeature | undefined {
  return Object.values(missingFeatures).find(({ commands }) => commands.test(command));
}

/** @param command `command` or `command|subcommand`, in lowercase */
export function isProbe(command: string): boolean {
  return probes.has(command) || probes.has(command.replace(/\|.*/, ''));
}

/** A name such as `client|pause`, as people write it. */
export function shownCommand(command: string): string {
  return command.replace('|', ' ').toUpperCase();
}

/** Appends advice about a missing feature, if any. Redis's own message stays in front, because libraries match it. */
export function withUnsupportedHint(message: string, name: Buffer | undefined): string {
  const feature = nameOf(name) === 'module' ? missingFeatures.module : missingFeatureOf(nameOf(name));
  return feature === undefined ? message : `${message.trimEnd()} (${explained(feature)})`;
}

/**
 * The name under which an unknown command is reported. Undefined if it may be a password that was typed in the wrong
 * place: a single word that is no command of Redis, or one that does not look like a command.
 */
export function unknownName(args: readonly Buffer[]): string | undefined {
  const name = nameOf(args[0]);
  if (missingFeatureOf(name) !== undefined) return name;
  if (!/^[a-z][a-z._|-]{0,30}$/.test(name)) return undefined;
  if (missingContainers.test(name)) return withSubcommand(name, args[1]);
  return args.length > 1 || isProbe(name) || bare.test(name) ? name : undefined;
}

/** The name `command|subcommand` if Holdfast lacks the subcommand of this supported command. Otherwise undefined. */
export function missingSubcommandIn(command: string, args: readonly Buffer[]): string | undefined {
  if (args.length < 2 || !subcommands.has(command)) return undefined;
  return lacksSubcommand(command, nameOf(args[1])) ? withSubcommand(command, args[1]) : undefined;
}

function withSubcommand(command: string, subcommand: Buffer | undefined): string {
  return /^[a-z_-]{1,20}$/.test(nameOf(subcommand)) ? `${command}|${nameOf(subcommand)}` : `${command}|...`;
}

/**
 * Counts and logs a refused command, because applications often swallow the error.
 * @param command from `unknownName` or `missingSubcommandIn`
 * @param calls the number of calls to count: 0 if a proxy has already counted this one
 * @returns whether `holdfast doctor` must learn of the command now. That happens at most once a minute for each name,
 *   and never for a probe.
 */
export function reportUnsupported({ service, principal }: Requester, command: string | undefined, calls = 1): boolean {
  const { unsupported } = service.meter;
  const nowMs = service.clock.monotonicMs();
  const fields = { command: shownCommand(command ?? 'other'), token: principal.name, address: principal.address };
  if (command !== undefined && isProbe(command)) {
    if (unsupported.addProbe(command, calls, nowMs))
      service.log('info', 'refused a Redis command with which tools examine a server', fields);
    return false;
  }
  if (!unsupported.add(command, calls, nowMs)) return false;
  const feature = missingFeatureOf(command ?? '');
  const reason = feature === undefined ? 'Holdfast does not support it' : explained(feature);
  service.log('warn', `refused a Redis command, because ${reason}`, fields);
  return true;
}

/** Logs a command that a proxy has refused and counted. The proxy sends the name under which it reported the command. */
export function reportForProxy(requester: Requester, name: Buffer | undefined): void {
  reportUnsupported(requester, /^[a-z][a-z._|-]*$/.exec(nameOf(name))?.[0], 0);
}
