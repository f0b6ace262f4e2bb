-- Runs the code in ARGV[1] and describes its results or its error in one line. In the code, @@ is a line break.
-- The expected results in cases.txt are those of Redis 7.0.15: redis-cli --raw --eval describe.lua , "CODE"
local function show(value)
  if type(value) == 'string' then
    return '"' .. value:gsub('[^ -~]', function(letter) return '\\' .. letter:byte() end) .. '"'
  elseif type(value) == 'function' then
    return 'function'
  elseif type(value) ~= 'table' then
    return tostring(value)
  end
  local fields = {}
  for key, element in pairs(value) do
    fields[#fields + 1] = show(key) .. '=' .. show(element)
  end
  table.sort(fields)
  return '{' .. table.concat(fields, ' ') .. '}'
end

local function describe(succeeded, ...)
  local parts = { succeeded and 'returns' or 'fails' }
  for i = 1, select('#', ...) do
    parts[i + 1] = show((select(i, ...)))
  end
  return table.concat(parts, ' ')
end

local chunk, problem = loadstring(ARGV[1]:gsub('@@', '\n'), '=case')
return chunk and describe(pcall(chunk)) or describe(false, problem)
