/** Random sequences in which some requests get no reply, for a comparison of the bytes that two servers send. */
import { connect } from 'node:net';

const plain = [
  'SET text #',
  'GET text',
  'DEL text',
  'INCR count',
  'ECHO #',
  'PING',
  'RPUSH list #',
  'BLPOP list 0.001',
  'BLPOP missing 0.001',
  'EVAL "return #" 0',
  'PUBLISH elsewhere #',
  'DBSIZE',
  'WATCH missing',
  'UNWATCH',
  'LPUSH count x',
  'NOSUCH #',
  'GET',
  'EXEC',
  'CLIENT REPLY MAYBE',
  'CLIENT REPLY',
  '',
  '*0',
];
const modes = ['CLIENT REPLY OFF', 'client reply on', 'CLIENT REPLY ON', 'CLIENT REPLY SKIP', 'Client Reply Skip'];
const queued = ['SET text #', 'GET text', 'ECHO #', 'BLPOP missing 0', 'NOSUCH', 'CLIENT REPLY MAYBE', ''];

/** Inline requests. The last one makes the server close the connection. */
export function sequenceOf(seed: number, version: 2 | 3): string[] {
  let state = seed;
  const pick = <T>(items: readonly T[]): T => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return items[(state >>> 8) % items.length] as T;
  };
  // The reply to HELLO differs between servers.
  const hello = ['CLIENT REPLY SKIP', `HELLO ${version}`];
  const steps: (() => string[])[] = [
    () => [pick(modes)],
    () => [pick(modes), pick(plain)],
    () => [pick(plain), pick(plain)],
    () => [pick(plain), pick(plain), pick(plain)],
    () => ['MULTI', pick(queued), pick(queued), pick(['EXEC', 'EXEC', 'DISCARD'])],
    () => ['SUBSCRIBE a b', pick([...modes, 'PING', 'GET text']), 'PSUBSCRIBE p*', 'UNSUBSCRIBE a b', 'PUNSUBSCRIBE'],
    () => pick([['RESET', ...hello], ['MULTI', 'SSUBSCRIBE s', 'DISCARD'], ['UNSUBSCRIBE']]),
  ];
  const lines = ['FLUSHALL', ...hello, 'SET count 0', ...Array.from({ length: 30 }, () => pick(steps)()).flat()];
  // Redis closes a connection only after a reply.
  return [...lines, 'CLIENT REPLY ON', pick(['QUIT', '*1\r\n$x'])].map((line, at) => line.replace('#', String(at)));
}

/** Sends the lines as one pipeline, and returns all that the server sends until it closes the connection. */
export async function transcriptOf(port: number, lines: readonly string[], halfCloses = false): Promise<string> {
  const socket = connect({ port, host: '127.0.0.1' }).setEncoding('latin1');
  socket.write(lines.map((line) => `${line}\r\n`).join(''));
  if (halfCloses) socket.end();
  let text = '';
  for await (const chunk of socket) text += chunk;
  return text;
}
