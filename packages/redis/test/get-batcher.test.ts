// Tier: short
import assert from 'node:assert/strict';
import type { ReplyTarget } from '@holdfast/protocol';
import { getBatcher } from '../src/access/get-batcher.ts';
import type { Run } from '../src/execution/unit.ts';

describe("the batches of a proxy's single GETs", () => {
  function setUp() {
    const upstreams = new Map(['web', 'shop'].map((name) => [name, {}]));
    const [tasks, sent, targets, ended]: [(() => void)[], string[], ReplyTarget[], string[]] = [[], [], [], []];
    const add = getBatcher({ soon: (task) => tasks.push(task), upstreamOf: ({ name }) => upstreams.get(name) });
    const get = (id: string, name = 'web', readBytes = 0): void => {
      const send = (request: { type: string; ids: string[] }, target: ReplyTarget): void => {
        sent.push(`${name} ${request.type} ${request.ids}`);
        targets.push(target);
      };
      const requester = { principal: { name }, history: { readBytes }, service: { meter: { countLookup() {} } }, send };
      const run = { requester, units: [], sizeBytes: 10, done: () => ended.push(id) } as unknown as Run;
      add({ run, ids: [id], execute: () => sent.push(`${name} executes ${id}`) });
    };
    const endTurn = (): string[] => {
      for (const task of tasks.splice(0)) task();
      return sent.splice(0);
    };
    return { get, endTurn, targets, ended };
  }

  it('have the GETs of one token and one turn', () => {
    const { get, endTurn } = setUp();
    for (const id of 'ab') for (const token of ['web', 'shop']) get(id, token);
    assert.deepEqual(endTurn(), ['web redis-get a,b', 'shop redis-get a,b']);
    get('c');
    assert.deepEqual(endTurn(), ['web redis-get c']);
  });

  it('are not sent for readers of large values', () => {
    const { get, endTurn } = setUp();
    for (const id of 'cd') get(id, 'web', 65_536);
    assert.deepEqual(endTurn(), ['web redis-get c', 'web redis-get d']);
  });

  it('are limited by their keys and by the expected values', () => {
    const { get, endTurn } = setUp();
    const lengths = (count: number, readBytes: number): number[] => {
      for (let id = 0; id < count; id += 1) get(`${id}`, 'web', readBytes);
      return endTurn().map((line) => line.split(',').length);
    };
    assert.deepEqual(
      [lengths(300, 0), lengths(8, 60_000)],
      [
        [256, 44],
        [4, 4],
      ],
    );
  });

  it('leave a GET that fails alone to be executed', () => {
    const { get, endTurn, targets } = setUp();
    get('a');
    endTurn();
    targets[0]?.reply(0, 'redis-get', { values: [] });
    assert.deepEqual(endTurn(), ['web executes a']);
    get('b');
    endTurn();
    targets[1]?.fail(0, { code: 'NOT_SUPPORTED', problem: 'a node of 0.11.0 refuses a forwarded redis-get' });
    assert.deepEqual(endTurn(), ['web executes b']);
  });

  it('send unanswered keys again one by one, but fail together in an outage', () => {
    const { get, endTurn, targets, ended } = setUp();
    const after = (respond: (target: ReplyTarget) => void): string[] => {
      for (const id of 'ab') get(id);
      endTurn();
      respond(targets.at(-1) ?? assert.fail());
      return [...ended.splice(0), ...endTurn()];
    };
    assert.deepEqual(
      after((target) => target.reply(0, 'redis-get', { values: [null] })),
      ['a', 'web redis-get b'],
    );
    assert.deepEqual(
      after((target) => target.fail(0, { code: 'FORBIDDEN', problem: '', hint: '' })),
      ['web redis-get a', 'web redis-get b'],
    );
    assert.deepEqual(
      after((target) => target.fail(0, { code: 'TIMEOUT', timeoutMs: 1 })),
      ['a', 'b'],
    );
  });
});
