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

  it('ends with the address that has failed last', () => {
    const nodes = new NodeList(['a:1', 'b:1', 'c:1'], undefined);
    nodes.setAvoided('b:1', 0);
    nodes.setAvoided('a:1', 1);
    assert.deepEqual(nodes.ranked, ['c:1', 'b:1', 'a:1']);
  });
});
