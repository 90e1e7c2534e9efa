/** The token and the reason of an ending, with the programs of both releases. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { Client } from '@holdfast/client';
import { TIMEOUT_MS } from './loaded-cluster.ts';
import { releasedClient, runReleased } from './release.ts';
import { connect } from './streams.ts';

/**
 * Ends a session with a reason through each node, whichever release it runs. The clients of both releases must then get
 * its events and its row in the history.
 */
export async function endsWithReason(nodes: readonly string[]): Promise<void> {
  for (const address of nodes) {
    await using client = new Client({ nodes: [address], leaderWrites: false, timeoutMs: TIMEOUT_MS });
    await using old = await releasedClient([address]);
    const [id, user] = [randomUUID(), randomUUID()];
    const { revision } = await client.store(`${id}:old`, 1, { user, tags: ['address:192.0.2.7'] });
    await client.regenerate(`${id}:old`, id);
    assert.equal(await client.delete(id, { reason: 'ticket 4711' }), 1);
    const [row] = (await client.endedSessions(user)).items;
    assert.deepEqual([row?.user, row?.by, row?.reason, row?.addresses], [user, 'local', 'ticket 4711', ['192.0.2.7']]);
    assert.equal((await old.endedSessions(user)).items[0]?.cause, 'deleted');
    for (const each of [client, old]) {
      await using watch = each.watch({ user, fromRevision: revision + 1 });
      for (const [type, cause] of [
        ['delete', 'renamed'],
        ['create', 'renamed'],
        ['delete', 'deleted'],
      ]) {
        const { value } = await watch.next();
        assert.deepEqual([value?.type, value?.cause], [type, cause]);
      }
    }
    assert.match(await runReleased('history', '--user', user, '--node', address), /deleted/);
  }
}

/** The history names the token of a DEL through a proxy of either release. */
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
