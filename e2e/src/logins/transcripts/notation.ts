/** Writes commands, records and devices so that they are the same in every run and in every language. */
import { hash } from 'node:crypto';
import type { Command } from '../tap.ts';
import type { ListedDevice, Session } from './driver.ts';

/** Stands for the application's own prefix. */
const PREFIX = 'shop:';
const ID = /^[dit][0-9a-f]{31}$/;
const TEXT_LENGTH_MAX = 60;
const HOUR_MS = 3_600_000;

/** How many arguments precede a command's options. */
const positionals: Readonly<Record<string, number>> = {
  'SESSION.CREATE': 3,
  'SESSION.CHECK': 2,
  'SESSION.END': 1,
  'SESSION.ABANDON': Infinity,
  'SESSION.DELUSER': 1,
  'SESSION.DEVICES': 1,
  'SESSION.ENDDEVICE': 2,
  'SESSION.ENDOTHERS': 1,
};
/** The options in the order in which they are shown, with the number of their arguments. */
const arities: Readonly<Record<string, number>> = {
  ...{ PX: 1, KEEPTTL: 0, LIFETIME: 1, LIMIT: 1, PREFIX: 1, AGENT: 1, ADDRESS: 1, PENDING: 0, MACHINE: 0 },
  ...{ EXCEPT: 1, CALLER: 2, RENAME: 2, REASON: 1 },
};

const digitsOf = (text: string): string => hash('sha256', text).slice(0, 31);
const isRead = ([name]: Command): boolean => name === 'SESSION.CHECK' || name === 'EXISTS' || name === 'GET';

function shortened(text: string): string {
  const characters = [...text];
  if (characters.length <= TEXT_LENGTH_MAX) return text;
  return `${characters.slice(0, 6).join('')}…${characters.slice(-3).join('')} (${characters.length} characters)`;
}

function quoted(text: string): string {
  return /^[^\s"\p{C}]+$/u.test(shortened(text)) ? text : JSON.stringify(shortened(text));
}

function recordValueOf(json: string): string {
  const fields = Object.entries<string>(JSON.parse(json)).sort();
  return `{${fields.map(([name, text]) => `${name}: ${quoted(text)}`).join(', ')}}`;
}

function optionsOf(words: Command): Command[] {
  const [name, ...rest] = words;
  if (name === undefined) return [];
  const arity = arities[name] ?? 0;
  return [words.slice(0, arity + 1), ...optionsOf(rest.slice(arity))];
}

/** One application's names. The records are `d1`, `d2`, `i3` and so on, as they appear, and Ann's transition record is `t(ann)`. */
export class Notation {
  readonly #prefix: string;
  readonly #names = new Map<string, string>();
  #count = 0;

  constructor(prefix: string, users: readonly string[]) {
    this.#prefix = prefix;
    for (const user of users) this.#names.set(`t${digitsOf(user)}`, `t(${user})`);
  }

  /** The ID of the record with this name. */
  idOf(name: string): string | undefined {
    return [...this.#names].find(([, known]) => known === name)?.[0];
  }

  /** Turns a word of a transcript into an argument for the server. */
  argumentOf(word: string): string {
    const id = this.idOf(word);
    return id === undefined ? word.replace(PREFIX, this.#prefix) : `${this.#prefix}login:${id}`;
  }

  word(text: string): string {
    const id = text.replace(`${this.#prefix}login:`, '');
    if (!ID.test(id)) return quoted(text.replace(this.#prefix, PREFIX).replace(/^\d{4}-\d\d-\d\dT.*/, 'TIME'));
    if (!this.#names.has(id)) this.#names.set(id, `${id[0]}${++this.#count}`);
    return this.#names.get(id) as string;
  }

  /**
   * Omits what the specification leaves to a core: how it reads a marker, whether it goes on checking once a record is missing, whether
   * a new impersonation names its callers, whether it reads the records of a folded row, and the order of options and of commands that
   * it may send at once.
   * @param keys those of the records that existed before the commands
   */
  commands(commands: readonly Command[], keys: readonly string[]): string[] {
    const runs: { kind: string; lines: string[] }[] = [];
    let hasMissed = false;
    for (const command of commands) {
      const words = command.map((word) => Buffer.from(word, 'latin1').toString());
      const [name = '', key = ''] = words;
      if (isRead(words) && (hasMissed || key.startsWith(`${this.#prefix}transition`))) continue;
      if (name === 'SESSION.LIST' && runs.at(-1)?.kind.startsWith('SESSION.DEVICES')) continue;
      const required = isRead(words) ? [key] : words.filter((_, at) => words[at - 1] === 'CALLER');
      hasMissed ||= required.some((one) => !keys.includes(one));
      const kind = `${name} ${key.startsWith(`${this.#prefix}login:t`)}`;
      if (runs.at(-1)?.kind !== kind) runs.push({ kind, lines: [] });
      runs.at(-1)?.lines.push(`> ${this.#command(words)}`);
    }
    return runs.flatMap(({ lines }) => lines.sort());
  }

  /** The user, and the records whose secrets the session holds. */
  user({ user, state }: Session): string {
    if (user === null) return 'user: none';
    const hashes = (JSON.stringify(state).match(/[\w-]{22,}/g) ?? []).map(digitsOf);
    const names = [...this.#names].flatMap(([id, name]) => (hashes.includes(id.slice(1)) ? name : []));
    return `user: ${user}${names.length > 0 ? `, with ${names.join(' and ')}` : ''}`;
  }

  record(key: string, user: string, state: string | null, ttlMs: number): string {
    return [this.word(key), user, state, `${Math.round(ttlMs / HOUR_MS)}h`].filter(Boolean).join(' ');
  }

  device(device: ListedDevice): string {
    const { id, kind, isCurrent, isPending, isMachine, count, label, agent, address, addresses } = device;
    const { createdMs, lastUsedMs } = device;
    const isRecent = [createdMs, lastUsedMs].every((ms) => Math.abs(ms - Date.now()) < HOUR_MS);
    const flags = { current: isCurrent, pending: isPending, machine: isMachine, 'with wrong times': !isRecent };
    const texts = { label, agent, address, addresses: addresses.join() };
    return [
      `${kind} ${this.word(id)}`,
      ...Object.entries(flags).flatMap(([flag, isSet]) => (isSet ? flag : [])),
      ...(count === 1 ? [] : [`count ${count}`]),
      ...Object.entries(texts).flatMap(([name, text]) => (text ? `${name} ${quoted(text)}` : [])),
    ].join(', ');
  }

  #command([name = '', ...words]: Command): string {
    const first = words
      .slice(0, positionals[name])
      .map((word, at) => (at === 2 && name === 'SESSION.CREATE' ? recordValueOf(word) : this.word(word)));
    const order = Object.keys(arities);
    const options = optionsOf(words.slice(first.length))
      .filter(([option, text]) => option !== 'AGENT' || text !== '')
      .filter(([option]) => option !== 'CALLER' || name !== 'SESSION.CREATE')
      .sort(([left = ''], [right = '']) => order.indexOf(left) - order.indexOf(right))
      .map(([option = '', ...rest]) =>
        ['PX', 'LIFETIME'].includes(option)
          ? `${option} ${Math.round(Number(rest[0]) / 1_000)}s`
          : [option, ...rest.map((word) => this.word(word))].join(' '),
      );
    return [name, ...first, ...options].join(' ');
  }
}
