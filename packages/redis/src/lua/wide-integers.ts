/**
 * A C `long` has 32 bits in WebAssembly and 64 where Redis runs. These corrections make `string.format('%d')`,
 * `tonumber` with a base, `struct`, `cmsgpack.pack` and the keys in `cjson.encode` treat large integers, such as Unix
 * times in milliseconds, as Redis does.
 */

/** The Lua source of these corrections. `prelude.ts` includes it in the setup code that runs before any script. */
export const WIDE_INTEGERS = String.raw`
function string.format(...)
  local args, count, is_wide = {...}, select('#', ...), false
  for i = 2, count do
    local n = tonumber(args[i])
    is_wide = is_wide or n and not (n >= 0 and n < 2^31)
  end
  if is_wide then
    local i = 1
    args[1] = string.gsub(args[1], '%%([-+ #0]*)(%d?%d?)(%.?%d?%d?)(.)', function(flags, width, precision, conversion)
      if conversion == '%' then return end
      i = i + 1
      if not (conversion:find('[diouxX]') and tonumber(args[i])) then return end
      args[i] = helper('format', format('%.17g', args[i]), flags, width, precision, conversion)
      return '%s'
    end)
  end
  return (format(unpack(args, 1, count)))
end

local tonumber = tonumber
function _G.tonumber(...)
  local n, value, base = tonumber(...), ...
  if not base or not n or n < 2^31 and not string.find(value, '-', 1, true) or tonumber(base) == 10 then return n end
  return tonumber(helper('parse', value, floor(base)))
end

-- The VM clamps whole numbers beyond 64 bits, which Redis packs as floats.
do
  local pack = cmsgpack.pack
  local function repack(value, depth)
    if type(value) == 'number' and (value >= 2^63 or value < -2^63) then
      local single = struct.pack('>f', value)
      return struct.unpack('>f', single) == value and '\202' .. single or '\203' .. struct.pack('>d', value)
    end
    if type(value) ~= 'table' then return pack(value) end
    if depth == 16 then return pack(nil) end
    local packed = pack(value)
    local marker = packed:byte()
    local is_map, parts = marker < 0x90 or marker > 0xdd, {packed:sub(1, marker < 0xa0 and 1 or 3 + marker % 2 * 2)}
    for key, item in (is_map and pairs or ipairs)(value) do
      parts[#parts + 1] = (is_map and repack(key, depth + 1) or '') .. repack(item, depth + 1)
    end
    return table.concat(parts)
  end
  function cmsgpack.pack(...)
    local packed = pack(...)
    if not (packed:find('\207\127\255\255', 1, true) or packed:find('\211\128\0\0', 1, true)) then return packed end
    local parts = {...}
    for i = 1, select('#', ...) do parts[i] = repack(parts[i], 0) end
    return table.concat(parts)
  end
end

-- cjson keeps the highest index of a table in an int. On x86-64, an index from 2^31 on makes it negative, so that the
-- table becomes an object. The VM clamps the index instead, and finds an excessively sparse array.
do
  local encode, sparse_settings = cjson.encode, cjson.encode_sparse_array
  local too_sparse = 'Cannot serialise table: excessively sparse array'
  local function array_length(t)
    local length, count = 0, 0
    for key in next, t do
      if type(key) ~= 'number' or key < 1 or floor(key) ~= key then return 0 end
      if key > length then length = key < 2^31 and key or -2^31 end
      count = count + 1
    end
    local _, ratio, safe = sparse_settings()
    if length > count * ratio and length > safe then error(too_sparse) end
    return length
  end
  local function encode_wide(depth, ...)
    local ok, text = native_pcall(encode, ...)
    if ok then return text end
    if text ~= too_sparse then error(text) end
    if depth > 1000 then error('Cannot serialise, excessive nesting (1001)') end
    local t, parts = ..., {}
    local length = array_length(t)
    for i = 1, length do parts[i] = encode_wide(depth + 1, rawget(t, i)) end
    if length > 0 then return '[' .. table.concat(parts, ',') .. ']' end
    for key, item in next, t do
      local name = type(key) == 'number' and '"' .. encode(key) .. '":' or encode({[key] = 0}):sub(2, -3)
      parts[#parts + 1] = name .. encode_wide(depth + 1, item)
    end
    return '{' .. table.concat(parts, ',') .. '}'
  end
  function cjson.encode(...) return (encode_wide(1, ...)) end
end

local integer_sizes = {b = 1, B = 1, h = 2, H = 2, i = 4, I = 4, l = 8, L = 8, T = 8}
local other_sizes = {x = 1, c = 1, f = 4, d = 8, s = 0}
local pack, unpack_field = struct.pack, struct.unpack

-- Visits the fields of a struct format. The visitor returns the size that a field turned out to have.
local function each_field(layout, offset, visit)
  local order, alignment = '<', 1
  for option, digits in string.gmatch(layout, '([^ ])(%d*)') do
    local size = integer_sizes[option] or other_sizes[option]
    if digits ~= '' and not option:find('[iIc!]') then option, size = digits:sub(1, 1), nil end
    if (tonumber(digits) or 0) >= 2^31 then error('integral size overflow') end
    if option == '<' or option == '>' then order = option
    elseif option == '!' then
      alignment = tonumber(digits) or 8
      if math.frexp(alignment) ~= 0.5 then error('alignment ' .. alignment .. ' is not a power of 2') end
    elseif not size then error("bad argument #1 (invalid format option '" .. option .. "')")
    else
      size = tonumber(digits) or size
      if integer_sizes[option] and size > 32 then error('integral size ' .. size .. ' is larger than limit of 32') end
      local padding = (size == 0 or option == 'c') and 0 or -offset % math.min(size, alignment)
      offset = offset + padding + visit(option, size, order, offset + padding, padding)
    end
  end
  return offset
end

function struct.size(layout)
  return each_field(layout, 0, function(option, size)
    if size == 0 then error("bad argument #1 to 'size' (options 'c0' - 's' have undefined sizes)") end
    return size
  end)
end

function struct.pack(layout, ...)
  local values, used, parts = {...}, 0, {}
  each_field(layout, 0, function(option, size, order, _, padding)
    if option ~= 'x' then used = used + 1 end
    local bytes
    if integer_sizes[option] then
      local n = math.modf(tonumber(values[used]) or error('bad argument #' .. used + 1 .. " to 'pack' (number expected)"))
      bytes = (pack('<I4I4', n % 2^32, floor(n / 2^32) % 2^32) .. ('\0'):rep(size - 8)):sub(1, size)
      if order == '>' then bytes = bytes:reverse() end
    else
      bytes = pack(order .. option .. (option == 'c' and size or ''), values[used])
    end
    parts[#parts + 1] = ('\0'):rep(padding) .. bytes
    return #bytes
  end)
  return table.concat(parts)
end

function struct.unpack(layout, data, start)
  local values = {}
  start = floor(start or 1)
  if start < 1 then error("bad argument #3 to 'unpack' (offset must be 1 or greater)") end
  local finish = each_field(layout, start - 1, function(option, size, order, offset)
    if option == 'c' and size == 0 then
      size = tonumber(table.remove(values)) or error("format 'c0' needs a previous size")
    end
    if size < 0 or offset + size > string.len(data) then error("bad argument #2 to 'unpack' (data string too short)") end
    local value = string.sub(data, offset + 1, offset + size)
    if integer_sizes[option] then
      if order == '>' then value = value:reverse() end
      local is_negative = option:find('%l') and (value:byte(math.min(size, 8)) or 0) > 127
      local low, high = unpack_field(is_negative and '<I4i4' or '<I4I4', value .. (is_negative and '\255' or '\0'):rep(8))
      value = high * 2^32 + low
    elseif option ~= 'c' then
      value = unpack_field(order .. option, data, offset + 1)
    end
    if option ~= 'x' then values[#values + 1] = value end
    return option == 's' and #value + 1 or size
  end)
  values[#values + 1] = finish + 1
  return unpack(values)
end
`;

