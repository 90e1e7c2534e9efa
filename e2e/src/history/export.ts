/** Shows that the whole history can be exported in bounded memory, and read by another program whatever its texts contain. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { Client } from '@holdfast/client';
import { Redis } from 'ioredis';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { inParallel } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess, command } from '../cluster-process.ts';
import { runProgram } from '../program.ts';
import { requires } from '../stress-tests/criteria.ts';
import { print, seconds } from '../stress-tests/output.ts';

const HEAP_MIB = 128;
const BATCH_ENDINGS = 125;
/** Each is a user's name, an agent and a reason. The server turns the control characters of the last two into spaces. */
const texts = [
  ...['"open', 'a"b', '""', "'", '=1+1', '+SUM(A1)', '-2+3', '@A1', '＝1', 'a,=1;@A1'],
  ...['\\', 'a\\"', '\\u0022', 'a\tb', 'a\r\nb', 'a\0b', 'a\u0085b', 'a\u202eb', '😀é'],
];

/** Prints the number of different endings, and fails at the first one that is not what `endSessions` wrote. */
const READER = String.raw`
import csv, json, re, sys
form, batch, texts = sys.argv[1], int(sys.argv[2]), json.loads(sys.argv[3])
cleaned = [re.sub('[\0-\x1f\x85\u202e]', ' ', text) for text in texts]
seen = set()

def check(user, device, reason, application):
    text, _, number = user.rpartition('#')
    at = int(number) // batch % len(texts)
    assert (text, device, reason, application) == (texts[at], cleaned[at], cleaned[at], 'shop:'), (user, device, reason)
    assert int(number) not in seen, user
    seen.add(int(number))

escape, formula = re.compile(r'\\(?:u(....)|([tnr]))'), re.compile(r'(^|[\t,;])\s*[=+\-@\uff1d]')
def character(found):
    return chr(int(found[1], 16)) if found[1] else {'t': '\t', 'n': '\n', 'r': '\r'}[found[2]]

def read_object(one):
    return check(one['user'], one['device'], one['reason'], one['application']) if 'cause' in one else one

with open(0, encoding='utf-8', newline='') as file:
    if form == 'json':
        assert json.load(file, object_hook=read_object)['complete']
    else:
        for row in csv.reader(file, 'excel-tab', strict=True):
            assert len(row) == 9 and not formula.search('\t'.join(row)), row
            check(*(escape.sub(character, row[at]) for at in (1, 5, 4, 8)))
print(len(seen))`;

/** The first ending of each text is that of a package's login. The others repeat its device and reason in bulk. */
async function endSessions(client: Client, redis: Redis, size: number): Promise<void> {
  const keyOf = (number: number): string => `shop:login:d${`${number}`.padStart(31, '0')}`;
  const samples: { readonly tags: readonly string[]; readonly reason: string }[] = [];
  for (const [at, text] of texts.entries()) {
    const [key, user] = [keyOf(at * BATCH_ENDINGS), `${text}#${at * BATCH_ENDINGS}`];
    await redis.call('SESSION.CREATE', key, user, '{}', 'PX', 600_000, 'AGENT', text);
    const { tags = [] } = (await client.meta(key)) ?? {};
    await redis.call('SESSION.END', key, 'REASON', text);
    samples.push({ tags, reason: (await client.endedSessions(user)).items[0]?.reason ?? assert.fail(text) });
  }
  await inParallel(size / BATCH_ENDINGS, 16, async (batch) => {
    const [text, { tags, reason } = assert.fail()] = [texts[batch % texts.length], samples[batch % texts.length]];
    const numbers = Array.from({ length: BATCH_ENDINGS }, (_, at) => batch * BATCH_ENDINGS + at);
    const stores = numbers
      .slice(batch < texts.length ? 1 : 0)
      .map((number) => ({ type: 'store', id: keyOf(number), data: 1, user: `${text}#${number}`, tags }) as const);
    await client.txn({ thenDo: stores });
    await client.delete(numbers.map(keyOf), { reason });
  });
}

export async function proveExport(size: number): Promise<void> {
  requires(spawnSync('python3', ['--version']).status === 0, 'python3');
  assert.ok(size % 1_000 === 0 && size >= texts.length * BATCH_ENDINGS, 'SIZE must be 3000, 4000 and so on');
  const port = await freePort();
  await using cluster = await ClusterProcess.start(1, ['--history-size', '256M', '--redis', `127.0.0.1:${port}`]);
  await using client = new Client({ nodes: cluster.addresses, timeoutMs: 120_000 });
  const since = new Date((await client.store('start', 1)).createdAt + 1).toISOString();
  const redis = new Redis({ host: '127.0.0.1', port });
  let startMs = performance.now();
  await endSessions(client, redis, size).finally(() => redis.disconnect());
  print(`${size} sessions were created and ended in ${seconds(performance.now() - startMs)}`);

  for (const form of ['table', 'json']) {
    startMs = performance.now();
    const holdfast = [process.execPath, `--max-old-space-size=${HEAP_MIB}`, command, 'history', '--since', since];
    const flags = ['--node', cluster.addresses.join(), '--timeout', '2m', ...(form === 'json' ? ['--json'] : [])];
    const pipeline = `"$@" | python3 -c "$READER" ${form} ${BATCH_ENDINGS} "$TEXTS"`;
    const { code, stdout, stderr } = await runProgram(
      ['bash', '-o', 'pipefail', '-c', pipeline, 'bash', ...holdfast, ...flags],
      { env: { ...process.env, READER, TEXTS: JSON.stringify(texts) } },
    );
    assert.deepEqual([code, stdout, stderr], [0, `${size}\n`, '']);
    print(`${form}: ${size} endings read with a heap of ${HEAP_MIB} MiB in ${seconds(performance.now() - startMs)}`);
  }
}
