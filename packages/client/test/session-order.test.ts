import assert from 'node:assert/strict';
import type { Operation } from '@holdfast/protocol';
import { OpenRequest } from '../src/open-request.ts';
import { SessionOrder } from '../src/session-order.ts';

function request(operation: Operation, ...ids: string[]): OpenRequest {
  return new OpenRequest(operation, new Uint8Array(0), ids, 1_000, () => undefined, true, 0);
}

describe('the order of requests of one session', () => {
  it('has a read wait for all writes before it, whichever of them ends first', () => {
    const order = new SessionOrder();
    const [first, middle, last] = [request('store', 'a'), request('txn', 'b', 'a'), request('delete', 'a', 'b')];
    for (const write of [first, middle, last]) order.enter(write);
    const [ofA, ofB] = [request('get', 'a'), request('get', 'b')];
    assert.deepEqual(
      [ofA, ofB].map((read) => order.enter(read)),
      [false, false],
    );
    const released: OpenRequest[] = [];
    const end = (write: OpenRequest) => {
      released.length = 0;
      order.leave(write, (next) => released.push(next));
      return released;
    };
    assert.deepEqual(end(last), []);
    assert.deepEqual(end(first), [middle]);
    assert.deepEqual(end(middle), [ofA, ofB]);
    assert.ok(order.enter(request('get', 'a')));
  });

  it('thousands of writes and reads of one session that nobody awaits leave the process time and memory', () => {
    const order = new SessionOrder();
    const writes = Array.from({ length: 10_000 }, () => request('increment', 'hot'));
    for (const write of writes) {
      order.enter(write);
      order.enter(request('get', 'hot'));
    }
    let released = 0;
    for (const write of writes) order.leave(write, () => released++);
    assert.equal(released, 2 * writes.length - 1);
  });
});
