import assert from 'node:assert/strict';
import { clientOf, closeAll, startNode } from './fake-node.ts';

describe('endedSessions', () => {
  afterEach(closeAll);

  it('names the release that a node without the query needs', async () => {
    const node = await startNode();
    node.decide = () => ({ code: 'NOT_SUPPORTED', problem: 'operation 99 is not available to clients' });
    await assert.rejects(clientOf([node]).endedSessions('ann'), {
      code: 'NOT_SUPPORTED',
      message: /keeps no history of ended sessions: query a node of release 0\.10\.0 or later/,
    });
  });
});
