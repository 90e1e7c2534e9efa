// Tier: short
import assert from 'node:assert/strict';
import { createdInFuture, type Failure, type FailureCode, type RequestError } from '@holdfast/protocol';
import { useSteppedTime } from '../../../test-kit/src/manual-time.ts';
import { metadata } from '../../../test-kit/src/metadata.ts';
import type { Client } from '../src/index.ts';
import { settingsOf } from '../src/options.ts';
import { Dispatcher } from '../src/requests/dispatcher.ts';
import { OpenRequest } from '../src/requests/open-request.ts';
import { environmentOption, systemEnvironment } from '../src/runtime/environment.ts';
import { clientOf, closeAll, type FakeNode, startNode } from './fake-node.ts';

const problem = 'refused';
const hint = '';
const unknown: Failure = { code: 'OUTCOME_UNKNOWN', requestId: '' };
const earlierId = `${'0a'.repeat(16)}:5:1`;

/** One failure for each code. */
const failures: { readonly [Code in FailureCode]: Extract<Failure, { code: Code }> } = {
  VALIDATION: { code: 'VALIDATION', problem, hint },
  TOO_LARGE: { code: 'TOO_LARGE', what: 'the id', sizeBytes: 2, sizeBytesMax: 1 },
  NOT_FOUND: { code: 'NOT_FOUND', id: 'a' },
  CONFLICT: { code: 'CONFLICT', id: 'a', currentRevision: 1 },
  USER_LIMIT: { code: 'USER_LIMIT', user: 'ada', sessionsMax: 1 },
  QUOTA_EXCEEDED: { code: 'QUOTA_EXCEEDED', problem: 'over the quota' },
  COMPACTED: { code: 'COMPACTED', revision: 1 },
  BACKUP_GAP: { code: 'BACKUP_GAP', problem },
  UNREACHABLE: { code: 'UNREACHABLE', addresses: [], problem },
  NO_QUORUM: { code: 'NO_QUORUM', problem },
  NOT_READY: { code: 'NOT_READY', problem },
  OVERLOADED: { code: 'OVERLOADED', problem },
  NO_SPACE: { code: 'NO_SPACE', problem },
  NOT_AUTHORISED: { code: 'NOT_AUTHORISED', problem, hint },
  FORBIDDEN: { code: 'FORBIDDEN', problem, hint },
  TIMEOUT: { code: 'TIMEOUT', timeoutMs: 1 },
  OUTCOME_UNKNOWN: { code: 'OUTCOME_UNKNOWN', requestId: '' },
  CLIENT_EXPIRED: { code: 'CLIENT_EXPIRED' },
  WRONG_CLUSTER: { code: 'WRONG_CLUSTER', expected: 'a', actual: 'b' },
  UPGRADE_REQUIRED: { code: 'UPGRADE_REQUIRED', problem },
  CORRUPT: { code: 'CORRUPT', problem, hint },
  NOT_SUPPORTED: { code: 'NOT_SUPPORTED', problem },
  INTERNAL: { code: 'INTERNAL', problem },
  RESULT_DROPPED: { code: 'RESULT_DROPPED', problem },
};

function withoutJitter(): object {
  return { [environmentOption]: { ...systemEnvironment(), random: () => 1 } };
}

function codeOf(write: Promise<unknown>): Promise<string> {
  return write.then(
    () => 'applied',
    (error: RequestError) => error.code,
  );
}

