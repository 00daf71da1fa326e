// SPDX-License-Identifier: Apache-2.0
#include "connectors/redis/append_command.hpp"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>
#include <charconv>

#include "connectors/redis/fields.hpp"
#include "connectors/redis/resp.hpp"
#include "core/random.hpp"

namespace flexi::connectors::redis {

namespace {

/// Other clients wait while a script runs.
constexpr std::size_t kMaxScriptRecords = 8192, kMaxScriptBytes = std::size_t{2} << 20;
constexpr std::size_t kMaxEntryFields = 3900;  ///< Lua's stack has 8,000 slots
constexpr std::size_t kIdDigits = 32, kPositionDigits = 16, kBlockBits = 14;
constexpr std::chrono::milliseconds kMinCursorLifetime = std::chrono::days(30);

/// Returns how many of the records were skipped, because their ids are known.
constexpr std::string_view kAppendScript = R"(
local call, argv, stream, cursor_key = redis.call, ARGV, KEYS[1], KEYS[2]
local remember, cursor_lifetime, max_length, field, pass, starts_batch, runs, fingerprints, fence = unpack(argv, 1, 9)
if fence ~= '' then
  if (tonumber(call('GETRANGE', KEYS[3], '0', '-1')) or 0) > tonumber(fence) then return redis.error_reply('FENCED another process now owns this destination') end
  call('SET', KEYS[3], fence, 'PX', cursor_lifetime)
end

local appended = 0
local function add(at, count, words)
  appended = appended + count
  local last = at + (count - 1) * words
  if max_length ~= '0' then
    for i = at, last, words do call('XADD', stream, 'MAXLEN', '~', max_length, '*', field, unpack(argv, i, i + words - 1)) end
  elseif words == 1 then
    for i = at, last do call('XADD', stream, '*', field, argv[i]) end
  else
    for i = at, last, words do call('XADD', stream, '*', field, unpack(argv, i, i + words - 1)) end
  end
end

local function fingerprints_of(record, count) return fingerprints:sub(8 * record + 1, 8 * (record + count)) end

local function open_list(key) return {key = key, owner = call('GETRANGE', key, '0', '7'), added = {}, next = 9} end
local function is_foreign(list) return list.owner ~= '' and list.owner ~= pass end

-- Which of this script's fingerprints a list has. For a long list, one pass is cheaper than a search for each.
local function intersect(value)
  local has, sub = {}, string.sub
  for at = 1, #fingerprints, 8 do has[sub(fingerprints, at, at + 7)] = false end
  for at = 9, #value, 8 do
    local fingerprint = sub(value, at, at + 7)
    if has[fingerprint] == false then has[fingerprint] = true end
  end
  return has
end

local function contains(list, fingerprint)
  list.value = list.value or call('GETRANGE', list.key, '0', '-1')
  if #list.value > 8 * 16385 and #fingerprints > 8 * 256 then
    list.has = list.has or intersect(list.value)
    list.matched = list.matched or list.has[fingerprint]
    return list.has[fingerprint]
  end
  local found = list.value:find(fingerprint, list.next, true) or list.matched and list.value:find(fingerprint, 9, true)
  if found then list.next, list.matched = found + 8, true end
  return found
end

local function add_by_id(id_key, block, record, at, words)
  local fingerprint = block and block.owner ~= '' and fingerprints_of(record, 1)
  if call('EXISTS', id_key) == 1 or fingerprint and contains(block, fingerprint) then return end
  add(at, 1, words)
  call('SET', id_key, '', 'PX', remember)
  if fingerprint then table.insert(block.added, fingerprint) end
end

local function add_by_position(cursor, block, first, count, at, words)
  if not is_foreign(cursor) and not is_foreign(block) then
    add(at, count, words)
    local added = fingerprints_of(first, count)
    table.insert(block.added, added)
    table.insert(cursor.added, added)
    return
  end
  for i = 0, count - 1 do
    local fingerprint = fingerprints_of(first + i, 1)
    if not (is_foreign(cursor) and contains(cursor, fingerprint)) then
      table.insert(cursor.added, fingerprint)
      if not contains(block, fingerprint) then
        add(at + i * words, 1, words)
        table.insert(block.added, fingerprint)
      end
    end
  end
end

local function save(list, lifetime)
  local added = table.concat(list.added)
  if added == '' then return end
  if list.owner == '' then return call('SET', list.key, pass .. added, 'PX', lifetime) end
  if list.owner ~= pass and list.owner ~= 'multiple' then return call('SET', list.key, 'multiple' .. list.value:sub(9) .. added, 'PX', lifetime) end
  call('APPEND', list.key, added)
  call('PEXPIRE', list.key, lifetime)
end

-- Use every command once, so that a missing permission fails before the first XADD.
local cursor = {added = {}}
call('SET', cursor_key, '', 'NX', 'PX', cursor_lifetime)
if pass ~= '' then
  call('APPEND', cursor_key, '')
  call('PEXPIRE', cursor_key, cursor_lifetime)
  call('EXISTS', cursor_key)
  cursor = open_list(cursor_key)
end

local blocks, record, at = {}, 0, 10
for position = 1, #runs, 32 do
  local block, id_key, words, count = struct.unpack('<I8I8I8I8', runs, position)
  if block > 0 and not blocks[block] then blocks[block] = open_list(KEYS[block]) end
  if id_key > 0 then add_by_id(KEYS[id_key], blocks[block], record, at, words) else add_by_position(cursor, blocks[block], record, count, at, words) end
  record, at = record + count, at + count * words
end
for _, block in pairs(blocks) do save(block, remember) end
if starts_batch == 'yes' and not cursor.matched then cursor.owner = '' end
save(cursor, cursor_lifetime)
return record - appended)";

void append_packed(std::string& out, std::uint64_t number) {
  char bytes[8];
  for (unsigned i = 0; i < sizeof bytes; ++i) bytes[i] = static_cast<char>(number >> (8 * i));
  out.append(bytes, sizeof bytes);
}

}  // namespace

