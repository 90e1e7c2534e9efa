/** Real processes on disks that fill up. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { skip } from '../../test-kit/src/skip.ts';
import { useTemporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { until } from '../../test-kit/src/waiting.ts';
import { AcknowledgedWriter, missingSessions } from '../src/acknowledged-writer.ts';
import { ClusterProcess, holdfast, type NodeProcess } from '../src/cluster-process.ts';
import { canMount, Mount } from '../src/mounts.ts';
import { Pace } from '../src/pace.ts';

const MEBIBYTE = 1_048_576;

interface Status {
  readonly leader: string | null;
  readonly nodes: readonly { readonly name: string; readonly role: string | null; readonly disk: string | null }[];
}

async function statusOf({ address }: NodeProcess): Promise<Status> {
  const { stdout } = await holdfast(['status', '--json', '--node', address]);
  return JSON.parse(stdout);
}

describe('a node process whose disk fills up', () => {
  const flags = ['--disk-reserve', '12M', '--log-keep-size', '1M'];
  const scratch = useTemporaryDirectory('suite');

  before(async function () {
    if (!(await canMount())) skip(this, 'requires permission to mount a tmpfs');
  });

  function store(node: NodeProcess, id: string): Promise<number | null> {
    return holdfast(['store', id, '{"n":1}', '--node', node.address]).then(({ code }) => code);
  }

  it('as a single node refuses stores, serves other requests, and resumes when there is space', async () => {
    await using mount = await Mount.tmpfs(join(scratch, 'alone'), 64 * MEBIBYTE);
    await using cluster = await ClusterProcess.start(1, flags, mount.path);
    const [node] = cluster.nodes;
    assert.ok(node !== undefined);
    for (const id of ['a', 'b']) assert.equal(await store(node, id), 0);
    // Not in the engine yet.
    await using client = new Client({ nodes: [node.address] });
    for (let i = 0; i < 40; i += 1) await client.store(`large-${i}`, 'x'.repeat(50_000));
    // Nearly full, then to the last byte.
    for (const takenBytes of [42 * MEBIBYTE, 64 * MEBIBYTE]) {
      await mount.fill(takenBytes);
      await until('stores are refused', async () => (await store(node, 'c')) === 6);
      const { stderr } = await holdfast(['store', 'c', '1', '--node', node.address, '--json']);
      assert.equal(JSON.parse(stderr).error.code, 'NO_SPACE');
      assert.notEqual((await statusOf(node)).nodes[0]?.disk, 'ok');
      for (const args of [['get', 'a'], ['touch', 'a'], ['delete', 'b'], ['list'], ['count', '--prefix', 'a']]) {
        const { code, stderr: said } = await holdfast([...args, '--node', node.address]);
        assert.equal(code, 0, `${args}: ${said}`);
      }
    }
    // What would have to write first is refused, and ends nothing.
    const backup = ['backup', 'create', join(scratch, 'backup'), '--json', '--node', node.address];
    const { code, stderr } = await holdfast(backup);
    assert.equal(code, 6, stderr);
    assert.equal(JSON.parse(stderr.slice(stderr.indexOf('{'))).error.code, 'NO_SPACE');
    // Killed on a full disk it starts again.
    await node.kill();
    await node.start();
    await mount.free();
    await until('stores are taken', async () => (await store(node, 'd')) === 0);
    assert.equal((await statusOf(node)).nodes[0]?.disk, 'ok');
    const { stdout } = await holdfast(['count', '--prefix', 'large', '--json', '--node', node.address]);
    assert.deepEqual(JSON.parse(stdout), { count: 40 });
  });

  it('hands over leadership, so that the cluster accepts stores while one disk is full', async () => {
    const directory = join(scratch, 'three');
    await using mount = await Mount.tmpfs(join(directory, 'n1'), 64 * MEBIBYTE);
    await using cluster = await ClusterProcess.start(3, flags, directory);
    const [first, second] = cluster.nodes;
    assert.ok(first !== undefined && second !== undefined);
    await using writer = new AcknowledgedWriter(cluster.addresses, 'full', new Pace()).start();
    await writer.acknowledge(20);
    await mount.fill(64 * MEBIBYTE);
    await until('its state is told', async () => {
      const { leader, nodes } = await statusOf(second);
      const disks = nodes.map(({ disk }) => disk);
      return leader !== 'n1' && disks[0] !== 'ok' && disks[1] === 'ok' && disks[2] === 'ok';
    });
    await writer.acknowledge(50);
    await mount.free();
    await until('it has free space', async () => (await statusOf(second)).nodes[0]?.disk === 'ok');
    await writer.acknowledge(20);
    await writer.stop();
    assert.deepEqual(await missingSessions(first.address, writer.ids), []);
  });
});
