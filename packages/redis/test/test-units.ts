import type { Requester } from '@holdfast/frontend';
import { Call } from '../src/commands/call.ts';
import { idsOfKeys } from '../src/commands/key-positions.ts';
import { executableOf } from '../src/commands/table.ts';
import type { Unit } from '../src/execution/unit.ts';

export const environment = { random: () => 0, subscriberCount: () => 0, info: () => '' };

export function unitsOf(requester: Requester, lines: readonly string[]): Unit[] {
  return lines.map((line) => {
    const args = (line.startsWith('EVAL ') ? ['EVAL', line.slice(5), '0'] : line.split(' ')).map((word) =>
      Buffer.from(word),
    );
    const command = executableOf(args[0] as Buffer);
    return {
      calls: [new Call(requester, command, args, idsOfKeys(command, args, 0), 0)],
      watched: undefined,
      version: 2,
    };
  });
}
