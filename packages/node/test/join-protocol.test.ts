import assert from 'node:assert/strict';
import { computeAuthCode, MACHINE_VERSION_MAX, RequestError } from '@holdfast/protocol';
import fc from 'fast-check';
import { authenticatorOf } from '../../../test-kit/src/authenticators.ts';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { bytes } from '../../replica/test/messages.ts';
import type { ResolveAddress } from '../src/clients/resolve-address.ts';
import { requestJoin } from '../src/membership/join-client.ts';
import { type JoinReply, type JoinRequest, joinAdmission, joinHandshake } from '../src/membership/join-protocol.ts';
import { joinServer } from '../src/membership/join-server.ts';
import { MemberAdmission, type MemberAdmissionPorts } from '../src/membership/member-admission.ts';
import { TestNetwork } from './test-network.ts';

const token = new TextEncoder().encode('a secret');
const wrongToken = new TextEncoder().encode('another secret');
const reply: JoinReply = {
  clusterId: 'cluster',
  nodeId: 2,
  shards: 64,
  epoch: 0,
  configurationIndex: 7,
  members: [
    { nodeId: 1, peerId: 'founder', address: '127.0.0.1:7401', name: 'n1' },
    { nodeId: 2, peerId: 'joiner', address: '127.0.0.1:7402', name: 'n2' },
  ],
};

class World {
  readonly clock = new ManualClock();
  readonly network = new TestNetwork(this.clock);
  readonly requests: JoinRequest[] = [];
  readonly log: string[] = [];
  random = 0;

  randomBytes = (size: number): Uint8Array => {
    this.random += 1;
    return bytes(size, this.random);
  };

  member(
    options: {
      token?: Uint8Array;
      loopback?: boolean;
      isStarted?: boolean;
      allocate?: (request: JoinRequest) => Promise<JoinReply>;
    } = {},
  ) {
    const host = this.network.host('founder', '127.0.0.1:7401', { loopback: options.loopback ?? true });
    const server = joinServer({
      host,
      clock: this.clock,
      clusterId: 'cluster',
      audit: { action: () => {} },
      authenticator: authenticatorOf(options.token),
      randomBytes: this.randomBytes,
      log: (level, message, fields) => this.log.push(`${level} ${message}: ${fields?.problem}`),
      allocate: async (request) => {
        this.requests.push(request);
        return options.allocate?.(request) ?? reply;
      },
    });
    if (options.isStarted !== false) server.start();
    return server;
  }

  async join(
    options: {
      token?: Uint8Array;
      addresses?: string[];
      signal?: AbortSignal;
      clusterId?: string;
      resolveAddress?: ResolveAddress;
    } = {},
  ) {
    const joined = requestJoin(this.network.host('joiner', '127.0.0.1:7402'), {
      addresses: options.addresses ?? ['127.0.0.1:7401'],
      name: 'n2',
      advertise: '127.0.0.1:7402',
      nonce: 'directory',
      token: options.token,
      clock: this.clock,
      randomBytes: this.randomBytes,
      signal: options.signal ?? new AbortController().signal,
      ...(options.resolveAddress === undefined ? {} : { resolveAddress: options.resolveAddress }),
      ...(options.clusterId === undefined ? {} : { clusterId: options.clusterId }),
    });
    joined.catch(() => undefined);
    await this.clock.pass(10_000);
    return joined;
  }
}

