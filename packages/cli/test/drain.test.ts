import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { type Overview, RequestError } from '@holdfast/protocol';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { FakeIo } from './fake-io.ts';

import { status } from './sample-status.ts';

describe('drain', () => {
  const node = (name: string, role: string, state = 'up') => ({
    ...status.nodes[0],
    name,
    peerId: name,
    role,
    state,
    disk: 'ok',
  });
  const cluster = (...nodes: readonly { readonly role: string }[]) => {
    const items = nodes.map((one, index) => ({
      ...one,
      nodeId: 7 + index,
      role: one.role === 'learner' ? 'learner' : 'voter',
    }));
    const io = new FakeIo();
    io.respond = ({ type }) => {
      if (type === 'step-down') return { leader: 'n2' };
      if (type === 'members') return { items };
      return type === 'drain' ? drained() : { ...status, nodes };
    };
    return io;
  };
  let drained: () => unknown;
  beforeEach(() => {
    drained = () => ({ node: 'n1' });
  });
  const steps = (io: FakeIo) => io.requests.filter(({ request }) => request.type === 'step-down').length;

  it('hands leadership over when the node leads, and only then', async () => {
    const io = cluster(node('n1', 'leader'), node('n2', 'follower'), node('n3', 'follower'));
    const { stdout } = await io.run('drain n1 --json');
    assert.deepEqual([JSON.parse(stdout), steps(io)], [{ node: 'n1', leader: 'n2', othersUp: 2, voters: 3 }, 1]);
    const other = cluster(node('n1', 'leader'), node('n2', 'follower'), node('n3', 'follower'), node('n4', 'learner'));
    assert.match((await other.run('drain n3')).stdout, /^n3 may be stopped; 2 of 3 voters stay up$/m);
    assert.equal(steps(other), 0);
  });

  it('has the node refuse new requests for a while, or cancels that', async () => {
    const nodes = [node('n1', 'leader'), node('n2', 'follower'), node('n3', 'follower')];
    const requested = async (line: string) => {
      const io = cluster(...nodes);
      const { stdout } = await io.run(line);
      return [stdout, io.requests.map(({ request }) => request).find(({ type }) => type === 'drain')];
    };
    const drain = (forMs: number) => ({ type: 'drain', nodeId: 7, forMs });
    assert.deepEqual(await requested('drain n1'), ['n1 may be stopped; 2 of 3 voters stay up\n', drain(600_000)]);
    assert.deepEqual(await requested('drain n1 --for 0'), ['n1 is no longer draining\n', drain(0)]);
  });

  it('warns if it cannot mark the node, also with --json', async () => {
    drained = () => {
      throw new RequestError({ code: 'NOT_READY', problem: 'this node is starting' });
    };
    const io = cluster(node('n1', 'leader'), node('n2', 'follower'), node('n3', 'follower'));
    const { stderr, stdout } = await io.run('drain n2 --json');
    assert.equal(JSON.parse(stdout).node, 'n2');
    assert.match(stderr, /^warning: .*readyz may still report ready/);
  });

  it('fails with a token that may not mark the node', async () => {
    const io = cluster(node('n1', 'leader'), node('n2', 'follower'), node('n3', 'follower'));
    drained = () => {
      throw new RequestError({ code: 'FORBIDDEN', problem: 'the token is not an admin', hint: '' });
    };
    const { exitCode, stdout } = await io.run('drain n2');
    assert.deepEqual([exitCode, stdout], [7, '']);
  });

  it('does not approve the unattended restart of a node that could not start again', async () => {
    const io = cluster(node('n1', 'leader'), node('n2', 'follower'), node('n3', 'follower'));
    const overview = {
      verdict: { findings: [{ code: 'reload-failed', nodeId: 8, text: 'n2 cannot reload its key file' }] },
    };
    io.overview = () => overview as unknown as Overview;
    const { exitCode, stderr } = await io.run('drain n2 --wait');
    assert.equal(exitCode, 2);
    assert.match(stderr, /n2 cannot reload its key file/);
  });

  it('hands over with --force, without calling the stop safe', async () => {
    const io = cluster(node('n1', 'leader'), node('n2', 'follower'), node('n3', 'follower', 'down'));
    const { exitCode, stdout, stderr } = await io.run('drain n1 --force');
    assert.deepEqual([exitCode, steps(io)], [0, 1]);
    assert.match(stdout, /forced; stopping it may interrupt the service/);
    assert.match(stderr, /warning: .*n3 is down/);
  });

  it('waits for a packaged node that is still starting, and cannot yet say whether it needs a token', async () => {
    await using directory = await temporaryDirectory();
    for (const name of ['token', 'holdfast.env']) writeFileSync(join(directory.path, name), '');
    const io = cluster(node('n1', 'leader'), node('n2', 'follower'), node('n3', 'follower', 'down'));
    const { respond } = io;
    io.packageDirectory = directory.path;
    io.respond = () => {
      io.respond = respond;
      throw new RequestError({ code: 'UNREACHABLE', addresses: [], problem: 'connection refused' });
    };
    assert.match((await io.run('drain n9 --wait')).stderr, /^waiting: .*connection refused.*no member is named n9/s);
  });

  it("warns that an approval is not for this host's node", async () => {
    const nodes = [node('first', 'leader'), node(hostname(), 'follower'), node('third', 'follower')];
    assert.match((await cluster(...nodes).run('drain third')).stderr, /warning: this host is .*, but only third/);
    assert.doesNotMatch((await cluster(...nodes).run(['drain', hostname()])).stderr, /this host/);
  });

  it('warns that a short drain protects the stop only briefly', async () => {
    const nodes = [node('n1', 'leader'), node('n2', 'follower'), node('n3', 'follower')];
    assert.match((await cluster(...nodes).run('drain n2 --for 1s')).stderr, /warning: this approval ends in 1s/);
    assert.doesNotMatch((await cluster(...nodes).run('drain n2')).stderr, /approval ends/);
  });

  it('warns in a dry run if its token may not test the disks', async () => {
    const io = cluster(node('n1', 'leader'), node('n2', 'follower'), node('n3', 'follower'));
    const { respond } = io;
    io.respond = (request) => {
      if (request.type !== 'txn') return respond(request);
      assert.deepEqual([request.thenDo, request.elseDo], [[], []]);
      throw new RequestError({ code: 'FORBIDDEN', problem: 'the token may only monitor', hint: '' });
    };
    const { exitCode, stderr } = await io.run('drain n1 --dry-run');
    assert.equal(exitCode, 0);
    assert.match(stderr, /warning: this token may not write, so a hung disk/);
  });

  it('neither marks the node nor moves leadership with --dry-run', async () => {
    const io = cluster(node('n1', 'leader'), node('n2', 'follower'), node('n3', 'follower'));
    assert.match((await io.run('drain n1 --dry-run')).stdout, /^n1 could be drained/);
    for (const other of ['--force', '--for 0']) assert.equal((await io.run(`drain n1 --dry-run ${other}`)).exitCode, 2);
    assert.deepEqual(
      new Set(io.requests.map(({ request }) => request.type)),
      new Set(['status', 'members', 'overview', 'txn']),
    );
  });

  it('asks for the ID if two running members share the name', async () => {
    const twin = { ...node('n2', 'follower'), peerId: 'twin' };
    const io = cluster(node('n1', 'leader'), node('n2', 'follower'), twin);
    assert.match((await io.run('drain n2')).stderr, /2 members are named n2: ids 8 and 9/);
    assert.equal((await io.run('drain 9')).exitCode, 0);
  });

  it('is refused when the others are no majority, or nobody has that name', async () => {
    const io = cluster(node('n1', 'leader'), node('n2', 'follower'), node('n3', 'follower', 'down'));
    const { exitCode, stderr } = await io.run('drain n1');
    assert.equal(exitCode, 6);
    assert.match(stderr, /stopping n1 would leave no quorum: only 1 of 3 voters would be up/);
    assert.equal(steps(io), 0);
    assert.equal((await cluster(node('n1', 'leader')).run('drain n9')).exitCode, 2);
  });
});
