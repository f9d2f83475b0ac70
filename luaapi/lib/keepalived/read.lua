-- keepalived.read: reads blocks. A block is a table with words, written lb_algo = "wrr" or
-- lb_algo "wrr". A word without a value is a flag. Blocks can contain blocks.
-- A field that is no word is one of LuaVS, which the declaration behind the block reads and judges.
local _, loader = ...
local read = {}

local word_of = {} -- names of words by their functions

-- Marks an entry in a block's list of words as an inner block.
read.inner = {}

-- Returns the function of a word, which records its value and its position.
function read.word(name)
  local f = loader.guard(name, function(value)
    local at = loader.caller()
    return { word = name, value = value, at = at, used = loader.expect(at, name .. ": must be in a block, such as virtual_server") }
  end)
  word_of[f] = name
  return f
end

-- Marks everything in the table of a block as used.
function read.place(fields)
  for _, it in pairs(fields) do
    if type(it) == "table" and it.used then it.used() end
  end
  return fields
end

-- Creates a block. path leads from the call at a position to the block.
function read.block(kind, at, fields, path)
  return { block = kind, at = at, fields = read.place(fields), path = path or {} }
end

-- Creates a block that is a mistake unless another block contains it.
function read.part(kind, at, fields)
  local block = read.block(kind, at, fields)
  block.used = loader.expect(at, kind .. ": must be in a block, such as " .. (({ url = "HTTP_GET", host = "SMTP_CHECK" })[kind] or "real_server"))
  return block
end

local function mistake(block, field, text)
  local path = { unpack(block.path) }
  if field then path[#path + 1] = field end
  loader.mistake(block.at, text, unpack(path))
end
read.mistake = mistake

function read.show(value)
  return type(value) == "string" and ("%q"):format(value) or type(value) == "table" and "a table" or tostring(value)
end

local function sorted_names(t)
  local names = {}
  for name in pairs(t) do
    if type(name) == "string" then names[#names + 1] = name end
  end
  table.sort(names)
  return names
end

-- Records the value of a word. tell reports a mistake in it.
local function set(into, words, word, value, tell)
  word = words[1][word] or word -- an old name
  local convert = words[word]
  if type(convert) == "string" then return tell(word .. ": " .. convert) end
  if type(convert) ~= "function" then
    return tell(("unknown word %q%s"):format(word, loader.hint(word, sorted_names(words))))
  end
  if into[word] ~= nil then return tell(word .. ": is already set in this block") end
  local v, wanted, forbidden = convert(value)
  if forbidden then return tell(word .. ": " .. forbidden) end
  if v == nil then return tell(("%s: want %s, got %s"):format(word, wanted, read.show(value))) end
  into[word] = v
end

-- Reads an entry without a name: a word with its value, a flag, or a block.
local function item(block, words, n, it, values, blocks)
  local here = function(text) mistake(block, tostring(n), text) end
  if type(it) == "table" and it.word then
    set(values, words, it.word, it.value, function(text) loader.mistake(it.at, text) end)
  elseif type(it) == "table" and it.block and words[it.block] == read.inner then
    blocks[#blocks + 1] = it
  elseif type(it) == "table" and it.block then
    local why = words[it.block]
    loader.mistake(it.at, type(why) == "string" and it.block .. ": " .. why or it.block .. " does not belong in " .. block.block)
  elseif word_of[it] then
    set(values, words, word_of[it], true, here)
  else
    here(('want a word with its value, such as lb_algo "wrr", or a block, got %s'):format(read.show(it))
      .. (it == "string" and ' (type "A" calls a function of Lua: write type = "A")' or ""))
  end
end

-- Reads a block: the values of its words, the blocks in it, and its native fields.
function read.read(block, words)
  local values, blocks, native, fields = {}, {}, {}, block.fields
  for n, it in ipairs(fields) do item(block, words, n, it, values, blocks) end
  for _, name in ipairs(sorted_names(fields)) do
    local value = fields[name]
    if words[name] == read.inner and type(value) == "table" and value.block then
      blocks[#blocks + 1] = value
    elseif words[name] == read.inner and type(value) == "table" then
      local path = { unpack(block.path) }
      path[#path + 1] = name
      blocks[#blocks + 1] = read.block(name, block.at, value, path)
    elseif words[name] or words[1][name] then
      set(values, words, name, value, function(text) mistake(block, name, text) end)
    else
      native[name] = value
    end
  end
  return values, blocks, native
end

---Puts the native fields of a block over those that words have made, and reports each that contradicts a word of the block.
---@param block table
---@param values table<string, any> the words of the block
---@param native table<string, any>
---@param fields table<string, any> is changed
---@param sources table<string, string[]> the words that decide about a field
function read.overlay(block, values, native, fields, sources)
  for name, value in pairs(native) do
    for _, word in ipairs(value ~= fields[name] and sources[name] or {}) do
      if values[word] then mistake(block, name, ("field %q contradicts %s in this block: keep one of them"):format(name, word)) end
    end
    fields[name] = value
  end
end

---Calls virtual_server, real_server or a kind of check for a block, so that mistakes are reported there.
---@param block table
---@param words table those that the block can have
---@param native table<string, any> its native fields, any of which may be a misspelt word
---@param declare function
---@param argument any
function read.declare(block, words, native, declare, argument)
  return loader.call(block.at, next(native) and sorted_names(words) or {}, declare, argument)
end

return read