describe('a write with an unknown outcome', () => {
  useSteppedTime();
  let node: FakeNode;
  let client: Client;
  beforeEach(async () => {
    node = await startNode();
    client = clientOf([node], withoutJitter());
    await client.store('first', 1);
  });
  afterEach(closeAll);

  /** The codes with which a write does not end as OUTCOME_UNKNOWN, when `write` meets each failure in turn. */
  async function conclusive(all: readonly Failure[], write: (id: string) => Promise<unknown>, isFirstLost: boolean) {
    const seen = new Set<string>();
    node.decide = ({ request }) => {
      assert.ok(request.type === 'store');
      const isFirst = !seen.has(request.id);
      seen.add(request.id);
      return isFirst && isFirstLost ? unknown : (all[Number(request.id)] ?? assert.fail());
    };
    const codes = await Promise.all(all.map((_, at) => codeOf(write(String(at)))));
    return codes.filter((code) => code !== 'OUTCOME_UNKNOWN').sort();
  }

  it('stays unknown whatever refuses the next copy, unless that is the result of applying it', async () => {
    const all = [...Object.values(failures), createdInFuture(70_000)];
    const codes = await conclusive(all, (id) => client.store(id, 1, { timeoutMs: 1_000 }), true);
    assert.deepEqual(codes, ['CONFLICT', 'NOT_FOUND', 'QUOTA_EXCEEDED', 'RESULT_DROPPED', 'USER_LIMIT']);
  });

  it('stays unknown when its caller repeats it, unless another repeat would end alike', async () => {
    const repeat = (id: string) => client.store(id, 1, { timeoutMs: 1_000, requestId: earlierId });
    const codes = await conclusive([...Object.values(failures), createdInFuture(70_000)], repeat, false);
    const results = ['CONFLICT', 'NOT_FOUND', 'QUOTA_EXCEEDED', 'RESULT_DROPPED', 'USER_LIMIT'];
    assert.deepEqual(codes, [...results, 'CLIENT_EXPIRED', 'FORBIDDEN', 'TOO_LARGE', 'VALIDATION'].sort());
  });

  it('stays unknown when the client has no capacity or no connection for the repeat', async () => {
    const full = new Dispatcher({ ...settingsOf({ nodes: [node.address] }), openBytesMax: 0 }, undefined, node.host);
    const write = () => new OpenRequest('store', new Uint8Array(1), ['a'], 1_000, () => {}, false, 0);
    assert.equal(await codeOf(full.submit(write(), undefined)), 'OVERLOADED');
    assert.equal(await codeOf(full.repeat(write(), 1, undefined)), 'OUTCOME_UNKNOWN');
    node.refusal = failures.NOT_AUTHORISED;
    assert.equal(await codeOf(client.store('a', 1, { requestId: earlierId })), 'OUTCOME_UNKNOWN');
  });

  it('is unknown when it is pending on one connection and the next connection is refused', async () => {
    node.decide = ({ request }) => (request.type === 'store' ? 'silence' : failures.CLIENT_EXPIRED);
    const pending = codeOf(client.store('a', 1));
    await node.received(2);
    node.refusal = failures.NOT_AUTHORISED;
    assert.equal(await codeOf(client.delete('b')), 'NOT_AUTHORISED');
    assert.equal(await pending, 'OUTCOME_UNKNOWN');
  });

  it('is reported as TIMEOUT if it is a membership change', async () => {
    node.decide = () => (node.got.length === 2 ? failures.TIMEOUT : failures.NO_QUORUM);
    assert.equal(await codeOf(client.execute({ type: 'remove-member', nodeId: 2 }, { timeoutMs: 500 })), 'TIMEOUT');
  });

  it('differs from one that a starting node refuses, which is retried until its deadline', async () => {
    node.decide = () => (node.hellos.length < 6 ? failures.CLIENT_EXPIRED : { answer: metadata });
    assert.equal(await codeOf(client.store('a', 1)), 'applied');
  });

  describe('followed by a deletion', () => {
    /** Whether the cluster would still apply a delayed copy of the second write. */
    const isAccepted = (): boolean => node.got.every(({ wire }) => wire.lowestUnanswered <= 2);

    beforeEach(async () => {
      node.decide = ({ request }) => (request.type === 'store' ? 'silence' : { answer: { deleted: 0, left: 0 } });
      assert.equal(await codeOf(client.store('a', 1, { user: 'ada', timeoutMs: 50 })), 'OUTCOME_UNKNOWN');
    });

    it('of its session cannot be applied afterwards', async () => {
      await client.delete('a');
      assert.equal(isAccepted(), false);
    });

    it('of its ID by regenerate or a transaction cannot be applied afterwards', async () => {
      node.decide = ({ request }) => (request.type === 'store' ? 'silence' : failures.NOT_FOUND);
      await codeOf(client.regenerate('a', 'b'));
      assert.equal(isAccepted(), false);
      await codeOf(client.store('c', 1, { timeoutMs: 50 }));
      await codeOf(client.txn({ thenDo: [{ type: 'delete', ids: ['c'] }] }));
      assert.equal(node.got.at(-1)?.wire.lowestUnanswered, 5);
    });

    it("of its user's sessions cannot be applied afterwards", async () => {
      await client.deleteByUser('ada');
      assert.equal(isAccepted(), false);
    });

    it('is fenced by one write, however many deletions wait or follow', async () => {
      await Promise.all([client.delete('a'), client.deleteByUser('ada'), client.deleteByUser('bob')]);
      await client.delete('a');
      assert.equal(node.got.length, 2 + 1 + 4);
    });

    it('is not fenced by a response that may be that of an earlier attempt', async () => {
      const pending = client.store('b', 1);
      await codeOf(client.delete('x'));
      node.decide = () => 'silence';
      await codeOf(client.delete('a', { timeoutMs: 50 }));
      node.decide = ({ request }) => (request.type === 'store' ? { answer: metadata } : 'silence');
      node.answer(node.got.find(({ wire }) => wire.sequence === 3) ?? assert.fail(), unknown);
      await pending;
      assert.equal(await codeOf(client.delete('a', { timeoutMs: 50 })), 'NO_QUORUM');
    });

    it("is fenced by a response that comes after that deletion's timeout, so that a repeat is sent", async () => {
      node.decide = () => 'silence';
      assert.equal(await codeOf(client.delete('a', { timeoutMs: 50 })), 'NO_QUORUM');
      node.answer(node.got.at(-1) ?? assert.fail(), { answer: { deleted: 0, left: 0 } });
      await codeOf(client.meta('a', { timeoutMs: 50 }));
      assert.equal(await codeOf(client.delete('a', { timeoutMs: 50 })), 'OUTCOME_UNKNOWN');
      assert.equal(node.got.at(-1)?.request.type, 'delete');
    });

    it("fails that deletion unsent, with its fence's refusal", async () => {
      for (const code of ['FORBIDDEN', 'NOT_READY', 'OVERLOADED'] as const) {
        node.decide = () => failures[code];
        // Each deadline falls between two retries. A fence that is in flight has no refusal to report.
        assert.equal(await codeOf(client.delete('a', { timeoutMs: 400 })), code);
      }
      assert.ok(node.got.every(({ request }) => request.type !== 'delete'));
    });

    it('lets the caller abort that deletion, while another goes on', async () => {
      const { decide } = node;
      const caller = new AbortController();
      node.decide = () => 'silence';
      const [aborted, other] = [client.delete('a', { signal: caller.signal }), client.deleteByUser('ada')];
      await node.received(3);
      node.decide = decide;
      caller.abort();
      await assert.rejects(aborted, { name: 'AbortError' });
      assert.equal(await other, 0);
    });

    it('of other sessions can still be repeated', async () => {
      await client.delete('b');
      await client.execute({ type: 'revoke-sessions', user: 'bob', prefix: 'b' });
      assert.equal(isAccepted(), true);
    });

    it('of a user whom it does not name cannot be applied afterwards, because its session may be theirs', async () => {
      await client.deleteByUser('bob');
      assert.equal(isAccepted(), false);
    });

    it('of its ID by a regenerate in a transaction cannot be applied afterwards', async () => {
      node.decide = () => failures.NOT_FOUND;
      await codeOf(client.txn({ thenDo: [{ type: 'regenerate', id: 'a', newId: 'b' }] }));
      assert.equal(isAccepted(), false);
    });

    it('by a filter cannot be applied after the listing, even if the first deletion has failed', async () => {
      node.decide = () => 'silence';
      await assert.rejects(client.deleteMatching({ prefix: 'a' }, { timeoutMs: 50 }));
      let watermark = 0;
      const listedAt: number[] = [];
      node.decide = ({ request, wire }) => {
        if (request.type === 'list') listedAt.push(watermark);
        else watermark = wire.lowestUnanswered;
        return { answer: request.type === 'list' ? { items: [], cursor: null } : { deleted: 0, left: 0 } };
      };
      await client.deleteMatching({ prefix: 'a' });
      assert.ok((listedAt.at(-1) ?? 0) > 2);
      const before = node.got.length;
      await client.deleteMatching({});
      assert.equal(node.got.length, before + 1, 'a later deletion only lists');
    });

    it('makes that deletion wait for older pending writes', async () => {
      node.decide = ({ request }) => (request.type === 'store' ? 'silence' : { answer: { deleted: 0, left: 0 } });
      const older = client.store('b', 1);
      await codeOf(client.store('c', 1, { timeoutMs: 50 }));
      const deletions = [client.delete('c'), client.delete('d')];
      await deletions[1];
      node.answer(node.got.find(({ wire }) => wire.sequence === 3) ?? assert.fail(), { answer: metadata });
      await Promise.all([older, ...deletions]);
      const last = node.got.at(-1) ?? assert.fail();
      assert.deepEqual([last.request, last.wire.lowestUnanswered], [{ type: 'delete', ids: ['c'] }, 7]);
    });
  });
});