/** Formats a 64-bit integer as C's `printf` does. */
export function formatInteger([text, flags = '', width, precision = '', conversion = 'd']: readonly string[]): string {
  const isSigned = 'di'.includes(conversion);
  const number = Math.trunc(Number(text));
  const whole = number >= -(2 ** 63) && number < 2 ** (isSigned ? 63 : 64) ? BigInt(number) : -(2n ** 63n);
  const value = isSigned ? whole : BigInt.asUintN(64, whole);
  const radix = { o: 8, x: 16, X: 16 }[conversion] ?? 10;
  const magnitude = value === 0n && precision !== '' ? '' : (value < 0n ? -value : value).toString(radix);
  let digits = magnitude.padStart(Number(precision.slice(1)), '0');
  let prefix = '';
  if (isSigned) prefix = value < 0n ? '-' : (['+', ' '].find((flag) => flags.includes(flag)) ?? '');
  else if (flags.includes('#') && radix === 16 && value !== 0n) prefix = '0x';
  else if (flags.includes('#') && radix === 8 && !digits.startsWith('0')) prefix = '0';
  if (flags.includes('-')) digits = digits.padEnd(Number(width) - prefix.length);
  else if (flags.includes('0') && precision === '') digits = digits.padStart(Number(width) - prefix.length, '0');
  const result = (prefix + digits).padStart(Number(width));
  return conversion === 'X' ? result.toUpperCase() : result;
}

/** `strtoul`, for text that is known to be valid. */
export function parseUnsigned(text: string, radix: number): bigint {
  const [, sign, digits = ''] = (radix === 16 ? /(-?)(?:0x)?0*(\w{1,65})/i : /(-?)0*(\w{1,65})/).exec(text) ?? [];
  const value = [...digits].reduce((sum, digit) => sum * BigInt(radix) + BigInt(Number.parseInt(digit, radix)), 0n);
  return value >= 2n ** 64n ? 2n ** 64n - 1n : BigInt.asUintN(64, sign === '-' ? -value : value);
}
