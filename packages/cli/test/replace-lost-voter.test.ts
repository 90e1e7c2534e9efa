import assert from 'node:assert/strict';
import type { Request } from '@holdfast/protocol';
import type { OwnClientSettings, StartedNode } from '../src/io.ts';
import { replaceLostVoter } from '../src/replace-lost-voter.ts';
import { FakeIo } from './fake-io.ts';

describe('a node that came without data, with --replace-lost', () => {
  const node = { name: 'n2', peerId: 'new', address: '127.0.0.1:7401' } as StartedNode;
  const member = (nodeId: number, name: string, peerId: string, role = 'voter') => ({ nodeId, name, peerId, role });
  const others = [member(1, 'n1', 'p1'), member(3, 'n3', 'p3')];
  const comesBack = [...others, member(2, 'n2', 'old'), member(4, 'n2', 'new', 'learner')];

  /** Requests that changed something, when the cluster has these members and tells these states of the lost one. */
  async function changes(items: readonly object[], states: readonly string[], response: () => unknown = () => ({})) {
    const io = new FakeIo();
    const left = [...states];
    const made: Request[] = [];
    io.respond = (request) => {
      if (request.type === 'members') return { items };
      if (request.type === 'status') return { nodes: [{ peerId: 'old', state: left.shift() }] };
      made.push(request);
      return response();
    };
    const settings: OwnClientSettings = { token: undefined, log: () => {} };
    await replaceLostVoter(io, node, settings, AbortSignal.timeout(5_000));
    assert.ok(io.closed > 0, 'the client is closed');
    return made;
  }

  it('replaces the member of the same name once it is down', async () => {
    const replacement = { type: 'replace-member', oldId: 2, newId: 4 };
    assert.deepEqual(await changes(comesBack, ['up', 'down']), [replacement]);
    let refusals = 1;
    const response = () => {
      if (refusals-- > 0) throw new Error('it has not caught up yet');
    };
    assert.deepEqual(await changes(comesBack, ['down', 'down'], response), [replacement, replacement]);
  });

  it('leaves the members alone when nobody of its name is there, or it votes', async () => {
    assert.deepEqual(await changes([...others, member(4, 'n2', 'new', 'learner')], []), []);
    assert.deepEqual(await changes([...others, member(2, 'n2', 'old'), member(4, 'n2', 'new')], []), []);
  });
});
