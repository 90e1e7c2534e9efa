// Tier: short
import assert from 'node:assert/strict';
import { replaceLostVoter } from '@holdfast/node/procedures';
import type { Request } from '@holdfast/protocol';
import { FakeIo } from './fake-io.ts';

describe('a node that joined without data, with --replace-lost', () => {
  const member = (nodeId: number, name: string, peerId: string, role = 'voter') => ({ nodeId, name, peerId, role });
  const [lost, own] = [member(2, 'n2', 'old'), member(4, 'n2', 'new', 'learner')];
  const replacement = { type: 'replace-member', oldId: 2, newId: 4 };

  /** The changes requested. There is one attempt for each of the old voter's `states`; all other members are down. */
  async function changes(members: readonly object[], states: readonly (string | undefined)[] = ['down'], refusals = 0) {
    const io = new FakeIo();
    const made: Request[] = [];
    const stopping = new AbortController();
    let attempt = 0;
    io.respond = (request) => {
      const state = states[attempt];
      const others = ['p1', 'new'].map((peerId) => ({ peerId, name: 'n2', state: 'down' }));
      if (request.type === 'members') return { items: [member(1, 'n1', 'p1'), ...members] };
      if (request.type === 'status') return { nodes: [...others, ...(state ? [{ peerId: 'old', state }] : [])] };
      if (made.push(request) <= refusals) throw new Error('it has not caught up yet');
      return {};
    };
    const sleep = async () => void (++attempt === states.length && stopping.abort());
    const client = await io.connect({ nodes: [], timeoutMs: 1, token: undefined });
    await replaceLostVoter({ client, sleep }, own, () => {}, stopping.signal);
    assert.ok(io.closed > 0, 'the client is closed');
    return made;
  }

  it('replaces the voter of its name once that is down, and retries after a refusal', async () => {
    assert.deepEqual(await changes([lost, own], ['up', 'down', 'down']), [replacement]);
    assert.deepEqual(await changes([lost, own], ['down', 'down'], 1), [replacement, replacement]);
  });

  it('replaces no voter that is running, or whose state is unknown', async () => {
    assert.deepEqual(await changes([lost, own], ['up', undefined]), []);
  });

  it('replaces no voter of another name', async () => {
    assert.deepEqual(await changes([own]), []);
  });

  it('replaces no learner', async () => {
    assert.deepEqual(await changes([{ ...lost, role: 'learner' }, own]), []);
  });

  it('leaves a voter with its own key to the leader', async () => {
    assert.deepEqual(await changes([{ ...lost, peerId: 'new' }, own]), []);
  });

  it('replaces nobody once it votes', async () => {
    assert.deepEqual(await changes([lost, { ...own, role: 'voter' }]), []);
  });

  it('uses its newest ID if it has joined twice', async () => {
    assert.deepEqual(await changes([lost, { ...own, nodeId: 3 }, own]), [replacement]);
  });
});
