import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { RespClient } from '../../../test-kit/src/resp-client.ts';

/** The replies of Valkey 9.1.5. To record them again, set HOLDFAST_VALKEY_PORT to the port of a local, empty server. */
const recording = new URL('./valkey-lags.txt', import.meta.url);
const STREAMS = 100;
const STEPS = 24;

/** Adds, trims, deletes and reads at random. Returns a line for each stream, with `entries-read/lag` after each step. */
async function lagsAt(port: number): Promise<string[]> {
  using client = new RespClient(port);
  let state = 1;
  const below = (end: number): number => {
    state = (state * 48_271) % 2_147_483_647;
    return state % end;
  };
  const lines: string[] = [];
  while (lines.length < STREAMS) {
    let last = 0;
    const add = () => [`XADD s ${++last} f v`];
    const read = () => [`XREADGROUP GROUP g c COUNT ${below(3)} STREAMS s >`];
    const steps = [
      ...[add, add, read, read, read],
      () => Array.from({ length: 4 }, () => `XADD s MAXLEN 3 ${++last} f v`),
      () => [`XTRIM s MAXLEN ${below(4)}`],
      () => [`XDEL s ${Math.max(1, last - below(4))}`],
      () => [`XGROUP SETID s g ${below(last + 2)}${below(2) === 0 ? '' : ` ENTRIESREAD ${below(last + 1)}`}`],
    ];
    const drawn = Array.from({ length: STEPS }, () => [...(steps[below(steps.length)] ?? add)(), 'XINFO GROUPS s']);
    const commands = ['XGROUP CREATE s g 0 MKSTREAM', ...drawn.flat(), 'DEL s'];
    const replies = await client.send(commands.map((command) => command.split(' ')));
    const counters = replies.join().matchAll(/entries-read,(?::(-?\d+)|[^,]*),\$lag,(?::(-?\d+))?/g);
    lines.push(Array.from(counters, ([, read = '?', lag = '?']) => `${read}/${lag}`).join(' '));
  }
  return lines;
}

describe('the lag of a consumer group', () => {
  const server = useRedisNode({ tickMs: 500 });

  it('is that of Valkey after trims and deletions', async () => {
    const port = process.env.HOLDFAST_VALKEY_PORT;
    if (port !== undefined) await writeFile(recording, `${(await lagsAt(Number(port))).join('\n')}\n`);
    assert.deepEqual(await lagsAt(server.port), (await readFile(recording, 'utf8')).trimEnd().split('\n'));
  });
});