describe('joining', () => {
  let world: World;
  beforeEach(() => {
    world = new World();
  });

  it('returns what the joiner needs, for the authenticated peer ID of its connection', async () => {
    world.member();
    assert.deepEqual(await world.join(), reply);
    assert.deepEqual(world.requests, [
      {
        peerId: 'joiner',
        nonce: 'directory',
        name: 'n2',
        address: '127.0.0.1:7402',
        machineVersion: MACHINE_VERSION_MAX,
      },
    ]);
  });

  it('works with the same token on both sides', async () => {
    world.member({ token, loopback: false });
    assert.deepEqual(await world.join({ token }), reply);
  });

  it('needs no token on loopback', async () => {
    world.member({ token });
    assert.deepEqual(await world.join(), reply);
  });

  for (const [why, atMember, atJoiner, loopback] of [
    ['a wrong token', token, wrongToken, false],
    ['a wrong token, even on loopback', token, wrongToken, true],
    ['no token from another machine', token, undefined, false],
    ['another machine, while the cluster has no token', undefined, undefined, false],
    ['a token that the cluster cannot know', undefined, token, true],
  ] as const) {
    it(`is refused with ${why}`, async () => {
      world.member({ ...(atMember === undefined ? {} : { token: atMember }), loopback });
      const joined = world.join(atJoiner === undefined ? {} : { token: atJoiner });
      await assert.rejects(joined, (error) => error instanceof RequestError && error.code === 'NOT_AUTHORISED');
      assert.deepEqual(world.requests, []);
    });
  }

  it('sends no auth code to a node that only echoes its messages', async () => {
    const heard: Uint8Array[] = [];
    world.network.host('thief', '127.0.0.1:7401').handle('/holdfast/join/2', (channel) => {
      channel.onFrame = (frame) => {
        heard.push(frame);
        const { challenge } = joinHandshake.request.decode(frame);
        const guess = computeAuthCode(
          token,
          'holdfast join',
          'joiner',
          'joiner',
          'thief',
          'cluster',
          challenge,
          challenge,
        );
        channel.send(
          joinHandshake.response.encode({ clusterId: 'cluster', challenge, tokenRequired: true, authCode: guess }),
        );
      };
    });
    await assert.rejects(world.join({ token }), { code: 'NOT_AUTHORISED' });
    const hellos = heard.map((frame) => joinHandshake.request.decode(frame).useNextSecret);
    assert.deepEqual(hellos, [false, true], 'only a hello for each of the two secrets a member can have');
  });

  it('asks again while the cluster is not ready', async () => {
    let requested = 0;
    world.member({
      allocate: async () => {
        requested += 1;
        if (requested < 4) throw new RequestError({ code: 'NO_QUORUM', problem: 'no leader' });
        return reply;
      },
    });
    assert.deepEqual(await world.join(), reply);
    assert.equal(requested, 4);
  });

  it('ends with the last failure when it is cancelled', async () => {
    world.member({ allocate: () => Promise.reject(new RequestError({ code: 'NOT_READY', problem: 'starting' })) });
    const abort = new AbortController();
    world.clock.after(5_000, () => abort.abort());
    await assert.rejects(world.join({ signal: abort.signal }), { code: 'NOT_READY' });
  });

  it('tries the next address when one does not answer', async () => {
    world.member();
    assert.deepEqual(await world.join({ addresses: ['127.0.0.1:1', '127.0.0.1:7401'] }), reply);
  });

  it('waits a little for a member that is starting', async () => {
    world.clock.after(2_000, () => world.member());
    assert.deepEqual(await world.join(), reply);
  });

  it('names the addresses when nobody answers', async () => {
    await assert.rejects(world.join({ addresses: ['127.0.0.1:1', '127.0.0.1:2'] }), (error) => {
      assert.ok(error instanceof RequestError && error.failure.code === 'UNREACHABLE');
      assert.deepEqual(error.failure.addresses, ['127.0.0.1:1', '127.0.0.1:2']);
      return true;
    });
  });

  it('refuses to join itself', async () => {
    await assert.rejects(world.join({ addresses: ['127.0.0.1:7402'] }), /this node's own address/);
  });

  it('logs each reason once while a joiner keeps retrying for a quorum', async () => {
    let problem = 'no leader';
    world.member({ allocate: () => Promise.reject(new RequestError({ code: 'NO_QUORUM', problem })) });
    const abort = new AbortController();
    world.clock.after(3_000, () => {
      problem = 'no majority';
    });
    world.clock.after(6_000, () => abort.abort());
    await assert.rejects(world.join({ signal: abort.signal }), { code: 'NO_QUORUM' });
    assert.deepEqual(world.log, ['warn a join failed: no leader', 'warn a join failed: no majority']);
  });

  it('reaches the other nodes through a name that resolves to this one first', async () => {
    world.member();
    const resolveAddress = async () => ['127.0.0.1:7402', '127.0.0.1:1', '127.0.0.1:7401'];
    assert.deepEqual(await world.join({ addresses: ['all:7400'], resolveAddress }), reply);
  });

  it('refuses another cluster than the one it belongs to', async () => {
    world.member();
    await assert.rejects(world.join({ clusterId: 'mine' }), { code: 'WRONG_CLUSTER' });
    assert.deepEqual(world.requests, []);
  });

  it('survives arbitrary bytes on both sides with typed errors', () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (noise) => {
        for (const { decode } of [joinHandshake, joinAdmission].flatMap(({ request, response }) => [
          request,
          response,
        ])) {
          assert.throws(() => decode(noise), RequestError);
        }
      }),
    );
    const whole = joinAdmission.response.encode(reply);
    fc.assert(
      fc.property(fc.nat({ max: whole.length - 1 }), fc.integer({ min: 1, max: 255 }), (at, bits) => {
        const damaged = Uint8Array.from(whole, (byte, i) => (i === at ? byte ^ bits : byte));
        try {
          joinAdmission.response.decode(damaged);
        } catch (error) {
          assert.ok(error instanceof RequestError, String(error));
        }
      }),
      { numRuns: 500 },
    );
  });
});

describe('the version of a joining node', () => {
  const joiner = { peerId: 'joiner', nonce: 'n', name: 'n2', address: '127.0.0.1:7402' };

  /** Follower and leader, each at the state machine version that it has applied. */
  function joinThrough(atFollower: number, atLeader: number, machineVersion: number): Promise<JoinReply> {
    const handlers: ((request: JoinRequest) => Promise<JoinReply>)[] = [];
    const admissionAt = (version: number, isLeader: boolean) =>
      new MemberAdmission({
        clock: new ManualClock(),
        raft: { isLeader, lead: 1 },
        machine: () => ({ version, members: [] }),
        directory: { members: () => [], byPeerId: () => undefined },
        commands: { passTime: async () => {}, run: async () => ({ nodeId: 2 }) },
        membership: { addLearner: async () => {} },
        queries: {
          handle: (_kind: string, handler: (typeof handlers)[0]) => handlers.push(handler),
          query: (_nodeId: number, request: JoinRequest) => handlers[0]?.(request),
        },
      } as unknown as MemberAdmissionPorts);
    admissionAt(atLeader, true);
    return admissionAt(atFollower, false).admit({ ...joiner, machineVersion });
  }

  it('is judged by the leader, because a follower may not have applied a switch', async () => {
    await assert.rejects(joinThrough(10, 11, 10), { code: 'UPGRADE_REQUIRED' });
    assert.equal((await joinThrough(1, 10, 10)).nodeId, 2);
  });

  it('must be one that is served, even before the cluster has switched to that', () =>
    assert.rejects(joinThrough(9, 9, 9), /too old to join/));
});