/// Source: Redis cluster specification, "Hash tags"
std::string key_prefix(std::string_view stream, std::string_view action) {
  const auto open = stream.find('{');
  const auto close = stream.find('}', open);
  const bool tagged = close != stream.npos && close > open + 1;
  return std::string(tagged ? "flexiconnect:" : "flexiconnect:{")
      .append(stream)
      .append(tagged ? ":" : "}:")
      .append(action.substr(0, action.find('@')));
}

void AppendCommand::begin_pass() {
  passes_.clear();
  tracked_ids_ = 0;
}

/// A source that is reset goes back to earlier positions.
bool AppendCommand::may_repeat_ids(const Pass& pass) const {
  return std::ranges::any_of(blocks_, [&pass](const auto& entry) {
    const auto sent = pass.newest.find(entry.first);
    if (sent == pass.newest.end() || entry.second.lowest > sent->second.position) return false;
    return entry.second.lowest < sent->second.position ||
           std::ranges::any_of(
               entry.second.at_lowest,
               [&sent](auto fingerprint) { return sent->second.fingerprints.contains(fingerprint); });
  });
}

std::string_view AppendCommand::join_pass(std::string_view stream, std::span<const core::Outgoing> records) {
  constexpr std::size_t kMaxTrackedIds = 131'072, kMaxTrackedStreams = 16'384;
  if (tracked_ids_ > kMaxTrackedIds || passes_.size() >= kMaxTrackedStreams) begin_pass();
  auto& pass = passes_[std::string(stream)];
  if (pass.token.empty() || records.front().offset < pass.next_offset || may_repeat_ids(pass)) {
    std::uint8_t token[8];
    core::fill_random(token);
    pass = {.token = std::string(std::begin(token), std::end(token))};
  }
  for (const auto& [number, block] : blocks_) {
    auto& newest = pass.newest[number];
    tracked_ids_ -= newest.fingerprints.size();
    if (newest.position != block.highest) newest = {.position = block.highest};
    newest.fingerprints.insert(block.at_highest.begin(), block.at_highest.end());
    tracked_ids_ += newest.fingerprints.size();
  }
  pass.next_offset = records.back().offset + 1;
  return pass.token;
}

