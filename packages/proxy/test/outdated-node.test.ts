import assert from 'node:assert/strict';
import { type Resp, RespClient } from '../../../test-kit/src/resp-client.ts';
import { closeAll, startNode } from '../../client/test/fake-node.ts';
import { TestCluster } from './test-cluster.ts';

describe('a proxy in front of a node older than 0.11.0', () => {
  const reason = /runs a release older than 0\.11\.0: upgrade the nodes before their proxies/;
  afterEach(closeAll);

  it('names the step in its replies, and once in its log', async () => {
    const node = await startNode();
    node.extensions = { helpdeskRole: false };
    await using cluster = new TestCluster();
    const { port, connect, warnings } = await cluster.addProxy({ nodes: [node.address] });
    await assert.rejects(connect().get('n'), reason);
    // What follows these commands must not run without them, even if the node is upgraded in between.
    for (const first of ['select 1', 'multi', 'watch n']) {
      using client = new RespClient(port);
      const replies: Resp[] = [];
      await assert.rejects(client.send([first.split(' '), ['incr', 'n']], replies), /the connection closed/);
      assert.equal(replies.length, 1);
      assert.match(String(replies[0]), reason);
    }
    assert.equal(warnings.filter((warning) => reason.test(warning)).length, 1);
    assert.equal(node.got.length, 0);
  });
});
