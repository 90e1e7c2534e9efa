import { type Command, execute, type Keyspace, normalized } from './collection-model.ts';
import type { Resp } from './resp-client.ts';

export interface CollectionTransaction {
  readonly commands: readonly Command[];
  /** Undefined if the client did not receive them. */
  replies?: readonly Resp[];
}

/**
 * Replays transactions in the given order, and explains the first reply that the model cannot give. A key with a TTL may
 * expire between any two transactions, so several states can be possible at a time.
 */
export function findWrongReply(transactions: readonly CollectionTransaction[]): string | undefined {
  let states: Keyspace[] = [new Map()];
  for (const { commands, replies } of transactions) {
    const actual = replies && JSON.stringify(commands.map((command, i) => normalized(command, replies[i])));
    const results = states.flatMap(withExpiries).map((state) => ({
      state,
      expected: JSON.stringify(commands.map((command) => execute(state, command))),
    }));
    const fitting = results.filter(({ expected }) => actual === undefined || expected === actual);
    if (fitting.length === 0) {
      return `${commands.map((command) => command.join(' ')).join('; ')}\nreplied  ${actual}\nexpected ${results[0]?.expected}`;
    }
    states = [...new Map(fitting.map(({ state }) => [JSON.stringify([...state]), state])).values()];
  }
  return undefined;
}

function withExpiries(state: Keyspace): Keyspace[] {
  const states = [state];
  for (const [key, { hasTtl }] of state) {
    if (hasTtl) states.push(...states.map((each) => new Map([...each].filter(([other]) => other !== key))));
  }
  return states;
}
