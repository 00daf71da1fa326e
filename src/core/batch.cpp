// SPDX-License-Identifier: Apache-2.0
#include "core/batch.hpp"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cstring>
#include <mutex>

#include "core/sequential_access.hpp"
#include "core/timestamp.hpp"

namespace flexi::core {

namespace {

static_assert(std::endian::native == std::endian::little && sizeof(PositionId) == 16,
              "position ids are stored as they are in memory");

enum EntryFlag : unsigned {
  has_value = 1,
  has_key = 2,
  has_content_type = 4,
  has_headers = 8,
  has_event_time = 16,
  has_text_id = 32,
  has_context = 64,
  caller_chose_id = 128,
  value_is_payload = 256,
  has_key_scope = 512,
  has_line = 1024,
  has_file = 2048,
  has_defect = 4096,
  value_is_csv_row = 8192,
  entry_is_copy = 16'384,
  has_origin = 1 << 15,
  has_cell_format = 1 << 16,
  has_input_id = 1 << 17,
  has_new_schema = 1 << 18,
  has_earlier_schema = 1 << 19,
  entry_is_control = 1 << 20,
  value_has_cells = 1 << 21,
  first_unknown_flag = 1 << 22,
};

constexpr auto kDigitPairs = [] {
  std::array<char, 512> pairs{};
  for (std::size_t byte = 0; byte < 256; ++byte) {
    pairs[2 * byte] = "0123456789abcdef"[byte >> 4];
    pairs[2 * byte + 1] = "0123456789abcdef"[byte & 15];
  }
  return pairs;
}();

void append_time(std::string& out, Timestamp time) {
  append_varint(out, static_cast<std::uint64_t>(to_unix_micros(time)));
}
Timestamp read_time(ByteReader& reader) { return from_unix_micros(static_cast<std::int64_t>(reader.varint())); }

/// @param reader after an entry's flags
std::string_view read_value(ByteReader& reader, std::uint64_t flags) {
  if (flags & has_text_id) reader.sized();
  else reader.bytes(sizeof(PositionId));
  return flags & has_value ? reader.sized() : std::string_view();
}

}  // namespace

void PositionId::write(char* out) const {
  const char* pairs = kDigitPairs.data();
  for (const auto half : {position, checksum})
    for (int shift = 56; shift >= 0; shift -= 8, out += 2) std::memcpy(out, pairs + 2 * (half >> shift & 0xff), 2);
}

std::optional<PositionId> PositionId::parse(std::string_view text) {
  if (text.size() != kDigits || text.find_first_not_of("0123456789abcdef") != text.npos) return std::nullopt;
  PositionId id;
  std::from_chars(text.data(), text.data() + kDigits / 2, id.position, 16);
  std::from_chars(text.data() + kDigits / 2, text.data() + kDigits, id.checksum, 16);
  return id;
}

std::string Entry::id() const {
  if (!text_id.empty()) return std::string(text_id);
  std::string text(PositionId::kDigits, '0');
  position_id.write(text.data());
  return text;
}

void Entry::encode(std::string& out, std::vector<std::string>* schemas) const {
  unsigned flags = 0;
  if (record.value) flags |= has_value;
  if (record.key) flags |= has_key;
  if (!record.content_type.empty()) flags |= has_content_type;
  if (!record.headers.empty()) flags |= has_headers;
  if (record.event_time != Timestamp{}) flags |= has_event_time;
  if (!text_id.empty()) flags |= has_text_id;
  if (accepted_at != Timestamp{}) flags |= has_context;
  if (id_from_caller) flags |= caller_chose_id;
  if (is_payload) flags |= value_is_payload;
  if (!key_scope.empty()) flags |= has_key_scope;
  if (location.line != 0) flags |= has_line;
  if (!location.file.empty()) flags |= has_file;
  if (!defect.empty()) flags |= has_defect;
  if (is_csv_row) flags |= value_is_csv_row;
  if (is_copy) flags |= entry_is_copy;
  if (!origin.empty()) flags |= has_origin;
  if (!cell_format.empty()) flags |= has_cell_format;
  if (!input_id.empty()) flags |= has_input_id;

  if (is_control) flags |= entry_is_control;
  if (has_cells) flags |= value_has_cells;
  const auto schema_number = schemas && !schema.empty() ? std::ranges::find(*schemas, schema) - schemas->begin() : 0;
  if (!schema.empty()) flags |= schemas && schema_number < std::ssize(*schemas) ? has_earlier_schema : has_new_schema;
  if (schemas && (flags & has_new_schema)) schemas->emplace_back(schema);
  append_varint(out, flags);
  if (flags & has_text_id) append_sized(out, text_id);
  else out.append(reinterpret_cast<const char*>(&position_id), sizeof position_id);
  if (flags & has_value) append_sized(out, *record.value);
  if (flags & has_key) append_sized(out, *record.key);
  if (flags & has_content_type) append_sized(out, record.content_type);
  if (flags & has_headers) append_sized(out, record.headers.encoded);
  if (flags & has_event_time) append_time(out, record.event_time);
  if (flags & has_key_scope) append_sized(out, key_scope);
  if (flags & has_line) append_varint(out, location.line);
  if (flags & has_file) append_sized(out, location.file);
  if (flags & has_defect) append_sized(out, defect);
  if (flags & has_origin) append_sized(out, origin.encoded);
  if (flags & has_cell_format) append_sized(out, cell_format);
  if (flags & has_input_id) append_sized(out, input_id);
  if (flags & has_new_schema) append_sized(out, schema);
  if (flags & has_earlier_schema) append_varint(out, static_cast<std::uint64_t>(schema_number));
  if (!(flags & has_context)) return;
  for (const auto time : {accepted_at, expires_at}) append_time(out, time);
  for (const auto text : {traceparent, caller, hops}) append_sized(out, text);
}

Entry Entry::decode(ByteReader& reader, std::span<const std::string> schemas) {
  Entry entry;
  const auto flags = reader.varint();
  entry.id_from_caller = flags & caller_chose_id;
  entry.is_payload = flags & value_is_payload;
  entry.is_csv_row = flags & value_is_csv_row;
  entry.is_copy = flags & entry_is_copy;
  entry.is_control = flags & entry_is_control;
  entry.has_cells = flags & value_has_cells;
  if (flags & has_text_id) entry.text_id = reader.sized();
  else if (const auto id = reader.bytes(sizeof(PositionId)); !id.empty())
    std::memcpy(&entry.position_id, id.data(), sizeof(PositionId));
  if (flags & has_value) entry.record.value = reader.sized();
  if (flags & has_key) entry.record.key = reader.sized();
  if (flags & has_content_type) entry.record.content_type = reader.sized();
  if (flags & has_headers) entry.record.headers.encoded = reader.sized();
  if (flags & has_event_time) entry.record.event_time = read_time(reader);
  if (flags & has_key_scope) entry.key_scope = reader.sized();
  if (flags & has_line) entry.location.line = reader.varint();
  if (flags & has_file) entry.location.file = reader.sized();
  if (flags & has_defect) entry.defect = reader.sized();
  if (flags & has_origin) entry.origin.encoded = reader.sized();
  if (flags & has_cell_format) entry.cell_format = reader.sized();
  if (flags & has_input_id) entry.input_id = reader.sized();
  if (flags & has_new_schema) entry.schema = reader.sized();
  if (const auto number = flags & has_earlier_schema ? reader.varint() : schemas.size(); number < schemas.size())
    entry.schema = schemas[number];
  if (!(flags & has_context)) return entry;
  for (auto* time : {&entry.accepted_at, &entry.expires_at}) *time = read_time(reader);
  for (auto* text : {&entry.traceparent, &entry.caller, &entry.hops}) *text = reader.sized();
  return entry;
}

struct Batch::Cells {
  struct Run {
    std::size_t begin = 0, end = 0;
    std::uint64_t flags = 0;
    std::string attributes{};  ///< the encoded fields after the value
  };

