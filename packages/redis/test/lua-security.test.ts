// Tier: short
import assert from 'node:assert/strict';
import { lua } from '../src/lua/engine.ts';
import { TimeLimit } from '../src/lua/time-limit.ts';
import { type Reply, ReplyError } from '../src/protocol/reply.ts';
import { ReplyWriter } from '../src/protocol/reply-writer.ts';

/** The reply in RESP2. */
function run(source: string): string {
  const limit = new TimeLimit({ monotonicMs: () => 0 });
  let reply: Reply;
  try {
    reply = lua.run(Buffer.from(source), [], 0, {
      call: (args) => args.length,
      limit,
      permits: () => true,
      random: () => 0,
    });
  } catch (error) {
    if (!(error instanceof ReplyError)) throw error;
    reply = error;
  }
  const writer = new ReplyWriter();
  writer.write(reply, 2);
  return Buffer.from(writer.take()).toString('latin1');
}

const many = 'local t = {} for i = 1, 7000 do t[i] = i end';
/** The first call of the reader ends the input, so the second comes right after the parser has created the chunk's name. */
const collectingReader = `local calls, kept = 0, {}
  return select(2, load(function()
    calls = calls + 1
    if calls ~= 2 then return nil end
    collectgarbage()
    for i = 1, 1000 do kept[i] = '=' .. 100000 + i end
    return '?'
  end))`;

describe("the Lua VM, with the inputs of Redis's security advisories", () => {
  afterEach('leaves other scripts alone', () => {
    assert.equal(run("return cjson.encode({('a'):upper(), redis.call('ping')})"), '$7\r\n["A",1]\r\n');
  });

  for (const [advisory, source, expected] of [
    [
      'CVE-2014-5461',
      `local function f(${Array.from({ length: 150 }, (_, i) => `p${i}`)}, ...) return p149 end return f()`,
      /^\$-1/,
    ],
    ['CVE-2015-4335', 'return select(2, loadstring(string.dump(function() end)))', /unexpected symbol/],
    ['CVE-2015-8080, CVE-2020-14147', "return struct.pack('>I2147483648', '10')", /integral size overflow/],
    ['CVE-2018-11218', `${many} return pcall(cmsgpack.pack, unpack(t)) or 0`, /^:[01]\r/],
    ['CVE-2018-11218', "return cmsgpack.unpack(('\\1'):rep(9000))", /stack overflow/],
    ['CVE-2018-11219', "return struct.unpack('i4', 'abcd', -2^31)", /offset must be 1 or greater/],
    ['CVE-2018-11219', "return struct.unpack('bc0', '\\255abc')", /data string too short/],
    ['CVE-2018-11219', "return struct.unpack('s', 'abc', 2^32)", /data string too short/],
    ['CVE-2021-32626', 'local t = {} t[1] = t return t', /reached lua stack limit\r\n$/],
    ['CVE-2021-32626', `${many} return redis.call('del', unpack(t))`, /^:7001/],
    ['CVE-2022-24735', 'redis.call = nil', /readonly table/],
    ['CVE-2022-24735', "rawset(_G, 'pcall', 1)", /readonly table/],
    ['CVE-2022-24736', 'setmetatable(_G, nil)', /readonly table/],
    ['CVE-2022-24834', "return cjson.encode(('\\0'):rep(2^10):rep(2^15))", /memory limit/],
    ['CVE-2022-24834', "return cmsgpack.unpack('\\219\\255\\255\\255\\255a')", /Missing bytes/],
    ['CVE-2024-31449', 'return bit.tohex(65535, -2147483648)', /^\$8\r\n0000FFFF/],
    ['CVE-2024-46981, CVE-2025-46818', 'return newproxy(true)', /nonexistent global/],
    ['CVE-2025-46817', 'return unpack({1, 2, 3}, -2147483648, 2147483647)', /too many results/],
    ['CVE-2025-46817', 'return unpack({1, 2, 3}, 0, 2147483647)', /too many results/],
    ['CVE-2025-46817', 'return ({1})[-2147483648]', /^\$-1/],
    ['CVE-2025-46818', "getmetatable('').__index = {}", /readonly table/],
    ['CVE-2025-46818', 'return getfenv(0)', /nonexistent global/],
    ['CVE-2025-46818', 'return setfenv(1, {})', /nonexistent global/],
    [
      'CVE-2025-46819',
      "local s = ('='):rep(2^16) return loadstring('return [' .. s .. '[a]' .. s .. ']')()",
      /^\$1\r\na/,
    ],
    ['CVE-2025-49844', collectingReader, /^\$\d+\r\n\(load\):1: unexpected symbol/],
    ['CVE-2025-67733', "return redis.error_reply('ERR a\\r\\n+OK')", /^-ERR a +\+OK\r\n$/],
    ['CVE-2025-67733', "error({err = 'ERR a\\r\\n+OK'})", /^-ERR a +\+OK[^\r\n]*\r\n$/],
    ['CVE-2025-67733', "return {ok = 'a\\r\\n+OK'}", /^\+a +\+OK\r\n$/],
  ] as const) {
    it(`${advisory}: ${source.slice(-50).replace(/\s+/g, ' ')}`, () => assert.match(run(source), expected));
  }

  it('has no writable table within reach of a script', () => {
    const source = `local seen, writable = {[KEYS] = true, [ARGV] = true}, {}
      local function visit(t, path)
        if type(t) ~= 'table' or seen[t] then return end
        seen[t] = true
        if pcall(rawset, t, 'probe', nil) then writable[#writable + 1] = path end
        for key, value in pairs(t) do visit(value, path .. '.' .. tostring(key)) end
        visit(getmetatable(t), path .. ' metatable')
      end
      visit(_G, '_G') visit(getmetatable(''), 'string')
      return writable`;
    assert.equal(run(source), '*0\r\n');
  });
});
