/** Random commands of every type that a client can cause, made of boundary IDs, names, values and sizes. */
import {
  basicKinds,
  type ClientCommand,
  type Command,
  checkCommand,
  encodeCommandBody,
  encodeValue,
  limits,
  operationCodes,
  type PolicyKeys,
  type ProxyWrite,
  RequestError,
  type RequestOf,
  type TxnOperation,
  verifierOf,
} from '@holdfast/protocol';
import { BoundaryInputs } from '../../simulation/src/inputs/boundary-inputs.ts';
import type { Random } from '../../simulation/src/world/random.ts';
import type { SessionMachine } from '../src/index.ts';
import { store } from './harness.ts';

const valueBytesMax = 70_000;

type Makers<T extends Command['type']> = { readonly [Type in T]: () => RequestOf<Type> };

/** Whether a node would let the command into the log. */
export function isAccepted(command: Command): boolean {
  try {
    checkCommand(command);
    return true;
  } catch (error) {
    if (error instanceof RequestError) return false;
    throw error;
  }
}

export class BoundaryCommands {
  readonly ids: readonly string[];
  readonly #random: Random;
  readonly #inputs: BoundaryInputs;
  readonly #machine: SessionMachine;
  readonly #users: readonly string[];
  readonly #fields: readonly string[];

