import assert from 'node:assert/strict';
import { Interpreter } from '../src/lua/interpreter.ts';
import { cjson } from '../src/lua/json.ts';
import { library } from '../src/lua/library.ts';
import { parse } from '../src/lua/parser.ts';
import { LuaError, type LuaValue, Table } from '../src/lua/values.ts';

function run(source: string, names: Readonly<Record<string, LuaValue>> = {}): unknown[] {
  const plain = (value: LuaValue): unknown => (value instanceof Table ? value.list.map(plain) : value);
  return new Interpreter()
    .run(parse(Buffer.from(source).toString('latin1')), { ...library, cjson, ...names })
    .map(plain);
}

describe('scripts in Lua', () => {
  for (const [source, expected] of [
    ['return 1 + 2 * 3 ^ 2 - 10 % 3', [18]],
    ['return 2 ^ 3 ^ 2, -2 ^ 2, not 1 == 2', [512, -4, false]],
    ['return "a" .. 1 .. 2, "10" + 5, #"abc", 7 / 2', ['a12', 15, 3, 3.5]],
    ['return 1 < 2 and "yes" or "no", nil or false', ['yes', false]],
    ['local t = {1, 2, x = 3, [4] = 5} t[3] = 3 return #t, t.x, t[4]', [4, 3, 5]],
    ['local s = 0 for i = 10, 1, -3 do s = s + i end return s', [22]],
    ['local s = "" for i, v in ipairs({"a", "b", nil, "d"}) do s = s .. i .. v end return s', ['1a2b']],
    ['local n = 0 while true do n = n + 1 if n > 4 then break end end return n', [5]],
    ['local n = 0 repeat local m = n n = n + 1 until m == 3 return n', [4]],
    ['local function f(n) if n < 2 then return 1 end return n * f(n - 1) end return f(10)', [3_628_800]],
    ['local function f(...) return select("#", ...), ... end return f(1, nil, 3)', [3, 1, undefined, 3]],
    ['local a, b = (function() return 1, 2 end)() return b, a', [2, 1]],
    [
      'return tonumber("0x10"), tonumber("x"), tostring(nil), type({}), math.max(1, 5, 3)',
      [16, undefined, 'nil', 'table', 5],
    ],
    [
      'return string.gsub("a.b.c", "%.", "-"), ("x"):rep(3), string.format("%05.1f|%s", 2.25, true)',
      ['a-b-c', 'xxx', '002.3|true'],
    ],
    ['return string.match("key:42:x", "key:(%d+)"), string.find("abc", "b", 1, true)', ['42', 2, 2]],
    ['return table.concat({1, 2, 3}, ","), unpack({4, 5})', ['1,2,3', 4, 5]],
    ['--[[ long\ncomment ]] return [[long "text"]], \'a\\65\\n\' -- end', ['long "text"', 'aA\n']],
    [
      'local t = cjson.decode(\'{"a":[1,null,"ü"]}\') return #t.a, t.a[3], cjson.encode({x = {1, 2}})',
      [3, 'Ã¼', '{"x":[1,2]}'],
    ],
    ['return string.byte(string.char(0))', [0]],
    ['return pcall ~= nil, 1e15, 0.1', [true, 1e15, 0.1]],
  ] as const) {
    it(source.replaceAll('\n', ' '), () => assert.deepEqual(run(source, { pcall: () => [] }), expected));
  }

  for (const [source, problem] of [
    ['return 1 +', /user_script:1: .*near '<eof>'/],
    ['local x = nil\nreturn x.y', /user_script:2: attempt to index a nil value/],
    ['return unknown', /nonexistent global variable 'unknown'/],
    ['made = 1', /attempted to create global variable 'made'/],
    ['return {} < 1', /attempt to compare table with number/],
    ['math.exp = nil', /readonly table/],
    ['table.insert(cjson.null, 1)', /readonly table/],
    ['local s = ("x"):rep(1e6) for i = 1, 200 do s:upper() end', /too many steps/],
    ['while true do end', /too many steps/],
    ['local function f() return f() + 1 end return f()', /stack overflow/],
    [`return ${'('.repeat(500)}1${')'.repeat(500)}`, /too many syntax levels/],
    ['local s = "x" while true do s = s .. s end', /not enough memory/],
  ] as const) {
    it(`refuses ${source.slice(0, 60).replaceAll('\n', ' ')}`, () => {
      assert.throws(
        () => run(source),
        (error) => error instanceof LuaError && problem.test(error.message),
      );
    });
  }
});
