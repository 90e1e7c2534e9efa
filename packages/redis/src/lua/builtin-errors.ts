/**
 * Part of the prelude, the Lua setup code that runs before any script. Some library functions that are C in Redis are
 * Lua here. Their errors must still name the function and the script's line, and not a line of the prelude.
 */
export const BUILTIN_ERRORS = `
local function where(level) return (select(2, native_pcall(error, '', level + 2))) end

-- Its callers are the wrapper below, as a tail call, and then the script.
local function finish(name, ok, ...)
  if ok then return ... end
  local problem, position = ..., where(3)
  if type(problem) ~= 'string' then error(problem) end
  if position == '' then
    -- A frame without a position is either pcall itself, or a function of the script that made a tail call.
    if where(4):find('^prelude:') then name = '?' else position = helper('tail-call', name) end
  end
  problem = problem:gsub('^prelude:%d+: ', ''):gsub("^(bad argument #%d+) to '[^']*'", "%1 to '" .. name .. "'")
  error(position .. problem, 0)
end

local function builtin(name, implementation)
  return function(...) return finish(name, native_pcall(implementation, ...)) end
end
for library, names in pairs({
  [string] = 'format', [math] = 'random randomseed', [struct] = 'pack unpack size', [cmsgpack] = 'pack',
  [cjson] = 'encode',
}) do
  for name in names:gmatch('%w+') do library[name] = builtin(name, library[name]) end
end

-- Scripts call it in their inner loops, and without a base it cannot fail.
local wide_tonumber = _G.tonumber
function _G.tonumber(...)
  if select('#', ...) == 1 then return native_tonumber((...)) end
  return finish('tonumber', native_pcall(wide_tonumber, ...))
end
`;
