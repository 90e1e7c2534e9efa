// Tier: short
import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { AbstractStreamMuxer } from '@libp2p/utils';
import { addressOf, closeHosts, frames, listening, protocol, until } from '../../../test-kit/src/hosts.ts';
import type { Channel } from '../src/index.ts';

describe('a connection that runs out of stream IDs', () => {
  afterEach(() => mock.restoreAll());
  afterEach(closeHosts);

  it('keeps its channels, leaves new ones to another connection, and closes with its last channel', async () => {
    const created = mock.method(AbstractStreamMuxer.prototype, 'createStream');
    const [server, client] = [await listening(), await listening()];
    server.handle(protocol, (channel) => {
      channel.onFrame = (frame) => channel.send(frame);
    });
    const dial = (): Promise<Channel> => client.dial(addressOf(server), protocol, { peerId: server.peerId });
    const echo = async (channel: Channel, byte: number): Promise<void> => {
      const echoed = frames(channel, 1);
      channel.send(Uint8Array.of(byte));
      assert.equal((await echoed)[0]?.[0], byte);
    };
    const lasting = await dial();
    const muxer = Object(created.mock.calls.at(-1)?.this);
    muxer.nextStreamID = 2 ** 32 - 3;
    for (let number = 0; number < 5; number += 1) {
      const channel = await dial();
      await echo(channel, number);
      await channel.close();
      await echo(lasting, number);
    }
    assert.equal(new Set(created.mock.calls.map((call) => call.this)).size, 2);
    await lasting.close();
    await until(() => muxer.status === 'closed');
  });
});
