-- keepalived.read: reads blocks. A block is a table with words, written lb_algo = "wrr" or
-- lb_algo "wrr". A word without a value is a flag. Blocks can contain blocks.
-- Any other field is native: it is passed to the declaration of LuaVS that the block becomes, which validates it.
local _, loader = ...
local parts = require "policy.parts"
local read = {}

---@class keepalived.Block a block as the policy has written it
---@field block string its kind, such as "HTTP_GET"
---@field at userdata the position of the call that has it
---@field path string[] the fields that lead from that call to the block
---@field fields table
---@field addr string? of a real server

---Converts the value of a word. For an invalid value, it returns nil and what it wants. A third result says why a
---valid value is forbidden.
---@alias keepalived.Converter fun(value: any): any, string?, string?

---The words of a kind of block. Each has a converter, read.inner, or the reason why it is not supported.
---@alias keepalived.Words table<string, keepalived.Converter|table|string>

---@alias keepalived.Values table<string, any> the converted values, by word

---@class keepalived.Contents a block that has been read
---@field block keepalived.Block
---@field words keepalived.Words those that it can have
---@field values keepalived.Values
---@field blocks keepalived.Block[] the blocks in it
---@field native table<string, any>

-- In keepalived.Words, this value marks an inner block.
read.inner = {}

-- In keepalived.Words, this key has a table that maps other spellings to words.
read.aliases = {}

local OUTER_BLOCKS = { url = "HTTP_GET", host = "SMTP_CHECK" }

-- This list is shared, so nothing may change it.
local EMPTY = {}

---A flag is written without a call, so a block contains the function of its word.
---@type table<function, string>
local word_of = {}

---Returns the function of a word, which records its value and its position.
---@param name string
---@return function
function read.word(name)
  local f = loader.guard(name, loader.word(name, name .. ": must be in a block, such as virtual_server"))
  word_of[f] = name
  return f
end

---@param kind string
---@param at userdata
---@param fields table
---@param path? string[]
---@return keepalived.Block
function read.block(kind, at, fields, path)
  return { block = kind, at = at, fields = loader.place(fields), path = path or EMPTY }
end

---Creates a block that is an error unless another block contains it.
---@param kind string
---@param at userdata
---@param fields table
---@return keepalived.Block
function read.part(kind, at, fields)
  local outer = OUTER_BLOCKS[kind] or "real_server"
  local block = read.block(kind, at, fields)
  loader.expect(at, kind .. ": must be in a block, such as " .. outer)
  return block
end

---@param block keepalived.Block
---@param field string?
---@return string[]
local function path_to(block, field)
  local path = { unpack(block.path) }
  if field then path[#path + 1] = field end
  return path
end

---Reports an error at a block, or at one of its fields. The policy continues to load.
---@param block keepalived.Block
---@param field string?
---@param message string
function read.mistake(block, field, message)
  loader.mistake(block.at, message, unpack(path_to(block, field)))
end

---Formats a value for an error message.
---@param value any
---@return string
function read.show(value)
  if type(value) == "string" then return ("%q"):format(value) end
  if type(value) == "table" then return "a table" end
  return tostring(value)
end

---@param words keepalived.Words
---@param name string a word or an alias
---@return string word
local function without_alias(words, name)
  local aliases = words[read.aliases]
  if not aliases then return name end
  return aliases[name] or name
end

---Converts and records the value of a word.
---@param contents keepalived.Contents
---@param name string
---@param given any
---@return string? error
local function set_word(contents, name, given)
  local word = without_alias(contents.words, name)
  local rule = contents.words[word]
  if type(rule) ~= "function" then
    if type(rule) == "string" then return word .. ": " .. rule end
    return ("unknown word %q%s"):format(word, loader.hint(word, loader.names(contents.words)))
  end
  if contents.values[word] ~= nil then return word .. ": is already set in this block" end

  local value, wanted, forbidden = rule(given)
  if forbidden then return word .. ": " .. forbidden end
  if value == nil then return ("%s: want %s, got %s"):format(word, wanted, read.show(given)) end
  contents.values[word] = value
end

---@param contents keepalived.Contents
---@param entry any should be the function of a word
---@return string? error
local function set_flag(contents, entry)
  if word_of[entry] then return set_word(contents, word_of[entry], true) end

  local message = 'want a word with its value, such as lb_algo "wrr", or a block, got ' .. read.show(entry)
  if entry == "string" then return message .. ' (type "A" calls a function of Lua: write type = "A")' end
  return message
end

---@param contents keepalived.Contents
---@param inner keepalived.Block
---@return string? error
local function add_block(contents, inner)
  local rule = contents.words[inner.block]
  if rule ~= read.inner then
    if type(rule) == "string" then return inner.block .. ": " .. rule end
    return inner.block .. " does not belong in " .. contents.block.block
  end
  table.insert(contents.blocks, inner)
end

---Reads an entry without a name: a word with its value, a block, or a flag.
---@param contents keepalived.Contents
---@param index integer
---@param entry any
local function read_entry(contents, index, entry)
  local is_table = type(entry) == "table"
  if is_table and entry.word then
    local err = set_word(contents, entry.word, entry.value)
    if err then loader.mistake(entry.at, err) end
  elseif is_table and entry.block then
    local err = add_block(contents, entry)
    if err then loader.mistake(entry.at, err) end
  else
    local err = set_flag(contents, entry)
    if err then read.mistake(contents.block, tostring(index), err) end
  end
end

---Reads an entry with a name: a block, a word, or a native field.
---@param contents keepalived.Contents
---@param name string
---@param value any
local function read_field(contents, name, value)
  local block = contents.block
  local rule = contents.words[without_alias(contents.words, name)]
  if rule == read.inner and type(value) == "table" then
    if not value.block then value = read.block(name, block.at, value, path_to(block, name)) end
    table.insert(contents.blocks, value)
  elseif rule then
    local err = set_word(contents, name, value)
    if err then read.mistake(block, name, err) end
  else
    contents.native[name] = value
  end
end

---Reads a block, and reports its errors.
---@param block keepalived.Block
---@param words keepalived.Words
---@return keepalived.Contents
function read.contents(block, words)
  local contents = { block = block, words = words, values = {}, blocks = {}, native = {} }
  local fields = block.fields
  local positions, names = parts.positions(fields), loader.names(fields)
  for i = 1, #positions do read_entry(contents, positions[i], fields[positions[i]]) end
  for i = 1, #names do read_field(contents, names[i], fields[names[i]]) end
  return contents
end

---Puts the native fields of a block over those that its words have produced, and reports contradictions.
---@param contents keepalived.Contents
---@param fields table<string, any> is changed
---@param sources table<string, string[]> the words that determine each field
---@param values? keepalived.Values those that must not be contradicted; by default the block's own
function read.overlay(contents, fields, sources, values)
  values = values or contents.values
  for name, value in pairs(contents.native) do
    for _, word in ipairs(sources[name] or {}) do
      if values[word] and value ~= fields[name] then
        local message = ("field %q contradicts %s in this block: keep one of them"):format(name, word)
        read.mistake(contents.block, name, message)
      end
    end
    fields[name] = value
  end
end

---Calls virtual_server, real_server or a kind of check for a block, so that errors are reported there.
---@param contents keepalived.Contents
---@param declare function
---@param argument any
---@return any
function read.declare(contents, declare, argument)
  -- Any native field may be a misspelt word.
  local suggestions = EMPTY
  if next(contents.native) then suggestions = loader.names(contents.words) end
  return loader.call(contents.block.at, suggestions, declare, argument)
end

return read
