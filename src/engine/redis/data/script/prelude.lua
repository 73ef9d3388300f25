-- Functions that catch errors or compile source code.
--
-- `caught` converts an error to the value that a script sees. It raises the error again if the script has exceeded its
-- time limit. If its first argument is true, it reduces an error table to its message.
local caught = ...
local pcall, xpcall, resume, loadstring = pcall, xpcall, coroutine.resume, loadstring
local byte, concat, type = string.byte, table.concat, type

local function results(message_only, ok, ...)
  if ok then return ok, ... end
  return ok, caught(message_only, (...))
end

local functions = {}

function functions.pcall(...)
  return results(true, pcall(...))
end

function functions.xpcall(f, handler)
  return results(false, xpcall(f, function(e) return handler(caught(false, e)) end))
end

function functions.resume(...)
  return results(false, resume(...))
end

-- Bytecode is rejected, because it can do anything to the interpreter.
function functions.loadstring(text, name)
  if type(text) == 'string' and byte(text) == 27 then
    return nil, '[string "?"]:1: unexpected symbol near \'char(27)\''
  end
  return loadstring(text, name)
end

function functions.load(reader, name)
  local parts = {}
  while true do
    local part = reader()
    if part == nil or part == '' then break end
    if type(part) ~= 'string' then return nil, 'reader function must return a string' end
    parts[#parts + 1] = part
  end
  return functions.loadstring(concat(parts), name or '=(load)')
end

return functions
