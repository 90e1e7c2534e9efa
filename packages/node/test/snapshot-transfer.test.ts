import assert from 'node:assert/strict';
import type { IncomingSnapshot } from '@holdfast/replica';
import type { Host } from '@holdfast/transport';
import { settled } from '../../../test-kit/src/manual-clock.ts';
import { bytes } from '../../replica/test/messages.ts';
import { fetchSnapshot } from '../src/snapshots/snapshot-download.ts';
import { snapshotFooter, snapshotFrames, snapshotOffer } from '../src/snapshots/snapshot-frames.ts';
import { member } from './peer-connections-world.ts';
import { silentLog } from './silent-log.ts';
import { CHUNK_BYTES, meta, taken, World } from './snapshot-world.ts';

const protocol = '/holdfast/snapshot/2';

describe('snapshots between members', () => {
  it('carries a state and its metadata', async () => {
    const world = new World();
    world.serve(1);
    const state = await world.requester(2).fetch([1]);
    assert.deepEqual(state.meta, meta);
    assert.equal(await world.run(taken(state)), 40);
    await settled();
    assert.equal(world.released, 1);
  });

  it('carries an empty state too', async () => {
    const world = new World();
    world.count = 0;
    world.serve(1);
    assert.equal(await world.run(world.requester(2).fetch([1]).then(taken)), 0);
  });

  it('asks one member after the other, and takes the first that serves', async () => {
    const world = new World();
    world.serve(1);
    world.serve(3, { members: [1, 3] });
    const { from } = await world.run(world.requester(2).fetch([4, 3, 1]));
    assert.equal(from, 1, 'nobody is at 4, and 3 does not know node 2');
  });

  it("reports the last member's error if none serves", async () => {
    const world = new World();
    world.serve(1);
    await assert.rejects(world.requester(2).fetch([1], 101), {
      code: 'BUSY',
      message: /not yet applied log entry 101/,
    });
    assert.deepEqual(world.warnings, [], 'a member that lags is no fault');
    await assert.rejects(world.requester(3).fetch([]), { code: 'CLOSED' });
  });

  it('reads the state only as fast as the receiver takes it', async () => {
    const world = new World();
    world.count = 100;
    world.serve(1);
    let release = (): void => {};
    const gate = new Promise<void>((resolve) => {
      release = resolve;
    });
    const state = await world.requester(2).fetch([1]);
    const all = taken(state, () => gate);
    await world.clock.pass(1_000);
    assert.ok(world.produced < 24, `${world.produced} chunks of 256 KiB were read ahead`);
    release();
    assert.equal(await world.run(all), 100);
  });

  it('resumes a stream that broke at chunk 60 of 100, without reading or sending anything again', async () => {
    const world = new World();
    world.count = 100;
    world.serve(1);
    const { host, fetch } = world.requester(2);
    const frames: number[] = [];
    const channels = watched(host, (frame) => frame[0] === snapshotFrames.chunk && frames.push(frame[1] ?? -1));
    const state = await fetch([1]);
    const count = taken(state, async (received) => {
      if (received === 60) channels.at(-1)?.abort(new Error('cut'));
    });
    assert.equal(await world.run(count), 100);
    assert.equal(channels.length, 2);
    assert.equal(world.produced, 100, 'each chunk was read from the view once');
    assert.ok(frames.length <= 100 + 16, `${frames.length} chunks travelled`);
    await settled();
    assert.equal(world.released, 1);
  });

  it('resumes after many disconnects and stalls', async () => {
    const world = new World();
    world.count = 60;
    world.serve(1);
    const { host, fetch } = world.requester(2);
    const channels = watched(host, () => {});
    const state = await fetch([1]);
    const count = taken(state, async (received) => {
      if (received % 20 === 10) channels.at(-1)?.abort(new Error('cut'));
      if (received % 20 !== 15) return;
      world.network.cut('peer-1', 'peer-2');
      world.clock.after(12_000, () => world.network.heal());
    });
    assert.equal(await world.run(count), 60);
    assert.equal(world.produced, 60);
  });

  it('gives up if the member does not return, which releases its view', async () => {
    const world = new World();
    world.serve(1);
    const { fetch } = world.requester(2);
    const state = await fetch([1]);
    const failed = assert.rejects(
      taken(state, async (received) => {
        if (received !== 8) return;
        world.network.cut('peer-1', 'peer-2');
        world.network.cut('peer-2', 'peer-1');
      }),
      { code: 'CLOSED' },
    );
    await world.clock.pass(70_000);
    await failed;
    await settled();
    assert.equal(world.released, 1);
  });

  it('fails when the view fails, and does not block the next transfer', async () => {
    const world = new World();
    world.serve(1);
    world.beforeChunk = async (number) => {
      if (number === 5) throw new Error('disk gone');
    };
    const { fetch } = world.requester(2);
    await assert.rejects(world.run(fetch([1]).then(taken)), { code: 'REFUSED', message: /disk gone/ });
    assert.equal(world.released, 1);
    world.beforeChunk = async () => {};
    assert.equal(await world.run(fetch([1]).then(taken)), 40);
  });

  it('can be cancelled', async () => {
    const world = new World();
    world.count = 100;
    world.serve(1);
    const { fetch, abort } = world.requester(2);
    const state = await fetch([1]);
    const count = taken(state, async (received) => {
      if (received === 3) abort.abort();
    });
    await assert.rejects(world.run(count), { code: 'CLOSED' });
    await world.clock.pass(31_000);
    assert.equal(world.released, 1);
  });

  it('releases its views when it is closed', async () => {
    const world = new World();
    world.count = 100;
    const server = world.serve(1);
    const state = await world.requester(2).fetch([1]);
    let isAtTen = () => {};
    const atTen = new Promise<void>((resolve) => {
      isAtTen = resolve;
    });
    const all = taken(state, async (received) => {
      if (received !== 10) return;
      isAtTen();
      await new Promise((resolve) => void world.clock.after(1_000, () => resolve(undefined)));
    });
    const outcome = assert.rejects(world.run(all));
    await atTen;
    await server.close();
    assert.equal(world.released, 1);
    await outcome;
  });

  it('applies its rate limit across all receivers', async () => {
    const world = new World();
    world.count = 32;
    world.serve(1, { bytesPerSecond: 1_048_576 });
    const all = [2, 3].map(async (nodeId) => taken(await world.requester(nodeId).fetch([1])));
    const beganMs = world.clock.monotonicMs();
    await world.run(Promise.all(all));
    const tookMs = world.clock.monotonicMs() - beganMs;
    assert.ok(tookMs > 15_000 && tookMs < 18_000, `64 chunks of 256 KiB at 1 MiB a second took ${tookMs} ms`);
  });

  it('serves two at a time', async () => {
    const world = new World();
    world.count = 100;
    world.serve(1);
    const first = await world.requester(2).fetch([1]);
    await world.requester(3).fetch([1]);
    await assert.rejects(world.requester(4).fetch([1]), { code: 'BUSY' });
    assert.deepEqual(world.warnings, [], 'whoever is refused asks again');
    await world.run(taken(first));
    await settled();
    await world.requester(5).fetch([1]);
  });

  it('comes from another member when one breaks off, for a node that has lost its own', async () => {
    const world = new World();
    world.serve(1);
    world.serve(3);
    let failures = 0;
    world.beforeChunk = async (number) => {
      if (number !== 5 || failures > 0) return;
      failures += 1;
      throw new Error('this state is damaged, too');
    };
    const counts: number[] = [];
    const { lost } = world.requester(2);
    await world.run(lost([1, 2, 3], async (state) => void counts.push(await taken(state))));
    assert.deepEqual([failures, counts], [1, [40]]);
  });

  it('is fetched from the next member if a transfer fails after half a minute', async () => {
    const world = new World();
    world.serve(1, { bytesPerSecond: CHUNK_BYTES });
    world.serve(3);
    world.beforeChunk = async (number) => assert.ok(number < 35 || world.produced > number);
    await world.run(world.requester(2).lost([1, 3], async (state) => void (await taken(state))));
    assert.equal(world.produced, 35 + 40);
  });

  it('is searched for half a minute before failing, and not at all without other members', async () => {
    const world = new World();
    const { lost } = world.requester(2);
    const beganMs = world.clock.monotonicMs();
    await assert.rejects(
      lost([2], () => assert.fail('taken')),
      { message: /no member/ },
    );
    assert.equal(world.clock.monotonicMs(), beganMs);
    await assert.rejects(world.run(lost([1, 2, 3], () => assert.fail('taken'))));
    assert.ok(world.clock.monotonicMs() - beganMs >= 30_000);
  });

  it('is refused to nonmembers and to other clusters', async () => {
    const world = new World();
    world.serve(1, { members: [1, 3] });
    await assert.rejects(world.requester(2).fetch([1]), { code: 'NOT_A_MEMBER' });
    const other = new World();
    other.serve(1, { clusterId: 'other' });
    await assert.rejects(other.requester(2).fetch([1]), { code: 'REFUSED', message: /but reached cluster other/ });
  });

  it('is refused in the name of another member, also to resume its transfer', async () => {
    const world = new World();
    world.count = 100;
    world.serve(1);
    await world.requester(2).fetch([1]);
    const host = world.network.host('peer-3', member(3).address);
    const options = { host, clock: world.clock, self: { clusterId: 'cluster', nodeId: 2, epoch: 0 }, log: silentLog };
    const wanted = { indexMin: 90, signal: new AbortController().signal };
    await assert.rejects(fetchSnapshot(options, [member(1)], wanted), { code: 'NOT_A_MEMBER' });
  });

  for (const [what, footer] of [
    ['a damaged chunk', { chunks: 2, sizeBytes: 20, checksum: 1 }],
    ['a missing chunk', { chunks: 3, sizeBytes: 30, checksum: 0 }],
  ] as const) {
    it(`notices ${what}`, async () => {
      const world = new World();
      world.network.host('peer-1', member(1).address).handle(protocol, (channel) => {
        channel.onFrame = () => {};
        channel.send(snapshotOffer.response.encode({ transferId: 1, meta }));
        for (let i = 0; i < 2; i += 1) channel.send(new Uint8Array([snapshotFrames.chunk]), bytes(10));
        channel.send(snapshotFooter.encode(footer));
      });
      const { chunks } = await world.requester(2).fetch([1]);
      const all = async () => {
        for await (const _ of chunks);
      };
      await assert.rejects(all(), { code: 'MALFORMED', message: /damaged in transit/ });
    });
  }

  it('a node whose state is lost finds it at members that all moved, by --join', async () => {
    const world = new World();
    world.serve(1);
    let count = 0;
    const take = async (state: IncomingSnapshot) => {
      count = await taken(state);
    };
    const moved = { ...member(1), address: 'elsewhere:7400' };
    await world.run(world.requester(2).lostBy([moved], [member(1).address], take));
    assert.equal(count, 40);
  });
});

/** Channels that this host dials from now on, each frame of theirs told. */
function watched(host: Host, onFrame: (frame: Uint8Array) => void) {
  const channels: Awaited<ReturnType<typeof host.dial>>[] = [];
  const dial = host.dial.bind(host);
  host.dial = async (...options) => {
    const channel = await dial(...options);
    channels.push(channel);
    const accessor = Object.getOwnPropertyDescriptor(Object.getPrototypeOf(channel), 'onFrame');
    Object.defineProperty(channel, 'onFrame', {
      set: (wanted: (frame: Uint8Array) => void) => {
        accessor?.set?.call(channel, (frame: Uint8Array) => {
          onFrame(frame);
          wanted(frame);
        });
      },
    });
    return channel;
  };
  return channels;
}
