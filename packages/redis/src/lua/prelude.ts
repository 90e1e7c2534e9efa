/** Lua code that runs once per process. It completes the scripting API of Redis 7, then locks the globals again. */
import { BUILTIN_ERRORS } from './builtin-errors.ts';
import { WIDE_INTEGERS } from './wide-integers.ts';

const UNLOCK = `
local helper, command, native_pcall, native_setresp, native_sha1hex, native_tonumber =
  redis.call, redis.pcall, pcall, redis.setresp, redis.sha1hex, tonumber
local type, select, unpack, rawget, error, format, floor = type, select, unpack, rawget, error, string.format, math.floor
local globals = getmetatable(_G)
local function set_readonly(flag)
  for _, t in ipairs({_G, globals, redis, string, math, struct, cmsgpack, cjson}) do helper('readonly', tostring(t):sub(8), flag) end
end
set_readonly(0)
`;

const REDIS_API = String.raw`
local resp = 2
local function raise(message) error({err = 'ERR ' .. message}) end

function globals.__index(_, name)
  error("Script attempted to access nonexistent global variable '" .. tostring(name) .. "'", 2)
end

local function number_text(n)
  if n % 1 == 0 and n > -2^31 and n < 2^31 then return format('%d', n) end
  -- Formatting a float is slow in WebAssembly, and times in milliseconds are common.
  if n % 1 == 0 and n > 0 and n < 1e15 then return format('%d%09d', (n - n % 1e9) / 1e9, n % 1e9) end
  if n % 1 == 0 and n >= -2^63 and n < 2^63 then return format('%.0f', n) end
  return helper('shortest', format('%.17g', n))
end

local function without_false(reply)
  if type(reply) ~= 'table' then return reply or nil end
  for key, value in pairs(reply) do reply[key] = without_false(value) end
  return reply
end

-- A call can have more arguments than unpack can return.
local function spread(args, first, last)
  if last - first < 7990 then return unpack(args, first, last) end
  return args[first], spread(args, first + 1, last)
end

local function convert_and_call(count, args)
  for i = 1, count do
    local kind = type(args[i])
    if kind == 'number' then args[i] = number_text(args[i])
    elseif kind ~= 'string' then return {err = 'ERR Lua redis lib command arguments must be strings or integers'} end
  end
  return (command((count < 7990 and unpack or spread)(args, 1, count)))
end

local function caller(raises)
  return function(...)
    local count, name, key, third = select('#', ...), ...
    local reply
    if (count == 2 or count == 3 and type(third) == 'string') and type(name) == 'string' and type(key) == 'string' then
      reply = command(...)
    else reply = convert_and_call(count, {...}) end
    if raises and type(reply) == 'table' and reply.err then error(reply) end
    if resp == 3 then return without_false(reply) end
    return reply
  end
end
redis.call, redis.pcall = caller(true), caller(false)

local function unwrap(ok, ...)
  if not ok and type((...)) == 'table' and type((...).err) == 'string' then return false, (...).err end
  return ok, ...
end
function pcall(...) return unwrap(native_pcall(...)) end

local wrong_arguments = 'ERR wrong number or type of arguments'
function redis.error_reply(text, extra)
  if type(text) ~= 'string' or extra ~= nil then return {err = wrong_arguments} end
  text = text:gsub('^%-', ''):gsub('[\r\n]+$', '')
  return {err = text:find(' ', 1, true) and text or 'ERR ' .. text}
end
function redis.status_reply(text, extra)
  if type(text) ~= 'string' or extra ~= nil then return {err = wrong_arguments} end
  return {ok = text}
end
function redis.sha1hex(...)
  if select('#', ...) ~= 1 then raise('wrong number of arguments') end
  local kind = type((...))
  return native_sha1hex((kind == 'string' or kind == 'number') and ... or '')
end
function redis.setresp(version)
  if version == nil then raise('redis.setresp() requires one argument.') end
  version = tonumber(version)
  if version ~= 2 and version ~= 3 then raise('RESP version must be 2 or 3.') end
  resp = version
  native_setresp(version)
end
function redis.log(level, ...)
  if select('#', ...) == 0 then raise('redis.log() requires two arguments or more.') end
  level = tonumber(level) or raise('First argument must be a number (log level).')
  if level < 0 or level > 3 then raise('Invalid debug level.') end
end
function redis.set_repl(flags)
  if flags == nil then raise('redis.set_repl() requires one argument.') end
  if bit.band(flags, -4) ~= 0 then raise('Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.') end
end
function redis.acl_check_cmd(...)
  local reply = helper('permits', ...)
  if type(reply) == 'string' then raise(reply) end
  return reply == 1
end
function redis.replicate_commands() return true end
function redis.breakpoint() return false end
function redis.debug() end
redis.REPL_NONE, redis.REPL_AOF, redis.REPL_SLAVE, redis.REPL_REPLICA, redis.REPL_ALL = 0, 1, 2, 2, 3
redis.REDIS_VERSION, redis.REDIS_VERSION_NUM = ARGV[1], 0
for part in ARGV[1]:gmatch('%d+') do redis.REDIS_VERSION_NUM = redis.REDIS_VERSION_NUM * 256 + part end
`;

