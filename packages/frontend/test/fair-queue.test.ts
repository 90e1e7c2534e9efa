// Tier: short
import assert from 'node:assert/strict';
import {
  type ClientCommand,
  encodeCommandBody,
  operationCodes,
  type ReplyTarget,
  type RequestError,
} from '@holdfast/protocol';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { testService } from '../../../test-kit/src/test-service.ts';
import { localPrincipal, type Principal, Requester } from '../src/index.ts';

const principal = localPrincipal('test');
const touch: ClientCommand = { type: 'touch', id: 'large', ttlMs: 1_000 };
const logout: ClientCommand = { type: 'delete', ids: ['small'] };

/** A node whose sessions have 8 MiB each, and whose writes end only when the test says so. */
function newNode() {
  const clock = new ManualClock();
  const proposed: ReplyTarget[] = [];
  const failures: string[] = [];
  const service = testService({ submitQuery() {}, submitWrite: (...write) => void proposed.push(write[4]) }, { clock });
  service.attach({ ...service.member, state: { ...service.state, storedBytes: () => 8 * 1_048_576 } });
  const target: ReplyTarget = { reply() {}, fail: (_, { code }) => void failures.push(code) };
  const client = { principal, clientId: new Uint8Array(16), createdMs: 0 };
  const native = (command: ClientCommand, queue = service.newWriteQueue()): void => {
    const wire = { number: 1, sequence: 1, lowestUnanswered: 1, timeoutMs: 5_000, body: encodeCommandBody(command) };
    service.submitEncoded(client, { ...wire, operationCode: operationCodes[command.type] }, target, queue);
  };
  const http = (send: (requester: Requester) => Promise<unknown>, caller: Principal = principal): void =>
    void send(new Requester(service, caller)).catch(({ code }: RequestError) => failures.push(code));
  return { clock, service, proposed, failures, native, http };
}

describe('large writes of a node', () => {
  it('take turns over HTTP and the native protocol, and let small ones pass', () => {
    const { proposed, native, http } = newNode();
    http((requester) => requester.execute(touch));
    native(touch);
    http((requester) => requester.store('new', 'v'.repeat(4_000_000)));
    assert.equal(proposed.length, 1);
    http((requester) => requester.execute(logout));
    assert.equal(proposed.splice(1).length, 1);
    for (const left of [1, 1, 0]) {
      proposed.shift()?.fail(0, { code: 'NOT_FOUND', id: '' });
      assert.equal(proposed.length, left);
    }
  });

  it('include large fields for small sessions, and large values in either branch of a transaction', () => {
    const { service, proposed, native, http } = newNode();
    native(touch);
    service.attach({ ...service.member, state: { ...service.state, storedBytes: () => 0 } });
    const set = { field: 'v'.repeat(4_000_000) };
    http((requester) => requester.patch('s', { set }));
    http((requester) => requester.save('s', 1, { set }));
    http((requester) => requester.txn({ elseDo: [{ type: 'store', id: 's', data: set }] }));
    http((requester) => requester.txn({ guards: [{ type: 'field', id: 's', field: 'f', value: set.field }] }));
    for (let turn = 0; turn < 5; turn += 1) {
      assert.equal(proposed.length, 1);
      proposed.shift()?.fail(0, { code: 'NOT_FOUND', id: '' });
    }
  });

  it('are refused before their timeout and never start, but a retry by request ID stays unknown', async () => {
    const { clock, proposed, failures, native, http } = newNode();
    native(touch);
    http((requester) => requester.execute(touch));
    http((requester) => requester.execute(touch, { requestId: `${'0'.repeat(32)}:1000:1` }));
    await clock.pass(4_100);
    assert.deepEqual(failures, ['OVERLOADED', 'OUTCOME_UNKNOWN']);
    proposed.shift()?.reply(0, 'touch', {});
    assert.equal(proposed.length, 0);
  });

  it('start only with twice the time of the slowest turn left, until the queue is empty again', async () => {
    const { clock, proposed, failures, native } = newNode();
    const burst = async (turnsMs: readonly number[]): Promise<void> => {
      for (let write = 0; write <= turnsMs.length; write += 1) native(touch);
      for (const turnMs of turnsMs) {
        assert.equal(proposed.length, 1);
        await clock.pass(turnMs);
        proposed.shift()?.reply(0, 'touch', {});
      }
    };
    await burst([900, 900, 900, 600]);
    assert.deepEqual([proposed.length, failures], [0, []]);
    await clock.pass(700);
    assert.deepEqual([proposed.length, failures], [0, ['OVERLOADED']]);
    await burst([550, 550, 550, 550, 550, 550]);
    assert.equal(proposed.length, 1);
  });

  it('start within the first half of their timeout, however slow the last turn was', async () => {
    const { clock, proposed, native } = newNode();
    native(touch);
    native(touch);
    await clock.pass(1_900);
    proposed.shift()?.reply(0, 'touch', {});
    assert.equal(proposed.length, 1);
  });

  it('do not take an outage for a slow turn', async () => {
    const { clock, proposed, native } = newNode();
    native(touch);
    native(touch);
    await clock.pass(3_500);
    proposed.shift()?.reply(0, 'touch', {});
    assert.equal(proposed.length, 1);
  });

  it('give up their turn while they wait for a retry', () => {
    const { proposed, native, http } = newNode();
    http((requester) => requester.execute(touch));
    native(touch);
    proposed.shift()?.fail(0, { code: 'NO_QUORUM', problem: 'no leader' });
    assert.equal(proposed.length, 1);
  });

  it('do not wait if they are forbidden', async () => {
    const { clock, failures, native, http } = newNode();
    native(touch);
    http((requester) => requester.execute(touch), { ...principal, role: 'read' });
    await clock.pass(1);
    assert.deepEqual(failures, ['FORBIDDEN']);
  });

  it('wait for no backlog of small writes, and delay no logout of their own connection', () => {
    const { service, proposed, native } = newNode();
    for (const busy of Array.from({ length: 12 }, () => service.newWriteQueue()))
      for (let at = 0; at < 200; at += 1) native(logout, busy);
    const [before, queue] = [proposed.length, service.newWriteQueue()];
    native(touch, queue);
    native(logout, queue);
    assert.deepEqual([before < 2_400, proposed.length - before], [true, 2]);
  });
});
