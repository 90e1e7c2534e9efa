// Tier: short
import assert from 'node:assert/strict';
import { setImmediate as turn } from 'node:timers/promises';
import { Requester, rootPrincipal } from '@holdfast/frontend';
import { testService } from '../../../test-kit/src/test-service.ts';
import { Call } from '../src/commands/call.ts';
import type { Database, DatabaseCommand } from '../src/commands/definition.ts';
import { idsOfKeys } from '../src/commands/key-positions.ts';
import { commandOf, executableOf } from '../src/commands/table.ts';
import { SessionQueue } from '../src/connection/session-queue.ts';
import { Pipeline } from '../src/execution/pipeline.ts';
import type { RunDispatcher } from '../src/execution/run-dispatcher.ts';
import type { Run } from '../src/execution/unit.ts';
import type { Reply } from '../src/protocol/reply.ts';

/** A connection whose commands end when the test says so. The write of a SESSION command is named `write of COMMAND`. */
function connectionWith(...lines: string[]) {
  const running = new Map<string, (reply?: Reply) => void>();
  const replies = new Map<string, Reply>();
  const submit = ({ units, done }: Run): void => {
    const name = units.map(({ calls }) => calls[0]?.args.join(' ')).join(', ');
    running.set(name, () => done(units.map(() => ({ reply: 1 }))));
  };
  const requester = new Requester(testService(), rootPrincipal('test'));
  const pipeline = new Pipeline({ openUnits: 0, submit } as unknown as RunDispatcher, requester.service);
  const queue = new SessionQueue(pipeline, () => {});
  for (const line of lines) {
    const args = line.split(' ').map((word) => Buffer.from(word));
    const [name, key] = args as [Buffer, Buffer];
    const known = commandOf(name) as DatabaseCommand;
    if (known.isShared) {
      const step = (title: string) => () => new Promise<never>((end) => running.set(title, end as () => void));
      const command = { ...known, run: step(`write of ${line}`), ...(known.runEarly && { runEarly: step(line) }) };
      const settle = (reply: Reply): void => void replies.set(line, reply);
      queue.add({ command, args, id: String(key), database: { requester } as Database, settle });
    } else {
      const command = executableOf(name);
      const calls = [new Call(requester, command, args, idsOfKeys(command, args, 0), 0)];
      const { lastHold } = pipeline;
      pipeline.add({ requester, calls, watched: undefined, version: 2, sizeBytes: 1, cost: 0, lastHold, settle() {} });
    }
  }
  /** Resolves to what is running once nothing more can start. */
  const advance = async (): Promise<string[]> => {
    await turn();
    pipeline.advance();
    await turn();
    return [...running.keys()].sort();
  };
  const end = (name: string, reply?: Reply): Promise<string[]> => {
    (running.get(name) ?? assert.fail(`${name} is not running`))(reply);
    running.delete(name);
    return advance();
  };
  return { pipeline, queue, replies, advance, end };
}

describe('the SESSION commands of a shared connection', () => {
  it('read beside commands on other keys and for other users, and hold back later commands', async () => {
    const { advance, end } = connectionWith('SET a 1', 'SESSION.CHECK b ann', 'SESSION.SETUSER c bob', 'GET d');
    assert.deepEqual(await advance(), ['SESSION.CHECK b ann', 'SESSION.SETUSER c bob', 'SET a 1']);
    await end('SET a 1');
    assert.deepEqual(await end('SESSION.SETUSER c bob', 1), ['SESSION.CHECK b ann']);
    assert.deepEqual(await end('SESSION.CHECK b ann', 1), ['GET d']);
  });

  for (const earlier of [
    'SET a 1',
    'RENAME b a',
    'EVAL return 0',
    'COPY b c DB 1',
    'SESSION.CHECK a bob',
    'SESSION.SETUSER b ann',
  ]) {
    it(`wait for ${earlier}, which could affect them`, async () => {
      const { advance, end } = connectionWith(earlier, 'SESSION.CHECK a ann');
      assert.deepEqual(await advance(), [earlier]);
      assert.deepEqual(await end(earlier, 1), ['SESSION.CHECK a ann']);
    });
  }

  it('write only after all earlier commands', async () => {
    const { advance, end } = connectionWith('SESSION.CHECK b bob', 'DEL a', 'SESSION.SETUSER c ann');
    await advance();
    assert.deepEqual(await end('SESSION.SETUSER c ann', undefined), ['SESSION.CHECK b bob']);
    assert.deepEqual(await end('SESSION.CHECK b bob', 1), ['DEL a']);
    assert.deepEqual(await end('DEL a'), ['write of SESSION.SETUSER c ann']);
  });

  it('create the records of different users at the same time', async () => {
    const [ann, bob, again] = ['SESSION.CREATE a ann', 'SESSION.CREATE b bob', 'SESSION.CREATE c ann'];
    const { advance, end } = connectionWith('SESSION.CHECK d eve', ann, bob, again);
    assert.deepEqual(await advance(), ['SESSION.CHECK d eve']);
    assert.deepEqual(await end('SESSION.CHECK d eve', 1), [`write of ${ann}`, `write of ${bob}`]);
    assert.deepEqual(await end(`write of ${ann}`, 1), [`write of ${bob}`, `write of ${again}`]);
  });

  it('create only some records of a long pipeline at once', async () => {
    const lines = Array.from({ length: 100 }, (_, at) => `SESSION.CREATE key${at} user${at}`);
    const { advance, end } = connectionWith(...lines);
    assert.equal((await advance()).length, 32);
    assert.ok((await end(`write of ${lines[0]}`, 1)).includes(`write of ${lines[32]}`));
  });

  it('still wait for a write after a later read of a closed connection was dropped', async () => {
    const { pipeline, advance, end } = connectionWith('SET a 1', 'GET a', 'SESSION.CREATE a ann');
    await turn();
    pipeline.skipReads();
    assert.deepEqual(await advance(), ['SET a 1']);
    assert.deepEqual(await end('SET a 1'), ['write of SESSION.CREATE a ann']);
  });

  it('do not start after an unknown outcome', async () => {
    const { queue, replies, advance, end } = connectionWith('DEL a', 'SESSION.CHECK a ann', 'SESSION.CREATE b bob');
    await advance();
    queue.discard();
    assert.deepEqual(await end('DEL a'), []);
    assert.deepEqual(
      [...replies.values()].map((reply) => /not executed/.test((reply as Error).message)),
      [true, true],
    );
  });
});
