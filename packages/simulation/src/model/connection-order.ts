/**
 * The order that one Redis connection promises. A command takes effect after all earlier ones. But SESSION.CHECK, and a
 * SESSION.SETUSER that changes nothing, follow only those that could affect them, and a series of SESSION.CREATEs, or
 * of SESSION.ENDs, overlaps.
 */
import { idOf } from '@holdfast/redis/values';
import type { Position } from './history.ts';
import type { Account } from './ledger.ts';
import { callOf, type Unit } from './redis-units.ts';
import { isUserCommand } from './user-commands.ts';

const nameOf = (unit: Unit): string | undefined => (isUserCommand(unit) ? unit.commands[0]?.[0] : undefined);

export class ConnectionOrder {
  #last: Position = 0;
  /** For each command that overlaps with its like, the position of the last other command. */
  readonly #lastBut = new Map<string | undefined, Position>([
    ['session.create', 0],
    ['session.end', 0],
  ]);
  /** The position of the last command on each key or user, and under `*` of the last one that can reach any key. */
  readonly #lastOn = new Map<string, Position>();
  /** Commands and transactions with an unknown outcome. */
  readonly #unknown: { readonly unit: Unit; readonly account: Account }[] = [];

  /** The earliest position at which the unit may have taken effect. */
  earliest(unit: Unit, account: Account): Position {
    const lastOther = this.#lastBut.get(nameOf(unit));
    if (lastOther === undefined && !isEarly(unit, account)) return this.#last;
    const related = ['*', ...subjectsOf(unit)].map((subject) => this.#lastOn.get(subject) ?? 0);
    return Math.max(...related, lastOther ?? 0);
  }

  answered(unit: Unit, position: Position): void {
    this.#last = Math.max(this.#last, position);
    for (const [name, last] of this.#lastBut)
      if (name !== nameOf(unit)) this.#lastBut.set(name, Math.max(last, position));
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
      if (!this.#lastBut.has(nameOf(unit)) || nameOf(earlier.unit) !== nameOf(unit)) earlier.account.fence(position);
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
    if (name === 'session.end') return [`key ${idOf(unit.database, Buffer.from(key, 'latin1'))}`];
    if (/^(session\.|eval|flush|sort|copy$|move$)/.test(name)) return ['*'];
    try {
      return callOf(unit, words).keys.map((id) => `key ${id}`);
    } catch {
      // The command was refused.
      return [];
    }
  });
}
