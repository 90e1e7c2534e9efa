/** The token and the reason of an ending, before and after the switch to state machine version 10. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { Client } from '@holdfast/client';
import { ClusterProcess, holdfast } from '../cluster-process.ts';
import { ProxyProcess } from '../proxy-process.ts';
import { print } from '../stress-tests/output.ts';
import { TIMEOUT_MS, untilSwitched } from './loaded-cluster.ts';
import { released, releasedClient, runReleased } from './release.ts';
import { connect } from './streams.ts';

/** A short upgrade without load: holds it, rolls a node back from its log and from its checkpoint, and then switches. */
export async function upgradesWithReasons(): Promise<void> {
  const flags = ['--http', 'none'];
  await using cluster = await ClusterProcess.start(0);
  const old = await cluster.add(flags, [], released);
  const held = await cluster.add(flags);
  const listen = ({ address }: typeof old): string[] => ['--listen', address, ...flags];
  for (const end of ['kill', 'stop'] as const) {
    await endsWithReason([held.address], false);
    await held[end]();
    assert.equal((await holdfast(['downgrade', '--data', held.dataDirectory])).code, 0);
    await held.start(listen(held), released);
    await endsWithReason([held.address], false);
    await cluster.run('check');
    await held.stop();
    await held.start([...listen(held), '--hold-upgrade']);
    print(`reasons: dropped before the switch, and 0.10.0 runs the directory after a ${end}`);
  }
  await old.stop();
  await old.start(listen(old));
  await endsWithReason([old.address], false);
  await held.stop();
  await held.start(listen(held));
  await untilSwitched(cluster.nodes);
  await endsWithReason(cluster.addresses, true);
  await using proxy = await ProxyProcess.start(cluster.addresses, [], [], released);
  await namesTokenThrough([proxy.address], cluster.addresses);
  await cluster.run('check');
  print('reasons: recorded after the switch, and the client, the command line and the proxy of 0.10.0 keep working');
  await old.stop();
  await assert.rejects(old.start(listen(old), released), /ended with exit 1.*version 10/s);
  print('reasons: a node of 0.10.0 refuses to start after the switch');
}

/**
 * Ends a session with a reason through each node, whichever release it runs. The clients of both releases must then get
 * its events and its row in the history.
 * @param isRecorded whether the cluster has switched
 */
export async function endsWithReason(nodes: readonly string[], isRecorded: boolean): Promise<void> {
  for (const address of nodes) {
    await using client = new Client({ nodes: [address], leaderWrites: false, timeoutMs: TIMEOUT_MS });
    await using old = await releasedClient([address]);
    const [id, user] = [randomUUID(), randomUUID()];
    const { revision } = await client.store(`${id}:old`, 1, { user, tags: ['address:192.0.2.7'] });
    await client.regenerate(`${id}:old`, id);
    assert.equal(await client.delete(id, { reason: 'ticket 4711' }), 1);
    const [row] = (await client.endedSessions(user)).items;
    const expected = isRecorded ? ['local', 'ticket 4711', ['192.0.2.7']] : [null, null, []];
    assert.deepEqual([row?.user, row?.by, row?.reason, row?.addresses], [user, ...expected]);
    assert.equal((await old.endedSessions(user)).items[0]?.cause, 'deleted');
    for (const each of [client, old]) {
      await using watch = each.watch({ user, fromRevision: revision + 1 });
      for (const [type, cause] of [
        ['delete', 'renamed'],
        ['create', 'renamed'],
        ['delete', 'deleted'],
      ]) {
        const { value } = await watch.next();
        assert.deepEqual([value?.type, value?.cause ?? null], [type, isRecorded && each === client ? cause : null]);
      }
    }
    assert.match(await runReleased('history', '--user', user, '--node', address), /deleted/);
  }
}

/** After the switch, the history names the token of a DEL through a proxy of either release. */
export async function namesTokenThrough(proxies: readonly string[], nodes: readonly string[]): Promise<void> {
  await using client = new Client({ nodes: [...nodes], timeoutMs: TIMEOUT_MS });
  for (const address of proxies) {
    using redis = connect(address);
    const [key, user] = [`shop:login:${randomUUID()}`, randomUUID()];
    await redis.call('SESSION.CREATE', key, user, '{}', 'PX', 600_000);
    assert.equal(await redis.del(key), 1);
    assert.equal((await client.endedSessions(user)).items[0]?.by, 'local');
  }
}
