// Tier: short
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect as connectSocket, createServer, type Server, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  addressOf,
  closeHosts,
  connectDirectly,
  dialling,
  directly,
  frames,
  listening,
  protocol,
  until,
  withCode,
} from '../../../test-kit/src/hosts.ts';
import { ManualTime, SteppedTime } from '../../../test-kit/src/manual-time.ts';
import { DirectConnections } from '../src/direct-connections.ts';
import { dialDirectly } from '../src/direct-dial.ts';
import { createHost, type Host, parseAddress } from '../src/index.ts';

const anyone = { anyone: true };
const portOf = (host: Host) => Number(addressOf(host).split(':').at(-1));

describe('a direct connection', () => {
  const servers: Server[] = [];
  afterEach(async () => {
    await closeHosts();
    for (const server of servers.splice(0)) server.close();
  });

  /** Listens on a port of loopback, and does with each socket what it is told. */
  async function listen(port: number, onSocket: (socket: Socket) => void): Promise<string> {
    const server = createServer((socket) => onSocket(socket.on('error', () => {}))).listen(port, '127.0.0.1');
    servers.push(server);
    await once(server, 'listening');
    const address = server.address();
    return typeof address === 'object' && address !== null ? `127.0.0.1:${address.port}` : assert.fail();
  }

  it('identifies the node by its peer id, and the client by a unique channel binding', async () => {
    const server = await listening();
    const connections = [await connectDirectly(server, '/one'), await connectDirectly(server, '/two')];
    for (const { near, far } of connections) {
      assert.deepEqual(near.remote, { peerId: server.peerId, address: server.address, loopback: true });
      assert.equal(far.remote.loopback, true);
      assert.equal(far.selfId, server.peerId);
      assert.equal(far.remote.peerId, near.selfId);
      assert.match(far.remote.peerId, /^[0-9a-f]{64}$/);
    }
    assert.notEqual(connections[0]?.near.selfId, connections[1]?.near.selfId);
  });

  it('refuses a peer other than the one in the address or the options', async () => {
    const [server, other] = [await listening(), await listening()];
    server.handle(protocol, () => {}, anyone);
    const { peerId } = other;
    await assert.rejects(directly().dial(addressOf(server), protocol, { peerId }), withCode('WRONG_PEER'));
    const address = `/ip4/127.0.0.1/tcp/${portOf(server)}/p2p/${peerId}`;
    await assert.rejects(directly().dial(address, protocol, {}), withCode('WRONG_PEER'));
  });

  it('opens no protocol that is for peers only', async () => {
    const server = await listening();
    server.handle(protocol, () => assert.fail('it was opened'));
    await assert.rejects(directly().dial(addressOf(server), protocol, {}), withCode('PROTOCOL_NOT_SUPPORTED'));
  });

  it('goes over IPv6 and to names too', async () => {
    const six = await createHost({ listen: '[::1]:0' }).catch(() => undefined);
    const named = await listening({ listen: 'localhost:0' });
    for (const [host, address] of [
      [six, six?.address],
      [named, `localhost:${portOf(named)}`],
    ] as const) {
      if (host === undefined) continue;
      host.handle(protocol, () => {}, anyone);
      const { remote } = await directly().dial(address ?? '', protocol, {});
      assert.deepEqual([remote.peerId, remote.loopback], [host.peerId, true]);
    }
    await six?.close();
  });

  it('is aborted by its signal, and reports whether that was a timeout', async () => {
    const silent = await listen(0, (socket) => socket.resume());
    const dial = (signal: AbortSignal) => directly().dial(silent, protocol, { signal });
    await assert.rejects(dial(AbortSignal.timeout(50)), withCode('UNREACHABLE'));
    const giveUp = new AbortController();
    const given = dial(giveUp.signal);
    await sleep(50);
    giveUp.abort();
    await assert.rejects(given, withCode('ABORTED'));
    await assert.rejects(dial(giveUp.signal), withCode('ABORTED'));
  });

  it('is opened beside 300 silent sockets, which are closed after a while', async () => {
    using time = new ManualTime();
    const server = await listening({ limits: { handshakeTimeoutMs: 1_000 } });
    server.handle(protocol, () => {}, anyone);
    let open = 0;
    for (let at = 0; at < 300; at++) {
      const socket = connectSocket(portOf(server), '127.0.0.1');
      socket.on('error', () => {}).on('connect', () => (open += 1));
      socket.on('close', () => (open -= 1)).resume();
      // Every other one begins what it does not end.
      if (at % 2 === 0) socket.write(Buffer.from([0x16, 3, 1]));
    }
    await until(() => open === 300);
    await directly().dial(addressOf(server), protocol, {});
    assert.equal(open, 300);
    await time.advance(1_000);
    await until(() => open === 0);
  });

  it('is refused to a client that opens too many at once or per second', async () => {
    using _time = new SteppedTime();
    for (const limits of [{ pendingConnectionsMax: 5 }, { connectionsPerSecondMax: 5 }]) {
      const server = await listening({ limits });
      const sockets = Array.from({ length: 8 }, () => connectSocket(portOf(server), '127.0.0.1').resume());
      for (const socket of sockets) socket.on('error', () => {});
      await until(() => sockets.filter(({ closed }) => closed).length === 3);
      for (const socket of sockets) socket.destroy();
    }
  });

  it('is refused with a reason at a connection limit, and uses no capacity of peers', async () => {
    using time = new SteppedTime();
    for (const limits of [{ connectionsPerSecondMax: 1 }, { connectionsMax: 1 }, { pendingConnectionsMax: 1 }]) {
      const server = await listening({ limits });
      server.handle(protocol, () => {}, anyone);
      const address = addressOf(server);
      if ('pendingConnectionsMax' in limits) {
        const socket = connectSocket(portOf(server), '127.0.0.1').on('error', () => {});
        await new Promise((resolve) => socket.write(Buffer.of(0x16), resolve));
        await time.pass(50);
      } else await directly().dial(address, protocol, {});
      const dial = dialDirectly(
        new DirectConnections(1),
        parseAddress(address),
        protocol,
        new AbortController().signal,
      );
      await assert.rejects(dial, /the node is not accepting more connections/);
      if ('connectionsMax' in limits) await (await dialling()).dial(address, protocol, {});
    }
  });

  it('takes the slot of a socket that has sent nothing', async () => {
    using _stopped = new ManualTime();
    const server = await listening({ limits: { pendingConnectionsMax: 1 } });
    server.handle(protocol, () => {}, anyone);
    const silent = connectSocket(portOf(server), '127.0.0.1').resume();
    await once(silent, 'connect');
    const closed = once(silent, 'close');
    await dialDirectly(
      new DirectConnections(1),
      parseAddress(addressOf(server)),
      protocol,
      new AbortController().signal,
    );
    await closed;
  });

  it('does no harm when its socket is reset at any moment', async () => {
    const server = await listening();
    for (const delayMs of [0, 1, 5, 20]) {
      const socket = connectSocket(portOf(server), '127.0.0.1');
      await once(socket, 'connect');
      socket.write(Buffer.from([0x16, 3, 1, 0, 5, 1, 2]));
      await sleep(delayMs);
      socket.write(Buffer.from([3, 4, 5]));
      socket.resetAndDestroy();
    }
    const { near, far } = await connectDirectly(server);
    near.send(Buffer.from('fine'));
    assert.deepEqual((await frames(far, 1)).map(String), ['fine']);
  });

  it('leaves no socket open when its host is closed', async () => {
    const open = () => process.getActiveResourcesInfo().filter((name) => name.includes('TCP')).length;
    const before = open();
    const { far } = await connectDirectly(await listening());
    far.onFrame = () => {};
    await closeHosts();
    await until(() => open() === before);
    await assert.rejects(directly().dial('127.0.0.1:1', protocol, {}), withCode('UNREACHABLE'));
  });

  it('that breaks off is not retried through libp2p', async () => {
    const server = await listening();
    const port = portOf(server);
    await connectDirectly(server);
    await closeHosts();
    let dials = 0;
    const address = await listen(port, (socket) => {
      dials += 1;
      socket.destroy();
    });
    await assert.rejects(directly().dial(address, protocol, {}), /connection (closed|reset)$/);
    assert.equal(dials, 1);
  });

  it('fails at once if another program has the port, whichever side speaks first', async () => {
    using _stopped = new ManualTime();
    for (const [greeting, response] of [
      ['SSH-2.0-OpenSSH_9.6\r\n', ''],
      ['', 'HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n'],
    ] as const) {
      const address = await listen(0, (socket) => {
        socket.write(greeting);
        socket.on('data', () => socket.write(response));
      });
      const { signal } = new AbortController();
      await assert.rejects(directly().dial(address, protocol, { signal }), /: the server is not a Holdfast node$/);
    }
  });
});
