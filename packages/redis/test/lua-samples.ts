/** Scripts whose replies must equal those of redis-server, one per line. */
export const luaSamples = String.raw`
return {1, 2.9, -2.9, 'a', true, false, {}, {ok = 'fine'}, {err = 'MY problem'}, tostring, nil, 1}
return 1, 2
local t = {} for i, n in ipairs({2^31, 3e9 + 7, 1e12 + 1, 1e15 - 1, 1e15 + 1, -2^40}) do redis.call('set', 'wide', n) t[i] = redis.call('get', 'wide') end return t
return {redis.pcall('get', 7), redis.pcall('get', true), redis.pcall('set', 'k', nil), redis.pcall('set', 'k', {})}
return {2^53, 2^63, -2^63, 0/0, 1/0}
return {10 / 2 .. '', tostring(1e15), tostring(0.00002), 2^31 .. '', 1700000000123 % 1000}
return {{double = 2.5}, {big_number = '12345678901234567890'}, {map = {a = 1}}, {set = {b = true}}}
return {verbatim_string = {format = 'md', string = 'a\r\nb'}}
return setmetatable({1}, {__index = function() error('not raw') end})
redis.setresp(3) redis.call('hset', 'h', 'f', 'v') return {true, false, redis.call('hgetall', 'h'), type(redis.call('get', 'none'))}
local t = {} for k, v in ('a=1, b=2'):gmatch('(%w+)=(%w+)') do t[#t + 1] = v .. k end return t
return {('f(a(b))'):match('%b()'), ('-17'):match('^-?%d+'), ('x'):gsub('x', 5)}
local x = 1 local o = {} function o:f() return x end local x = 2 return o:f()
local next = coroutine.wrap(function() coroutine.yield(redis.call('incr', 'n')) return 7 end) return {next(), next()}
return string.format('%d|%i|%20d|%-20d|%020d|%+d|% d|%.15d|%%|%s|%5.1f', 2^40, -2^40, 2^41, 2^42, -2^43, 2^44, 5, 2^45, 2^46, 2.25)
return ('%x|%#X|%#o|%u|%x|%d|%.0d|%c|%q|%.f|%.17g'):format(2^40, 2^41 - 1, 2^42, 2^63, -1, '1700000000123', 0, 65, 'a\0', 2^50, 0.1)
return {tonumber('ffffffffff', 16), tonumber(' 0x1ffffffff ', 16), tonumber('zzzzzzzz', 36), tostring(tonumber('-1', 2)), tonumber('-5', 10), tonumber('0x1ffffffff')}
return {tostring(tonumber('9z', 16)), tostring(tonumber(nil)), tostring(tonumber(false))}
return {('abc'):sub(2, 2^40), ('abc'):sub(-2^40), ('abc'):byte(1, 2^33)}
return {bit.tohex(2^40 + 255), bit.bxor(5, 3), bit.lshift(1, 31), bit.tobit(2^32 + 1)}
return struct.pack('dLc0>i8I6hs x<!bl!2bfc2', 1.5, 3, 'abc', -2^40 - 1, 2^41 + 7, -2, 'z', 1, -1, 2, 0.5, 'abc')
local f = 'dLc0>i8I6hsx<!bl' return {struct.unpack(f, '12345678' .. struct.pack(f, 2, 3, 'abc', -2^40 - 1, 2^41 + 7, -2, 'z', -1, -1), 9)}
return {struct.size('!bLhT'), struct.unpack('Bc0i', struct.pack('Bc0i', 0, '', -5))}
return {(pcall(struct.unpack, 'l', 'abcd')), (pcall(struct.pack, 'y', 1)), (pcall(struct.pack, 'i', {}))}
return cmsgpack.pack({1700000000123, 2^31, 2^32, -2^31 - 1, 2^63, {k = -1e30}, 1/0, 0.5, 0.1, -1, 300, '\203', ('\202'):rep(300)}, {a = 2^40})
return cmsgpack.unpack(cmsgpack.pack({1700000000123, 2^31, 2^32 - 1, -2^40, -7}))
return {cjson.encode({1700000000123, 0.1 + 0.2, '\200/\0', cjson.null, {}}), cjson.decode('[1700000000123,null,"\\u00fc"]')}
cjson.encode = nil
return {pcall(string.format, '%d', 'x')}
return {pcall(function() return string.format('%d %d', 2^40) end)}
return {xpcall(function() local s = string.format('%y', 1) end, tostring)}
return {coroutine.resume(coroutine.create(function() local s = string.format() end))}
return string.format('%d', {})
return {select(2, pcall(function() math.random(5, 1) end)), select(2, pcall(function() tonumber('1', 99) end)), pcall(tonumber)}
return {select(2, pcall(function() struct.unpack('l', 'abcd') end)), pcall(function() math.randomseed('x') end)}
return #cjson.encode(cjson.decode(('['):rep(990) .. (']'):rep(990)))
local function f(n) return n == 0 and 'x' or (('a'):gsub('a', function() return f(n - 1) end)) end return f(150)
redis.call('set', '\255\0', '\0\254') return {redis.call('get', '\255\0'), redis.sha1hex('\255')}
redis.call('mset', 'a', 1700000000123456, 'b', -1.5) return redis.call('mget', 'a', 'b', 'none')
math.randomseed(1234567) return {math.random(1000), math.random(-50, 50), tostring(math.random())}
redis.call('set', 's', 'x') return {redis.pcall('incr', 's').err, pcall(redis.call, 'incr', 's')}
return {select(2, pcall(error, {code = 4})).code, pcall(function() error('plain') end)}
return {redis.error_reply('word'), redis.error_reply('-My words'), redis.status_reply('a\nb'), redis.REPL_ALL}
return redis.call('incr', 's')
redis.call('set', 'kept', 1) error({err = 'MY problem'})
return redis.call('get', 'kept')
redis.call('get', {})
error('text')
return 1 +
return missing
created = 1
redis.call = nil
rawset(_G, 'x', 1)
getmetatable('').__index.format = nil
getmetatable(_G).__index = nil
return loadstring(string.dump(function() return 1 end)) == nil
return io
return setfenv
`
  .trim()
  .split('\n');

/** Their result depends on how the processor converts a large double to an int. */
export const wideKeySamples = `
return cjson.encode({[1798243200123] = 'a'})
return cjson.encode({{[2^31] = 1, [1798243200123] = {[2^40] = {}}, [1798243200999] = {1, nil, 3}}, {k = {'x', [2^33] = true}}, 'z'})
return {pcall(function() return cjson.encode({{[2^40] = 1}, {[1000] = 1}}) end)}
local t = {} t[2^40] = t return {pcall(cjson.encode, t)}
return {select(2, pcall(cjson.encode, {[2^31 - 1] = 1})), select(2, pcall(cjson.encode, {[2^40] = type})), pcall(cjson.encode)}
`
  .trim()
  .split('\n');
