/** An HTTP event stream from each node, which must stay open and report every logout, whichever node leads. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { createInterface } from 'node:readline';
import type { NodeProcess } from '../cluster-process.ts';
import { LOGIN_PREFIX, type Traffic } from './traffic.ts';

/** The streams end with their nodes. @returns for each node, a count of its stream's `delete` events that stays current */
export async function streamLogouts(nodes: readonly NodeProcess[], token: string, traffic: Traffic): Promise<number[]> {
  const logouts = nodes.map(() => 0);
  const headers = { accept: 'application/x-ndjson', authorization: `Bearer ${token}` };
  for (const [index, node] of nodes.entries()) {
    const request = get(new URL(`/v1/events?prefix=${LOGIN_PREFIX}`, await node.httpOrigin()), { headers });
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    assert.equal(response.statusCode, 200, `the event stream of ${node.name}`);
    const fail = (cause: unknown): void => traffic.fail(`the event stream of ${node.name} ended: ${cause}`);
    request.on('error', fail);
    let last = '';
    createInterface(response)
      .on('line', (line) => {
        last = line;
        if (JSON.parse(line).type === 'delete') logouts[index] = (logouts[index] ?? 0) + 1;
      })
      .on('error', fail)
      .on('close', () => fail(last));
  }
  return logouts;
}
