// Tier: short
import assert from 'node:assert/strict';
import type { Operation } from '@holdfast/protocol';
import { Random } from '../../../test-kit/src/random.ts';
import { OpenRequest } from '../src/requests/open-request.ts';
import { SessionOrder } from '../src/requests/session-order.ts';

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

  it('releases each request once, as soon as no earlier write of its sessions is open', () => {
    const random = new Random(1);
    const id = () => 'abc'.charAt(3 * random.next());
    const order = new SessionOrder();
    const open: OpenRequest[] = [];
    const released = new Set<OpenRequest>();
    const release = (next: OpenRequest): void => {
      assert.deepEqual([released.has(next), next.settled, next.blockers], [false, false, 0]);
      released.add(next);
    };
    for (let step = 0; step < 1_000; step++) {
      const [ended] = open.splice(10 * random.next(), 1);
      if (ended === undefined) {
        const next = random.next() < 0.5 ? request('get', id()) : request('delete', id(), id());
        open.push(next);
        if (order.enter(next)) release(next);
      } else {
        ended.settled = true;
        if (ended.isWrite) order.leave(ended, release);
      }
      for (const [index, each] of open.entries()) {
        const waits = open
          .slice(0, index)
          .some(({ isWrite, ids }) => isWrite && ids.some((id) => each.ids.includes(id)));
        assert.equal(released.has(each), !waits, `step ${step}`);
      }
    }
  });

  it('needs little time and memory for thousands of unawaited writes and reads', () => {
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
