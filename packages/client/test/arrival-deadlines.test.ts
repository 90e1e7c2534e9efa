// Tier: short
import assert from 'node:assert/strict';
import { decodeConfirm, encodeClock, frameKind } from '@holdfast/protocol';
import type { Channel } from '@holdfast/transport';
import { type RelayOptions, senderOption } from '../src/options.ts';
import { ArrivalDeadlines } from '../src/proxy/arrival-deadlines.ts';
import type { OpenRequest } from '../src/requests/open-request.ts';
import { VirtualClient } from './virtual-client.ts';

describe('a relayed write', () => {
  let virtual: VirtualClient;

  beforeEach(() => {
    virtual = new VirtualClient({ timeoutMs: 10_000 });
    for (const node of [virtual.a, virtual.b]) node.extensions = { ...node.extensions, clockMs: 5_000 };
  });

  /** Sends a write that gets no reply, and returns it as the node got it. */
  async function send(deadlineMs = 1_000) {
    const options: RelayOptions = { [senderOption]: { arrivalDeadline: () => deadlineMs, isAwaited: () => true } };
    virtual.script.push('silence');
    assert.equal(await virtual.outcome(virtual.client.delete('s', options), 1), 'pending');
    return virtual.got[0] ?? assert.fail('nothing was sent');
  }

  it("carries its deadline on the node's clock", async () => {
    assert.equal((await send()).wire.arriveByMs, 5_999);
  });

  for (const [deadlineMs, title, expected] of [
    [1_000, 'is confirmed ahead of the next write, which could delay that on a narrow link', ['confirm', 'requests']],
    [0, 'is not confirmed with the next write if it may have left late', ['requests']],
  ] as const) {
    it(title, async () => {
      const { channel } = await send(deadlineMs);
      const kinds: string[] = [];
      channel.onFrame = (frame) => kinds.push(frameKind(frame));
      await virtual.outcome(virtual.client.delete('other'), 1);
      assert.deepEqual(kinds, expected);
    });
  }

  it('is not confirmed as having left in time while it is still in the process', async () => {
    const frames: Uint8Array[] = [];
    const channel = { queuedBytes: 0, send: (frame: Uint8Array) => void frames.push(frame) };
    const arrivals = new ArrivalDeadlines(virtual.clock, channel as unknown as Channel, 0);
    const write = { number: 7, connection: {}, sender: { arrivalDeadline: () => 1_000 } };
    arrivals.onSend(write as unknown as OpenRequest, 0);
    arrivals.confirm(0);
    await virtual.clock.pass(1);
    channel.queuedBytes = 1;
    arrivals.confirm(1);
    assert.equal(frames.length, 0);
    channel.queuedBytes = 0;
    arrivals.confirm(1);
    assert.deepEqual(frames.map(decodeConfirm), [[7]]);
  });

  it('is confirmed on its second tick if it left late, because the first may follow a pause', async () => {
    const { channel, wire } = await send(0);
    const confirmed: number[] = [];
    channel.onFrame = (frame) => confirmed.push(...decodeConfirm(frame));
    await virtual.clock.pass(15);
    assert.equal(confirmed.length, 0);
    await virtual.clock.pass(60);
    assert.deepEqual(confirmed, [wire.number]);
  });

  it('leaves a connection on which the node only reports its clock', async () => {
    const { channel } = await send();
    // Otherwise the client would move for another reason: a faster connection.
    for (const node of [virtual.a, virtual.b]) node.isDead = () => true;
    for (let atMs = 0; atMs < 4_000; atMs += 200) {
      channel.send(encodeClock(5_000 + atMs));
      await virtual.clock.pass(200);
    }
    assert(!virtual.a.channels.has(channel) && !virtual.b.channels.has(channel));
  });

  it('leaves no timer behind once the client is closed', async () => {
    (await send()).channel.send(encodeClock(5_001));
    virtual.answer(0);
    assert.equal(await virtual.outcome(virtual.client.close(), 1), 'ok');
    assert.equal(virtual.clock.pending, 0);
  });
});
