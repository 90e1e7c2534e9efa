import assert from 'node:assert/strict';
import { readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { decodeArray, decodeFailure, hintFor, type RequestError } from '@holdfast/protocol';
import { DataDirectory, type NodeRecord } from '@holdfast/storage';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { useRealNodes } from '../../../test-kit/src/real-nodes.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { closeAll, type FakeNode, startNode } from '../../client/test/fake-node.ts';
import { bootstrapPoll, bootstrapProtocol } from '../src/bootstrap/bootstrap-protocol.ts';
import { joinHandshake, joinProtocol } from '../src/membership/join-protocol.ts';
import { laneProtocol, peerHandshake } from '../src/raft-transport/peer-handshake.ts';
import { withStream } from '../src/rpc/client.ts';
import { systemPlatform } from '../src/system-platform.ts';

const tooOld = /runs a release older than 0\.11\.0.*upgrade the cluster to 0\.11\.0.*Or stop all members/;
const held = /runs 0\.11\.0.*at state machine version 9.*finish the switch to version 10.*without --hold-upgrade/;

function isRefusal(expected: RegExp) {
  return ({ code, message, failure }: RequestError): true => {
    assert.equal(code, 'VALIDATION', message);
    assert.match(`${message}: ${hintFor(failure)}`, expected);
    return true;
  };
}

/** Answers the first frame of each stream of a protocol. */
function answer(node: FakeNode, id: string, frame: Uint8Array): void {
  node.host.handle(id, (channel) => {
    channel.onFrame = () => channel.send(frame);
  });
}

/**
 * Answers clients as a node of this release does.
 * @param finding if given, the node has no quorum, and reports this about the upgrade
 */
function pretend(node: FakeNode, release: string, machineVersion: number, finding?: object): void {
  const verdict = { findings: finding ? [finding] : [] };
  const overview = { reporter: { nodeId: 2 }, nodes: [{ nodeId: 2, version: release }], verdict };
  const confirmed = { name: 'local', role: 'root', scope: null, machineVersion, index: 1, replicas: 0, wallTimeMs: 1 };
  node.extensions = { helpdeskRole: release !== '0.10.0' };
  node.decide = ({ request }) => {
    if (request.type === 'overview') return { answer: { overview } };
    return finding ? { code: 'NO_QUORUM', problem: 'there is no leader' } : { answer: confirmed };
  };
}

/** Also answers joiners as releases before 0.12.0 do. */
function imitate(node: FakeNode, release: string, machineVersion: number): FakeNode {
  pretend(node, release, machineVersion);
  const challenge = { clusterId: node.clusterId, challenge: new Uint8Array(32), tokenRequired: false, authCode: null };
  answer(node, joinProtocol.id, joinHandshake.response.encode(challenge));
  return node;
}

describe('a node beside a running node of an earlier release', () => {
  const { directory, start, stopAll } = useRealNodes({ listen: '127.0.0.1:0', diskReserveBytes: 0 });
  afterEach(closeAll);

  /** Creates a directory that an earlier release has run last, with `peer` as another member. */
  async function directoryBeside({ address, host }: FakeNode): Promise<string> {
    await start('n1');
    await stopAll();
    const old = { nodeId: 2, name: 'old', peerId: host.peerId, address };
    await editRecord(({ release: _, ...record }) => ({ ...record, members: [...record.members, old] }));
    return join(directory, 'n1');
  }

  async function editRecord(edit: (record: NodeRecord) => NodeRecord): Promise<void> {
    const opened = await DataDirectory.open(join(directory, 'n1'));
    await opened.writeNode(edit((await opened.readNode()) ?? assert.fail()));
    await opened.close();
  }

  async function contentsOf(path: string): Promise<Map<string, Buffer>> {
    const entries = await readdir(path, { recursive: true, withFileTypes: true });
    const files = entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name));
    const data = files.filter((file) => !file.startsWith(join(path, 'lock')));
    return new Map(await Promise.all(data.map(async (file) => [file, await readFile(file)] as const)));
  }

  for (const [release, expected] of [
    ['0.10.0', tooOld],
    ['0.11.0', held],
  ] as const) {
    it(`neither changes its directory nor joins beside ${release} at version 9`, async () => {
      const peer = imitate(await startNode(), release, 9);
      const path = await directoryBeside(peer);
      const before = await contentsOf(path);
      await assert.rejects(start('n1'), isRefusal(expected));
      assert.deepEqual(await contentsOf(path), before);
      await assert.rejects(start('joiner', { join: [peer.address] }), isRefusal(expected));
    });
  }

  for (const [code, text] of [
    ['upgrade-held', 'The upgrade is held at state machine version N by old: rollback is possible'],
    ['upgrade-waiting', 'The upgrade is waiting for n1: the cluster stays at state machine version N. Start'],
  ] as const) {
    it(`reads the version of a peer without a quorum from its finding ${code}`, async () => {
      const peer = await startNode();
      const path = await directoryBeside(peer);
      const before = await contentsOf(path);
      pretend(peer, '0.11.0', 9, { code, text: text.replace('N', '9') });
      await assert.rejects(start('n1'), isRefusal(held));
      assert.deepEqual(await contentsOf(path), before);
      pretend(peer, '0.11.0', 10, { code, text: text.replace('N', '10') });
      await start('n1');
    });
  }

  for (const [release, version] of [
    ['0.11.0', 10],
    ['0.12.0', 9],
  ] as const) {
    it(`starts beside ${release} at version ${version}, and asks only at its first start`, async () => {
      const peer = imitate(await startNode(), release, version);
      await directoryBeside(peer);
      await start('n1');
      await stopAll();
      await start('n1');
      assert.equal(peer.hellos.length, 1);
    });
  }

  it('neither joins nor bootstraps with a node whose protocols have the first IDs', async () => {
    for (const id of ['/holdfast/peer/1', '/holdfast/found/1']) {
      const { host, address } = await startNode();
      host.handle(id, () => {});
      await assert.rejects(start('joiner', { join: [address] }), isRefusal(tooOld));
      await assert.rejects(start('founder', { join: [address, '127.0.0.1:1'], expect: 2 }), isRefusal(tooOld));
    }
  });

  it('bootstraps no cluster with a node that supports only version 9', async () => {
    const peer = await startNode();
    const candidate = { nonce: 'n', name: 'old', address: peer.address, machineVersion: 9, agreement: null };
    answer(peer, bootstrapProtocol.id, bootstrapPoll.response.encode({ authCode: null, ...candidate }));
    await assert.rejects(start('founder', { join: [peer.address, '127.0.0.1:1'], expect: 2 }), isRefusal(tooOld));
  });

  it('refuses a joiner of 0.1.0 in a frame that it can read', async () => {
    const [{ address }, { host }] = [await start('n1'), await startNode()];
    const channel = await host.dial(address, '/holdfast/join/1', {});
    const reply = new Promise<Uint8Array>((resolve) => {
      channel.onFrame = resolve;
    });
    channel.send(joinHandshake.request.encode({ challenge: new Uint8Array(32), hasToken: false }));
    const [status, failure, ...rest] = decodeArray(await reply, 'the refusal');
    assert.deepEqual([status, rest], ['refused', []]);
    assert.match(JSON.stringify(decodeFailure(failure as Uint8Array)), /UPGRADE_REQUIRED.*too old to join/);
  });

  it('admits no Raft stream from a member of an earlier release until that is at version 10', async () => {
    const peer = imitate(await startNode(), '0.10.0', 9);
    const listen = `127.0.0.1:${await freePort()}`;
    // This node has just joined, so it has applied no switch.
    const { clusterId } = await start('n1');
    await stopAll();
    const old = { nodeId: 2, name: 'old', peerId: peer.host.peerId, address: peer.address };
    await editRecord((record) => ({ ...record, nodeId: 3, hasLog: false, members: [old], configurationIndex: 9 }));
    for (const name of ['log', 'engine', 'snapshots'])
      await rm(join(directory, 'n1', name), { recursive: true, force: true });
    const stopping = new AbortController();
    const warnings: string[] = [];
    const started = start('n1', { listen, signal: stopping.signal, log: (_, message) => void warnings.push(message) });
    const claim = { bootCounter: 1, incarnation: 1, term: 1, lastIndex: 1, configurationIndex: 9 };
    const hello = { clusterId, from: 2, to: 3, epoch: 0, address: null, ...claim };
    const dial = () =>
      withStream(
        { host: peer.host, clock: systemPlatform.clock },
        laneProtocol('control'),
        { address: listen },
        (stream) => stream.call(peerHandshake, hello),
      );
    try {
      assert.equal(await until('the node answers', () => dial().catch(() => undefined)), 'UPGRADE_REQUIRED');
      pretend(peer, '0.11.0', 9);
      assert.equal(await dial(), 'UPGRADE_REQUIRED');
      pretend(peer, '0.11.0', 10);
      assert.equal(typeof (await dial()), 'object');
    } finally {
      stopping.abort();
      await assert.rejects(started, { code: 'NOT_READY' });
    }
    const refusals = warnings.filter((warning) => warning.startsWith('refused member old'));
    assert.match(refusals.join('\n'), /^.*older than 0\.11\.0.*Start it with this release$/);
  });
});
