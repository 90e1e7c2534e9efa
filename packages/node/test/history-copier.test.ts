// Tier: short
import assert from 'node:assert/strict';
import { sinceVersion } from '@holdfast/protocol';
import { type CopyRequest, SessionMachine } from '@holdfast/sessions';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { each, openAtVersion, options, store, takeSnapshot } from '../../sessions/test/harness.ts';
import { TinyEngine } from '../../sessions/test/tiny-engine.ts';
import { HistoryCopier, type HistoryCopierPorts } from '../src/member/history-copier.ts';

const history = { retentionMs: 1_000_000, sizeBytesMax: 1_048_576 };
const logout = (id: string) => [store(id, { user: 'ann' }), { type: 'delete' as const, ids: [id] }];

async function joinedTo(source: SessionMachine): Promise<SessionMachine> {
  const { chunks } = await takeSnapshot(source);
  return SessionMachine.install(new TinyEngine(), each(chunks), { ...options, history });
}

describe('the log line that says that the history was copied', () => {
  let clock: ManualClock;
  let reports: number;
  /** It has applied every entry. */
  let oldest: SessionMachine;
  /** It lacks the first ending. */
  let newer: SessionMachine;
  /** It lacks both endings, and runs the copier. */
  let joined: SessionMachine;
  /** An undefined member refuses the query. */
  let members: (SessionMachine | undefined)[];
  let disconnected: number | undefined;
  let onQuery: (nodeId: number) => void;

  beforeEach(async () => {
    const driven = await openAtVersion(sinceVersion.policies, { history });
    oldest = driven.machine;
    driven.applyAll(10, logout('a'));
    newer = await joinedTo(oldest);
    driven.applyAll(20, logout('b'));
    newer.apply(driven.log.entries.at(-1) ?? assert.fail());
    joined = await joinedTo(oldest);
    const query = async (nodeId: number, request: CopyRequest) => {
      onQuery(nodeId);
      return { batch: (members[nodeId - 1] ?? assert.fail('the query is unknown')).history.batchFor(request) };
    };
    disconnected = undefined;
    onQuery = () => {};
    clock = new ManualClock();
    reports = 0;
    new HistoryCopier({
      clock,
      log: (level) => {
        if (level === 'info') reports += 1;
      },
      history: () => joined.history,
      queries: { query, handle: () => {} } as unknown as HistoryCopierPorts['queries'],
      peers: () => [1, 2],
      isPeerConnected: (nodeId) => nodeId !== disconnected,
    }).start();
  });

  async function reportsWith(...present: typeof members): Promise<number> {
    members = present;
    await clock.pass(20_000);
    return reports;
  }

  it('waits for a member that refuses the query, and may have the rest', async () => {
    assert.equal(await reportsWith(undefined, newer), 0);
    assert.equal(await reportsWith(oldest, newer), 1);
  });

  it('waits for a member that is disconnected, and may have the rest', async () => {
    disconnected = 1;
    assert.equal(await reportsWith(oldest, newer), 0);
    disconnected = undefined;
    assert.equal(await reportsWith(oldest, newer), 1);
  });

  it('appears once it is known that no member has the rest', async () => {
    assert.equal(await reportsWith(undefined, newer), 0);
    assert.equal(await reportsWith(newer, newer), 1);
  });

  it('appears once if the node has copied all that the members have before it started', async () => {
    await joined.history.fillGaps(async (request) => newer.history.batchFor(request));
    assert.equal(await reportsWith(undefined, newer), 0);
    assert.equal(await reportsWith(newer, newer), 1);
  });

  it('does not appear while a snapshot replaces the history, because the copy would be lost', async () => {
    joined.history.handOver();
    assert.equal(await reportsWith(oldest, newer), 0);
    assert.ok(joined.history.hasGaps);
  });

  it('does not appear if a snapshot begins to replace the history between two members', async () => {
    onQuery = (nodeId) => {
      if (nodeId === 2) joined.history.handOver();
    };
    assert.equal(await reportsWith(newer, oldest), 0);
  });

  it('does not wait for a refusing member if no gap remains', async () => {
    assert.equal(await reportsWith(undefined, oldest), 1);
  });

  it('does not wait for a disconnected member if no gap remains', async () => {
    disconnected = 1;
    assert.equal(await reportsWith(oldest, oldest), 1);
  });
});
