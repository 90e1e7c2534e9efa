// Tier: short
import assert from 'node:assert/strict';
import { localPrincipal, type Principal, Requester } from '@holdfast/frontend';
import { decodeCommandBody, type ExecuteCommand, type Operation, type ReplyTarget } from '@holdfast/protocol';
import { testService } from '../../../test-kit/src/test-service.ts';
import { executableOf } from '../src/commands/table.ts';
import { decodeInput, encodeDeferral, encodeOutput } from '../src/execution/codec.ts';
import type { Unit } from '../src/execution/unit.ts';
import { EncodedReply } from '../src/protocol/reply.ts';
import { testDispatcher } from './test-dispatcher.ts';
import { environment, unitsOf } from './test-units.ts';

/** Each line comes from a connection of its own. */
function connections() {
  const sent: { units: Unit[]; target: ReplyTarget }[] = [];
  const replies: string[] = [];
  const service = testService({
    submitQuery: () => assert.fail('no query is sent'),
    submitWrite(_identity, code, body, _timeoutMs, target) {
      const { input } = decodeCommandBody(code, body) as ExecuteCommand;
      sent.push({ units: decodeInput(input, service, executableOf), target });
    },
  });
  const dispatcher = testDispatcher(queueMicrotask, environment);
  return {
    sent,
    replies,
    submit(lines: readonly string[], sizeBytes = 10, principal: Principal = localPrincipal('test')): void {
      for (const line of lines) {
        const requester = new Requester(service, principal);
        dispatcher.submit({
          requester,
          units: unitsOf(requester, [line]),
          sizeBytes,
          done([outcome]) {
            assert.ok(outcome?.reply instanceof EncodedReply);
            replies.push(`${line} ${Buffer.from(outcome.reply.bytes).toString().trim()}`);
          },
        });
      }
    },
    answer(at: number, output: Uint8Array): void {
      sent[at]?.target.reply(0, 'effects' as Operation, { outcome: 'applied', output });
    },
    /** The keys of each request so far. */
    async keys(): Promise<string[]> {
      await new Promise(setImmediate);
      return sent.map(({ units }) => units.map(({ calls }) => calls[0]?.key).join(''));
    },
  };
}

describe('writes of several connections', () => {
  it('share a request if they are small and have the same command, and each gets its own reply', async () => {
    const { submit, keys, answer, replies } = connections();
    submit(['INCR a', 'DEL b', 'INCR c']);
    assert.deepEqual(await keys(), ['ac', 'b']);
    answer(0, encodeOutput([{ reply: 1 }, { reply: 2 }], []));
    await keys();
    assert.deepEqual(replies, ['INCR a :1', 'INCR c :2']);
  });

  it('share none with another token', async () => {
    const { submit, keys } = connections();
    submit(['INCR a']);
    submit(['INCR a'], 10, { ...localPrincipal('test'), name: 'other' });
    assert.deepEqual(await keys(), ['a', 'a']);
  });

  it('fill a request only while it stays short and small', async () => {
    const { submit, keys } = connections();
    submit([...'abcdefghijklmnopqr'].map((key) => `INCR ${key}`));
    submit(['APPEND x 1', 'APPEND y 1', 'APPEND z 1'], 1_500);
    assert.deepEqual(await keys(), ['abcdefghijklmnop', 'qr', 'xy', 'z']);
  });

  it('share only with their own key if they are large, may be slow, or may be skipped', async () => {
    for (const [command, sizeBytes] of [
      ['APPEND KEY 1', 4_000],
      ['LREM KEY 0 x', 10],
      ['PEXPIREAT KEY 9000000000000', 10],
      ['SET KEY 1 PXAT 9000000000000', 10],
    ] as const) {
      const { submit, keys } = connections();
      submit(
        [...'aba'].map((key) => command.replace('KEY', key)),
        sizeBytes,
      );
      assert.deepEqual(await keys(), ['aa', 'b'], command);
    }
  });

  it('are resent by key if the leader executes only the first', async () => {
    const { submit, keys, answer, replies } = connections();
    submit(['INCR a', 'INCR b', 'INCR c', 'INCR b']);
    await keys();
    answer(0, encodeOutput([{ reply: 1 }], []));
    assert.deepEqual([await keys(), replies], [['abcb', 'bb', 'c'], ['INCR a :1']]);
  });

  it("do not queue as large for another key's result", async () => {
    const { submit, keys, answer, sent } = connections();
    submit(['GETDEL a', 'GETDEL b']);
    await keys();
    answer(0, encodeDeferral(0, 4_000_000));
    assert.deepEqual(await keys(), ['ab', 'a', 'b']);
    assert.deepEqual(
      sent.map(({ units }) => units[0]?.resultBytes),
      [0, 0, 0],
    );
  });
});