  std::vector<Run> runs;
  std::string last_schema;  ///< of the last entry with cells that add() has taken

  std::once_flag once;
  Batch batch;
};

void Batch::note_cells(std::string_view entry) {
  if (!cells_) cells_ = std::make_shared<Cells>();
  ByteReader reader(entry);
  const auto flags = reader.varint();
  if (flags & (has_text_id | has_defect | has_context)) return;  // these need outcomes of their own
  read_value(reader, flags);
  const auto attributes = reader.bytes(reader.remaining());
  auto* last = cells_->runs.empty() ? nullptr : &cells_->runs.back();
  if (last && last->end == size() && last->flags == flags && last->attributes == attributes) ++last->end;
  else cells_->runs.push_back({size(), size() + 1, flags, std::string(attributes)});
}

std::size_t Batch::cell_run_size(std::size_t index) const {
  if (!cells_) return 0;
  const auto run = std::ranges::upper_bound(cells_->runs, index, {}, &Cells::Run::end);
  return run != cells_->runs.end() && run->begin <= index ? run->end - index : 0;
}

std::string_view Batch::value_bytes(std::size_t index) const {
  const auto size = entry_bytes(index);
  const char* entry = bytes_.data() + ends_[index] - size;
  expect_reads_after(entry, size);
  ByteReader reader({entry, size});
  const auto flags = reader.varint();
  return read_value(reader, flags);
}

const Batch& Batch::render_once(Batch (*render)(const Batch&)) const {
  std::call_once(cells_->once, [this, render] { cells_->batch = render(*this); });
  return cells_->batch;
}

void Batch::add(const Entry& entry) {
  const auto begin = bytes_.size();
  entry.encode(bytes_, &schemas_);
  expect_writes_after(bytes_.data() + begin, bytes_.size() - begin);
  if (entry.has_cells) {
    note_cells(bytes().substr(begin));
    cells_->last_schema = entry.schema;
  }
  ends_.push_back(bytes_.size());
}

bool Batch::extend_cell_run(std::string_view schema, PositionId id, std::string_view value) {
  if (!cells_ || cells_->runs.empty()) return false;
  auto& run = cells_->runs.back();
  const bool is_repeatable = (run.flags & has_value) && (run.flags & has_earlier_schema);
  if (run.end != size() || !is_repeatable || schema != cells_->last_schema) return false;
  const auto begin = bytes_.size();
  append_varint(bytes_, run.flags);
  bytes_.append(reinterpret_cast<const char*>(&id), sizeof id);
  append_sized(bytes_, value);
  bytes_.append(run.attributes);
  expect_writes_after(bytes_.data() + begin, bytes_.size() - begin);
  ends_.push_back(bytes_.size());
  ++run.end;
  return true;
}

Entry Batch::operator[](std::size_t index) const {
  // Entries are mostly read in order, and their fields are on both sides of their values.
  if (const auto later = index + 12; later < ends_.size()) {
    const auto end = ends_[later];
    __builtin_prefetch(bytes_.data() + end - std::min<std::size_t>(end, 32));
    __builtin_prefetch(bytes_.data() + std::min(end + 24, bytes_.size()));
  }
  const auto size = entry_bytes(index);
  ByteReader reader({bytes_.data() + ends_[index] - size, size});
  return Entry::decode(reader, schemas_);
}

Result<Batch> Batch::parse(std::string bytes) {
  Batch batch;
  for (ByteReader reader(bytes); reader.remaining() > 0;) {
    const auto flags = ByteReader(reader).varint();
    if (flags >= first_unknown_flag)
      return internal("a batch in the journal is damaged, or was written by a newer release");
    const auto schema = Entry::decode(reader, batch.schemas_).schema;
    if (flags & has_new_schema) batch.schemas_.emplace_back(schema);

    if (reader.failed() || ((flags & has_earlier_schema) && schema.empty()))
      return internal("a batch in the journal is damaged: restore a backup");
    const auto begin = batch.empty() ? 0 : batch.ends_.back(), end = bytes.size() - reader.remaining();
    if (flags & value_has_cells) batch.note_cells(std::string_view(bytes).substr(begin, end - begin));
    batch.ends_.push_back(end);
  }
  batch.bytes_ = std::move(bytes);
  return batch;
}

}  // namespace flexi::core
