/**
 * The order that one Redis connection promises. A command takes effect after all earlier ones. But SESSION.CHECK, and a
 * SESSION.SETUSER that changes nothing, follow only those that could affect them, and SESSION.CREATEs overlap.
 */
import { idOf } from '@holdfast/redis/values';
import type { Position } from './history.ts';
import type { Account } from './ledger.ts';
import { callOf, type Unit } from './redis-units.ts';
import { isUserCommand } from './user-commands.ts';

const nameOf = (unit: Unit): string | undefined => (isUserCommand(unit) ? unit.commands[0]?.[0] : undefined);

export class ConnectionOrder {
  #last: Position = 0;
  #lastButCreations: Position = 0;
  /** The position of the last command on each key or user, and under `*` of the last one that can reach any key. */
  readonly #lastOn = new Map<string, Position>();
  /** Commands and transactions with an unknown outcome. */
  readonly #unknown: { readonly unit: Unit; readonly account: Account }[] = [];

  /** The earliest position at which the unit may have taken effect. */
  earliest(unit: Unit, account: Account): Position {
    const isCreation = nameOf(unit) === 'session.create';
    if (!isCreation && !isEarly(unit, account)) return this.#last;
    const related = ['*', ...subjectsOf(unit)].map((subject) => this.#lastOn.get(subject) ?? 0);
    return Math.max(...related, isCreation ? this.#lastButCreations : 0);
  }

  answered(unit: Unit, position: Position): void {
    this.#last = Math.max(this.#last, position);
    if (nameOf(unit) !== 'session.create') this.#lastButCreations = Math.max(this.#lastButCreations, position);
    for (const subject of subjectsOf(unit))
      this.#lastOn.set(subject, Math.max(position, this.#lastOn.get(subject) ?? 0));
  }

  /** A late write of SESSION.CHECK only restarts a TTL, so it is allowed. */
  unanswered(unit: Unit, account: Account): void {
    if (nameOf(unit) !== 'session.check') this.#unknown.push({ unit, account });
  }

  /** No command with an unknown outcome may take effect after a later write that was acknowledged by `position`. */
  acknowledged(unit: Unit, account: Account, position: Position): void {
    if (isEarly(unit, account)) return;
    for (const earlier of this.#unknown)
      if (nameOf(unit) !== 'session.create' || nameOf(earlier.unit) !== 'session.create')
        earlier.account.fence(position);
  }
}

function isEarly(unit: Unit, { applications }: Account): boolean {
  return nameOf(unit) === 'session.check' || (nameOf(unit) === 'session.setuser' && applications.length === 0);
}

function subjectsOf(unit: Unit): string[] {
  return unit.commands.flatMap((words) => {
    const [name = '', key = '', user = ''] = words;
    if (/^session\.(create|check|setuser)$/.test(name))
      return [`key ${idOf(unit.database, Buffer.from(key, 'latin1'))}`, `user ${user}`];
    if (/^(session\.|eval|flush|sort|copy$|move$)/.test(name)) return ['*'];
    try {
      return callOf(unit, words).keys.map((id) => `key ${id}`);
    } catch {
      // The command was refused.
      return [];
    }
  });
}