/** POSIX `lrand48` in two halves of 24 bits, so that a seed gives the same numbers as in Redis. */
const RANDOM = `
local high, low
function math.randomseed(seed)
  seed = math.modf(seed) % 2^32
  high, low = floor(seed / 256), seed % 256 * 65536 + 0x330E
end
function math.random(from, to)
  if not high then math.randomseed(helper('seed')) end
  local product = low * 0xECE66D + 11
  high, low = (high * 0xECE66D + low * 0x5DE + floor(product / 2^24)) % 2^24, product % 2^24
  local fraction = (high * 128 + floor(low / 2^17)) % 0x7FFFFFFF / 0x7FFFFFFF
  if from == nil then return fraction end
  local first, last = to and math.modf(from) or 1, math.modf(to or from)
  if first > last then error('bad argument #' .. (to and 2 or 1) .. " to 'random' (interval is empty)") end
  return floor(fraction * (last - first + 1)) + first
end
`;

/** A result leaves the VM as a flat list: a RESP type character, then a value or a count. `results.ts` reads it. */
const RESULTS = `
local out, length = {}, 0
local function emit(kind, value)
  out[length + 1], out[length + 2], length = kind:byte(), value, length + 2
  if length > 500002 then helper('abort', 'returned more than 250000 elements') end
  return length
end
local function field(t, name, kind)
  local value = rawget(t, name)
  return type(value) == kind and value
end

local function flatten(value, depth)
  local kind = type(value)
  if kind == 'string' then return emit('$', value) end
  if kind == 'number' then return emit(':', value < 2^63 and value or -2^63) end
  if kind == 'boolean' and resp == 3 then return emit('#', value and 1 or 0) end
  if value == true then return emit(':', 1) end
  if kind ~= 'table' then return emit('_', 0) end
  if depth > 1000 then return emit('-', 'ERR reached lua stack limit') end
  if field(value, 'err', 'string') then return emit('-', value.err) end
  if field(value, 'ok', 'string') then return emit('+', value.ok) end
  if field(value, 'double', 'number') then return emit(',', number_text(value.double)) end
  if field(value, 'big_number', 'string') then return emit('(', value.big_number) end
  local verbatim = field(value, 'verbatim_string', 'table')
  if verbatim and field(verbatim, 'format', 'string') and field(verbatim, 'string', 'string') then
    return emit('=', format('%-3.3s:', verbatim.format) .. verbatim.string)
  end
  local map, set = field(value, 'map', 'table'), field(value, 'set', 'table')
  local count = emit(map and '%' or set and '~' or '*', 0)
  for key, item in ((map or set) and pairs or ipairs)(map or set or value) do
    if map or set then flatten(key, depth + 1) end
    if map or not set then flatten(item, depth + 1) end
    out[count] = out[count] + (map and 2 or 1)
  end
end

local line = ''
local function describe(problem)
  for level = 3, 20 do
    line = select(2, native_pcall(error, '', level)):match('^user_script:(%d+)') or ''
    if line ~= '' then break end
  end
  if type(problem) == 'table' then return field(problem, 'err', 'string') or 'ERR unknown error' end
  return 'ERR ' .. tostring(problem)
end
`;

/**
 * Makes the globals table `_G` callable, as the host's entry point. The first call compiles the script, and the second
 * runs it. Any further call, such as one by the script itself, fails.
 */
const ENTRY = `
local script, started
function globals.__call()
  if started then error('attempt to call a table value', 2) end
  if not script then
    local problem
    script, problem = loadstring(ARGV[1], '@user_script')
    collectgarbage()
    return {problem}
  end
  started = true
  local ok, result = xpcall(script, describe)
  if not ok then return {tostring(result), line} end
  flatten(result, 0)
  return out
end
set_readonly(1)
return {}
`;

const libraries = [WIDE_INTEGERS, RANDOM, BUILTIN_ERRORS].map((code) => `do ${code} end `);

export const PRELUDE = [UNLOCK, ...libraries, REDIS_API, RESULTS, ENTRY].join('');