std::span<core::Outgoing> AppendCommand::encode(std::string& out, const core::Delivery& delivery,
                                                std::span<core::Outgoing> records) {
  for (auto* buffer : {&keys_, &fields_, &runs_, &fingerprints_}) buffer->clear();
  blocks_.clear();
  field_words_ = 0;
  const std::string_view stream = options_.stream.empty() ? records.front().target : options_.stream;
  prefix_ = key_prefix(stream, delivery.action);
  append_word(keys_, stream);
  key_count_ = 1;
  add_key("@cursor:", delivery.writer);
  if (!fence_.empty()) add_key("@fence:", delivery.writer);

  std::size_t count = 0;
  while (count < std::min(records.size(), kMaxScriptRecords) && fields_.size() < kMaxScriptBytes)
    add(records[count++], !delivery.writer.empty());
  close_run();

  const auto token = join_pass(stream, records.first(count));
  const auto pass = blocks_.empty() ? std::string_view() : token;
  const auto* starts_batch = records.data() == delivery.records.data() ? "yes" : "no";
  const auto remember = std::to_string(options_.remember.count()), max_length = std::to_string(options_.max_length);
  const auto cursor_lifetime = std::to_string(std::max(options_.remember, kMinCursorLifetime).count());
  const std::string_view arguments[] = {remember, cursor_lifetime, max_length, options_.value_field, pass, starts_batch,
                                        runs_,    fingerprints_,   fence_};
  append_word_count(out, 3 + key_count_ + std::size(arguments) + field_words_);
  append_word(out, "EVAL");
  append_word(out, kAppendScript);
  append_word(out, std::to_string(key_count_));
  out += keys_;
  for (const auto argument : arguments) append_word(out, argument);
  out += fields_;
  return records.first(count);
}

void AppendCommand::add(core::Outgoing& outgoing, bool has_writer) {
  if (outgoing.record.value_bytes().size() > max_value_bytes_) {
    outgoing.reject(core::invalid_argument("the message is larger than the server's proto-max-bulk-len of " +
                                           std::to_string(max_value_bytes_) + " bytes"));
    return;
  }
  const auto start = fields_.size();
  Run run{.words_per_record = append_fields(fields_, outgoing.record)};
  if (run.words_per_record > 2 * kMaxEntryFields) {
    fields_.resize(start);
    outgoing.reject(core::invalid_argument("the message has too many headers: a Redis entry can have " +
                                           std::to_string(kMaxEntryFields) + " fields"));
    return;
  }
  const auto fingerprint = XXH3_64bits(outgoing.id.data(), outgoing.id.size());
  // A replay is by_id, but its first delivery may be in a block.
  if (has_writer && !outgoing.id_from_caller) run.block_key = block_key(outgoing.id, fingerprint);
  if (outgoing.by_id || run.block_key == 0) run.id_key = add_key(":", outgoing.id);
  if (run != run_) close_run();
  run_ = run;
  ++run_length_;
  field_words_ += run.words_per_record;
  append_packed(fingerprints_, fingerprint);
}

std::size_t AppendCommand::add_key(std::string_view separator, std::string_view name) {
  append_word(keys_, key_.assign(prefix_).append(separator).append(name));
  return ++key_count_;
}

std::size_t AppendCommand::block_key(std::string_view id, std::uint64_t fingerprint) {
  std::uint64_t position = 0;
  if (id.size() != kIdDigits ||
      std::from_chars(id.data(), id.data() + kPositionDigits, position, 16).ptr != id.data() + kPositionDigits)
    return 0;
  auto& block = blocks_[position >> kBlockBits];
  if (block.key == 0) block.key = add_key("@ids:", std::to_string(position >> kBlockBits));
  if (position < block.lowest) block.at_lowest.clear();
  if (position > block.highest) block.at_highest.clear();
  block.lowest = std::min(block.lowest, position);
  block.highest = std::max(block.highest, position);
  if (position == block.lowest) block.at_lowest.push_back(fingerprint);
  if (position == block.highest) block.at_highest.push_back(fingerprint);
  return block.key;
}

void AppendCommand::close_run() {
  if (run_length_ == 0) return;
  for (const auto number : {run_.block_key, run_.id_key, run_.words_per_record, run_length_})
    append_packed(runs_, number);
  run_length_ = 0;
}

}  // namespace flexi::connectors::redis
