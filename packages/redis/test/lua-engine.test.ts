// Tier: short
import assert from 'node:assert/strict';
import { WorkTimeExceeded } from '../src/execution/interruptions.ts';
import { lua, type ScriptEnvironment } from '../src/lua/engine.ts';
import { TimeLimit } from '../src/lua/time-limit.ts';
import type { Reply } from '../src/protocol/reply.ts';

describe('the Lua sandbox', () => {
  let nowMs = 0;
  let stepMs = 0;
  let mayStall = false;
  let cpuShare = 1;
  const monotonicMs = (): number => {
    nowMs += stepMs;
    return nowMs;
  };
  const run = (source: string, call: ScriptEnvironment['call'] = () => null, args: Buffer[] = []): Reply =>
    lua.run(Buffer.from(source), args, 0, {
      call,
      limit: new TimeLimit({ monotonicMs, cpuMs: () => nowMs * cpuShare }, 50, () => mayStall),
      permits: () => true,
      random: () => 0.5,
    });

  afterEach('runs the next script', () => {
    stepMs = 0;
    mayStall = false;
    cpuShare = 1;
    assert.equal(run('return cjson.decode("[7]")[1]'), 7n);
  });

  const spin = 'function() while true do end end';
  for (const source of [
    'while true do end',
    `while true do pcall(${spin}) end`,
    `xpcall(error, ${spin})`,
    `while true do coroutine.resume(coroutine.create(${spin})) end`,
    `table.sort({1, 2}, ${spin})`,
    'while true do pcall(error) end',
    'while true do redis.pcall("ping") end',
    'pcall(string.find, ("a"):rep(60), ("a*"):rep(30) .. "b")',
    'pcall(string.find, ("a"):rep(60), ("a?"):rep(60) .. "b")',
    'string.rep("", 2^31 - 1)',
    'load(function() return " " end)',
    'local t = {} t[1], t[2] = t, t return t',
  ]) {
    it(`interrupts ${source}`, () => {
      stepMs = 5;
      assert.throws(() => run(source), /exceeded the time limit/);
    });
  }

  it('allows more time for many commands, up to a cap', () => {
    stepMs = 0.1;
    assert.throws(() => run('while true do pcall(error) end'), /time limit of 250 ms/);
    assert.throws(() => run('while true do redis.call("ping") end'), /time limit of 350 ms/);
  });

  it('finishes 10,000 commands on a slow leader, and still ends endless loops', () => {
    [stepMs, mayStall] = [0.1, true];
    assert.equal(run('for i = 1, 10000 do redis.call("ping") end return 1'), 1n);
    assert.throws(() => run('while true do redis.call("ping") end'), /time limit of 1500 ms/);
    assert.throws(() => run('while true do pcall(error) end'), /time limit of 250 ms/);
    stepMs = 0.01;
    assert.throws(() => run('while true do redis.call("ping") end'), /time limit of 350 ms/);
  });

  it('counts CPU time on a busy host, up to the time for which followers wait', () => {
    [stepMs, cpuShare, mayStall] = [5, 0.1, true];
    assert.equal(run('for i = 1, 200 do pcall(error) end return 1'), 1n);
    assert.throws(() => run('while true do end'), /time limit of 1500 ms/);
    cpuShare = 0.5;
    assert.throws(() => run('while true do end'), /time limit of 250 ms/);
  });

  it('leaves a script to the leader if a busy host holds it up and followers cannot be warned', () => {
    [stepMs, cpuShare] = [5, 0.1];
    const startMs = nowMs;
    assert.throws(() => run('while true do end'), WorkTimeExceeded);
    assert.ok(nowMs - startMs < 400);
  });

  it('does not fail a script for one pause of the process', () => {
    const pause = (): Reply => {
      nowMs += 5_000;
      return 1;
    };
    assert.equal(run('return redis.call("ping")', pause), 1n);
    assert.throws(() => run('redis.call("ping") redis.call("ping")', pause), /exceeded the time limit/);
  });

  it('bounds memory, also inside pcall and in replies of commands', () => {
    assert.throws(() => run('pcall(function() local s = "x" while true do s = s .. s end end)'), /memory limit/);
    assert.throws(() => run('redis.pcall("mget")', () => Array(5_000).fill(Buffer.alloc(1e6))), /memory limit/);
  });

  it('bounds recursion in Lua and in C', () => {
    assert.throws(() => run('local function f() return 1 + f() end return f()'), /stack overflow/);
    assert.throws(() => run('local function f() ("a"):gsub("a", f) end f()'), /stack overflow/);
    assert.throws(() => run('return ("a"):rep(3e5):find(("a?"):rep(3e5))'), /stack limit|too complex/);
    assert.throws(() => run('cmsgpack.unpack(("\\145"):rep(1e5))'), /stack/);
  });

  it('passes 16 MiB of arguments through commands and back', () => {
    const args = [Buffer.alloc(8 * 1_048_576, 0xff), Buffer.alloc(8 * 1_048_576)];
    assert.deepEqual(
      run('return redis.call(unpack(ARGV))', (sent) => sent, args),
      args,
    );
  });

  it('passes as many arguments as unpack returns', () => {
    const args = Array(7_999).fill(Buffer.from('k'));
    assert.equal(
      run('return redis.call("sadd", "key", unpack(ARGV))', (sent) => sent.length, args),
      8_001n,
    );
  });

  it('keeps no state between runs', () => {
    const probe = 'return {cjson.encode(1 / 3), math.random(1e6), collectgarbage("setpause", 900), gcinfo(), true}';
    const before = run(probe);
    run('cjson.encode_number_precision(2) math.randomseed(1) redis.setresp(3) collectgarbage("stop")');
    assert.deepEqual(run(probe), before);
    assert.throws(() => run('_G()'), /attempt to call/);
  });

  it('does not let a script catch an exception of the host', () => {
    const problem = new Error('disk');
    assert.throws(() => run('pcall(redis.pcall, "get")', () => assert.fail(problem)), problem);
  });
});
