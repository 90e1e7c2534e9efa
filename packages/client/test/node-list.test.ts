// Tier: short
import assert from 'node:assert/strict';
import { NodeList } from '../src/failover/node-list.ts';

describe('the order of nodes', () => {
  const descending = (): (() => number) => {
    let lot = 1;
    return () => {
      lot /= 2;
      return lot;
    };
  };

  it('is the given one, followed by the members', () => {
    const nodes = new NodeList(['b:1', '127.0.0.1:1', 'a:1'], undefined);
    nodes.addMembers(['c:1', 'a:1']);
    assert.deepEqual(nodes.ranked, ['b:1', '127.0.0.1:1', 'a:1', 'c:1']);
  });

  it('is random when spreading, with healthy nodes on loopback first', () => {
    const nodes = new NodeList(['127.0.0.1:1', '[::1]:2', 'a:1', 'b:1'], descending());
    nodes.addMembers(['c:1']);
    assert.deepEqual(nodes.ranked, ['[::1]:2', '127.0.0.1:1', 'b:1', 'a:1', 'c:1']);
    nodes.setAvoided('[::1]:2', 5);
    assert.deepEqual(nodes.ranked, ['127.0.0.1:1', 'b:1', 'a:1', 'c:1', '[::1]:2']);
    assert.deepEqual(nodes.preferredTo('b:1'), ['[::1]:2', '127.0.0.1:1']);
  });

  it('puts a member that has failed before the dead addresses of former members', () => {
    const nodes = new NodeList(['old:1', 'old-alias:1', 'never-reached:1', 'alias:1'], undefined);
    nodes.addMembers(['old:1']);
    nodes.setAvoided('old-alias:1', undefined, 'old:1');
    nodes.setAvoided('never-reached:1', 0);
    nodes.keepMembers(['a:1', 'b:1'], 1);
    nodes.addMembers(['a:1', 'b:1']);
    nodes.setAvoided('alias:1', 2, 'a:1');
    nodes.setAvoided('a:1', 2);
    assert.deepEqual(nodes.ranked, ['b:1', 'alias:1', 'a:1', 'never-reached:1', 'old:1', 'old-alias:1']);
  });

  describe('by distance', () => {
    const measure = (nodes: NodeList, roundTripsMs: Record<string, number>): string => {
      nodes.addDistances(new Map(Object.entries(roundTripsMs)), 0);
      return nodes.ranked.join('');
    };
    const listOf = (addresses: string): NodeList => new NodeList([...addresses].reverse(), descending());

    it('puts clearly nearer nodes first, and keeps the order among similar ones', () => {
      assert.equal(measure(listOf('abcde'), { a: 40, b: 1.5, c: 1.3, d: 0.7, e: 0.3 }), 'debca');
      assert.equal(measure(listOf('ab'), { a: 24, b: 20 }), 'ab');
    });

    it('keeps the place of a node that has not been measured, and of the configured ones', () => {
      const nodes = listOf('abc');
      nodes.addMembers(['d']);
      assert.equal(measure(nodes, { b: 9, c: 3, d: 0.1 }), 'acbd');
    });

    it('restores a place only once the difference is well within the margin', () => {
      const nodes = listOf('ab');
      assert.equal(measure(nodes, { a: 1, b: 0.3 }), 'ba');
      assert.equal(measure(nodes, { a: 0.8 }), 'ba');
      assert.equal(measure(nodes, { a: 0.5 }), 'ab');
      assert.equal(measure(nodes, { b: 0.1 }), 'ab');
    });

    it('ignores slow measurements of a near node, until there have been ten in a row', () => {
      const nodes = listOf('ab');
      measure(nodes, { a: 0.3, b: 0.3 });
      for (let count = 1; count < 10; count++) assert.equal(measure(nodes, { a: 5 }), 'ab');
      assert.equal(measure(nodes, { a: 5 }), 'ba');
    });

    it('is measured less and less often', () => {
      const nodes = listOf('ab');
      const measuredAtMs: number[] = [];
      for (let nowMs = 1; nowMs < 70; nowMs++) {
        if (!nodes.isDistanceDue('a', nowMs, 1)) continue;
        nodes.addDistances(new Map([['a', 1]]), nowMs);
        measuredAtMs.push(nowMs);
      }
      assert.deepEqual(measuredAtMs, [1, 2, 3, 5, 8, 12, 17, 23, 30, 38, 47, 56, 65]);
    });
  });

  it('ends with the address that has failed last', () => {
    const nodes = new NodeList(['a:1', 'b:1', 'c:1'], undefined);
    nodes.setAvoided('b:1', 0);
    nodes.setAvoided('a:1', 1);
    assert.deepEqual(nodes.ranked, ['c:1', 'b:1', 'a:1']);
  });
});
