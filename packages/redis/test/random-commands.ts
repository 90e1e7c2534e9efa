/** Random commands whose replies do not depend on the time, but for TTL, nor on an order that Redis does not promise. */

type Random = (below: number) => number;

/** The same numbers for the same seed. */
function randomBy(seed: number): Random {
  let state = seed * 0x9e3779b1;
  return (below) => {
    state = (Math.imul(state ^ (state >>> 15), 0x2c1b3c6d) + 0x6d2b79f5) | 0;
    return ((state ^ (state >>> 13)) >>> 0) % below;
  };
}

/** `k` a key, `v` a value, `i` a whole number, `f` a field, `t` seconds that do not end here. */
const forms = `
  GET k|SET k v|SET k v|SET k i|SET k v NX|SET k v XX|SET k v GET|SET k v NX GET|SET k v EX t|SET k v KEEPTTL|SET k v PX 0
  SET k v EX x|SET k v NX XX|SETEX k t v|SETEX k 0 v|PSETEX k 900000 v|SETNX k v|GETSET k v|GETDEL k|GETEX k
  GETEX k EX t|GETEX k PERSIST|MGET k k k|MSET k v k v|MSET k v k|MSETNX k v k v|APPEND k v|STRLEN k|GETRANGE k i i
  SETRANGE k 3 v|SETRANGE k -1 v|INCR k|DECR k|INCRBY k i|DECRBY k i|INCRBY k 9223372036854775807|INCRBYFLOAT number 0.5
  DEL k|DEL k k|UNLINK k|EXISTS k k|TYPE k|TOUCH k k|RENAME k k|RENAMENX k k|COPY k k|COPY k k REPLACE
  EXPIRE k t|EXPIRE k -1|EXPIRE k t NX|EXPIRE k t XX|EXPIRE k 500 GT|EXPIRE k 9000 LT|EXPIRE k t NX XX|EXPIRE k t WHAT
  PEXPIREAT k 1|PERSIST k|TTL k|HSET k f v|HSET k f v f i|HSET k f|HSETNX k f v|HMSET k f v|HGET k f|HMGET k f f|HDEL k f f
  HEXISTS k f|HLEN k|HINCRBY k f i|HINCRBYFLOAT k f 1.5|HSTRLEN k f|SADD k v v|SREM k v|SISMEMBER k v|SMISMEMBER k v v
  SCARD k|SMOVE k k v|SINTERSTORE k k k|SUNIONSTORE k k k|SDIFFSTORE k k k|DBSIZE|KEYS k|PUBLISH k v|ECHO v
`
  .trim()
  .split(/[|\n]/)
  .map((form) => form.trim().split(' '));

const values = ['', 'a', 'text', '10', '-7', '007', '3.5', ' 1', 'ü€🎉', '9223372036854775807', '{"cookie":{}}'];

/** Its arguments are commands, each behind its length. Errors are cut to their codes, which Redis keeps stable. */
const script = `local out, at = {}, 1
while at <= #ARGV do
  local last = at + tonumber(ARGV[at])
  local reply = redis.pcall(unpack(ARGV, at + 1, last))
  if type(reply) == 'table' and reply.err then reply = string.sub(reply.err, 1, 3) end
  out[#out + 1] = reply
  at = last + 1
end
return out`;

/** Single commands, scripts, and transactions of both, some behind a WATCH. */
export function commandsBy(seed: number, count: number): readonly (readonly string[])[] {
  const random = randomBy(seed);
  const fillers: Readonly<Record<string, () => string>> = {
    k: () => `key:${random(6)}`,
    v: () => values[random(values.length)] ?? '',
    i: () => String(random(21) - 10),
    f: () => `field${random(4)}`,
    t: () => String(1_000 * (1 + random(5))),
  };
  const plain = () => (forms[random(forms.length)] ?? []).map((word) => fillers[word]?.() ?? word);
  const scripted = () => {
    const calls = Array.from({ length: 1 + random(5) }, () =>
      random(10) === 0 ? ['SELECT', String(random(2))] : plain(),
    );
    return ['EVAL', script, '0', ...calls.flatMap((call) => (call[0] === 'TTL' ? [] : [String(call.length), ...call]))];
  };
  const one = () => (random(10) === 0 ? scripted() : plain());
  const commands: string[][] = [];
  while (commands.length < count) {
    if (random(20) === 0) commands.push(['WATCH', `key:${random(6)}`]);
    else if (random(8) > 0) commands.push(one());
    else commands.push(['MULTI'], ...Array.from({ length: random(6) }, one), [random(8) === 0 ? 'DISCARD' : 'EXEC']);
  }
  return commands;
}
