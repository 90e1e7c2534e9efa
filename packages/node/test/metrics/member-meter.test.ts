import assert from 'node:assert/strict';
import { Meters } from '@holdfast/monitoring';
import { ManualClock } from '../../../../test-kit/src/manual-clock.ts';
import { MemberMeter, type MemberMeterPorts } from '../../src/status/member-meter.ts';

describe('the metrics of a member', () => {
  it('reports one peer per name, even while a replacement is waiting', () => {
    const clock = new ManualClock();
    const items = [
      { nodeId: 1, name: 'n1', role: 'voter' },
      { nodeId: 2, name: 'n2', role: 'voter' },
      { nodeId: 4, name: 'n2', role: 'learner' },
    ];
    const none = { list: () => [] };
    const meter = new MemberMeter({
      self: { nodeId: 1, name: 'n1', clusterId: 'c' },
      clock,
      meters: new Meters(() => 0),
      replica: {
        gauges: () => ({}),
        raft: { lead: 0 },
        machine: { tokens: none, quotas: none, policies: { observe: () => [] }, tombstoneUsage: {} },
        clusterClock: { peerOffsetMs: () => undefined, nowMs: () => 0 },
      },
      view: { members: () => ({ items }) },
      isPeerConnected: (nodeId: number) => nodeId === 4,
      roundTripMs: () => 1,
      clients: {},
      backupStatus: () => null,
      isServing: () => true,
    } as unknown as MemberMeterPorts);
    const { peers, members, votersUp } = meter.gauges();
    assert.deepEqual([peers.map(({ name, isUp }) => [name, isUp]), members, votersUp], [[['n2', true]], 3, 1]);
  });
});