  constructor(random: Random, machine: SessionMachine) {
    this.#random = random;
    this.#inputs = new BoundaryInputs(random);
    this.#machine = machine;
    this.ids = [...new Set([...this.#inputs.names(6, 512), ...this.#inputs.names(2, limits.idBytesMax)])];
    this.#users = this.#inputs.names(2, limits.userBytesMax);
    this.#fields = this.#inputs.names(4, limits.fieldBytesMax);
  }

  /** It may be invalid: the caller checks it as a node does. */
  next(): Command {
    const kind = this.#random.below(20);
    if (kind < 8) return this.#operation();
    if (kind < 18) return this.#random.pick<() => Command>(Object.values(this.#others))();
    if (kind < 19)
      return this.#random.pick<Command>([
        { type: 'reclaim', pages: 3 },
        { type: 'expire', ids: this.ids },
      ]);
    const command = this.#random.pick([this.#parts.store, this.#others.txn, this.#others['revoke-sessions']])();
    const wrapped = { operationCode: operationCodes[command.type], body: encodeCommandBody(command) };
    return { type: 'scoped-write', prefix: this.#random.pick(['', 'k', '\uFEFF']), db: 0, users: [], ...wrapped };
  }

  readonly #parts: Makers<TxnOperation['type']> = {
    store: () =>
      store(this.#id(), {
        data: this.#random.chance(0.7) ? this.#map() : this.#value(),
        ttlMs: this.#duration(),
        lifetimeMs: this.#duration(),
        keepTtl: this.#random.chance(0.2),
        ifAbsent: this.#random.chance(0.1),
        ...this.#labels(),
      }),
    touch: () => ({ type: 'touch', id: this.#id(), ttlMs: this.#duration() }),
    persist: () => ({ type: 'persist', id: this.#id() }),
    delete: () => ({ type: 'delete', ids: this.#some(2, () => this.#id()) }),
    patch: () => ({ type: 'patch', id: this.#id(), ifRevision: null, set: this.#set(), unset: this.#unset() }),
    regenerate: () => ({ type: 'regenerate', id: this.#id(), newId: this.#id() }),
    increment: () => ({
      type: 'increment',
      id: this.#id(),
      field: this.#random.pick(this.#fields),
      by: this.#random.pick([1, 0, 0.5, Number.MAX_VALUE, Number(this.#inputs.integer())]),
      create: this.#random.chance(0.5),
      ttlMs: this.#duration(),
    }),
  };

  readonly #others: Makers<Exclude<ClientCommand['type'], TxnOperation['type'] | ProxyWrite['type']>> = {
    save: () => ({
      type: 'save',
      id: this.#id(),
      baseRevision: Math.max(0, this.#machine.revision - this.#random.below(10)),
      ownChanges: [],
      set: this.#set(),
      unset: this.#unset(),
      policy: this.#random.pick(['merge', 'last-write', 'reject'] as const),
      ttlMs: this.#duration(),
      lifetimeMs: this.#duration(),
      labels: this.#random.chance(0.5) ? this.#labels() : null,
    }),
    take: () => ({ type: 'take', id: this.#id() }),
    'delete-by-user': () => ({ type: 'delete-by-user', user: this.#random.pick(this.#users) }),
    'revoke-sessions': () => ({ type: 'revoke-sessions', user: this.#random.pick(this.#users), prefix: '' }),
    'revoke-keys': () => ({
      type: 'revoke-keys',
      user: this.#random.pick(this.#users),
      db: 0,
      prefix: '',
      exceptId: this.#random.pick([null, this.#id()]),
    }),
    'set-user': () => {
      const { user, userLimit } = this.#labels();
      return { type: 'set-user', id: this.#id(), user, userLimit };
    },
    'set-tags': () => {
      const { id, revision } = this.#current();
      return { type: 'set-tags', id, tags: this.#labels().tags, ifRevision: revision };
    },
    'set-policy': () => ({ type: 'set-policy', ...this.#policyKeys(), stayDeletedMs: this.#duration() ?? 20 }),
    'remove-policy': () => ({ type: 'remove-policy', ...this.#policyKeys() }),
    'delete-unchanged': () => ({ type: 'delete-unchanged', sessions: this.#some(3, () => this.#current()) }),
    txn: () => ({
      type: 'txn',
      guards: this.#random.chance(0.3)
        ? [{ type: 'field', id: this.#id(), field: this.#random.pick(this.#fields), value: this.#value() }]
        : [],
      thenDo: this.#branch(),
      elseDo: this.#branch(),
    }),
    'load-members': () => {
      const { id } = this.#current();
      const kind = this.#random.pick(basicKinds);
      const members = this.#some(40, () => ({
        name: kind === 'list' ? new Uint8Array(0) : encodeValue(this.#inputs.name(1_100)),
        value: kind === 'hash' || kind === 'list' ? this.#value(1_100) : new Uint8Array(0),
        score: this.#random.pick([0, -0, 1, Number.POSITIVE_INFINITY]),
      }));
      const base = this.#random.chance(0.5) ? this.#current() : null;
      const ifRevision = this.#machine.get(id)?.revision ?? null;
      return { type: 'load-members', id, ifRevision, kind, base, ttlMs: this.#duration(), tags: [], members };
    },
    'restore-begin': () => ({ type: 'restore-begin', restoreId: 'r', mode: 'replace', deletedAfter: null }),
    'restore-chunk': () => ({ type: 'restore-chunk', restoreId: 'r', number: 0, chunk: this.#inputs.bytes(300) }),
    'restore-commit': () => ({ type: 'restore-commit', restoreId: 'r', chunks: this.#random.between(1, 3) }),
    'restore-copy': () => ({ type: 'restore-copy', restoreId: 'r' }),
    'restore-drop': () => ({ type: 'restore-drop', restoreId: 'r' }),
    'backup-hold': () => ({ type: 'backup-hold', chainId: this.#inputs.text(70), index: this.#random.below(99) }),
    'backup-release': () => ({ type: 'backup-release', chainId: this.#inputs.text(70) }),
    'create-token': () => ({
      type: 'create-token',
      name: this.#random.pick(['a', 'b']),
      role: 'app',
      prefix: this.#inputs.text(128),
      db: null,
      validMs: this.#duration(),
      ...verifierOf(this.#inputs.bytes(32)),
    }),
    'set-quota': () => ({
      type: 'set-quota',
      prefix: this.#inputs.text(128),
      db: 0,
      sessionsMax: this.#random.pick([null, 1, Number.MAX_SAFE_INTEGER]),
      sizeBytesMax: this.#random.pick([null, 1, Number.MAX_SAFE_INTEGER]),
      evictAfterMs: null,
    }),
    'revoke-token': () => ({ type: 'revoke-token', name: this.#random.pick(['a', 'b']) }),
  };

  #operation(): TxnOperation {
    return this.#random.pick<() => TxnOperation>([this.#parts.store, ...Object.values(this.#parts)])();
  }

  /** Operations that fail make the whole transaction fail, so most of them are on one session that it stores first. */
  #branch(): TxnOperation[] {
    const id = this.#random.pick(this.ids.slice(0, 6));
    const rest = this.#some(8, () => this.#operation()).map((each) => ('id' in each ? { ...each, id } : each));
    return [store(id, { data: this.#map() }), ...rest];
  }

  #policyKeys(): PolicyKeys {
    return { pattern: this.#random.pick(['*', '*', '?*[^a]', `${this.#inputs.text(300)}*`]), db: 0 };
  }

  #id(): string {
    return this.#random.pick(this.ids);
  }

  #current(): { id: string; revision: number } {
    const id = this.#id();
    return { id, revision: this.#machine.get(id)?.revision ?? 1 };
  }

  #some<T>(countMax: number, make: () => T): T[] {
    return Array.from({ length: 1 + this.#random.below(countMax) }, make);
  }

  #duration(): number | null {
    return this.#random.pick([null, null, null, 1, 50, 1_000, limits.ttlMsMax]);
  }

  #labels(): NonNullable<RequestOf<'save'>['labels']> {
    const tags = this.#inputs.names(this.#random.pick([0, 1, limits.tagsMax]), limits.tagBytesMax);
    if (this.#random.chance(0.4)) return { user: null, tags, userLimit: null };
    const whenFull = this.#random.pick(['reject', 'drop-oldest'] as const);
    const userLimit = this.#random.chance(0.4) ? { sessions: 1 + this.#random.below(2), whenFull } : null;
    return { user: this.#random.pick(this.#users), tags, userLimit };
  }

  #value(bytesMax = valueBytesMax): Uint8Array {
    const makers = [() => this.#inputs.text(bytesMax), () => this.#inputs.bytes(bytesMax), () => 1];
    return encodeValue(this.#random.pick<() => unknown>(makers)());
  }

  #map(): Uint8Array {
    const name = this.#inputs.text(valueBytesMax);
    return encodeValue({ [name]: 1, padding: this.#inputs.bytes(valueBytesMax) });
  }

  #set(): RequestOf<'patch'>['set'] {
    return [{ field: this.#random.pick(this.#fields), value: this.#value() }];
  }

  #unset(): string[] {
    return this.#random.chance(0.3) ? [this.#random.pick(this.#fields)] : [];
  }
}
