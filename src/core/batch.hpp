// SPDX-License-Identifier: Apache-2.0
#pragma once

// A batch is a sequence of entries in one immutable buffer. This format is stored. An entry is, in the primitives of
// bytes.hpp:
//
//   flags         which of the optional fields follow, and the booleans of Entry (see batch.cpp)
//   id            a string, or the two halves of a PositionId as 8 little-endian bytes each
//   value, key, content type, headers      strings, each optional
//   event time                             microseconds since 1970, optional
//   key scope                              a string, optional
//   line                                   an integer, optional
//   file, defect                           strings, each optional
//   origin, cell format, input id          strings, each optional
//   schema                                 optional, likewise: a string, or the number of an earlier such string in the
//                                          batch, from 0
//   accepted at, expires at, traceparent, caller, hops      optional as a group

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/record.hpp"
#include "core/result.hpp"

namespace flexi::core {

/// The id of a record that has a position in its source.
struct PositionId {
  static constexpr std::size_t kDigits = 32;
  std::uint64_t position = 0;  ///< Origin::sequence plus a hash of the source and partition
  std::uint64_t checksum = 0;

  /// Writes kDigits lower-case hexadecimal digits.
  void write(char* out) const;
  static std::optional<PositionId> parse(std::string_view text);
  friend bool operator==(const PositionId&, const PositionId&) = default;
};

/// A record as the journal keeps it. Like Record, it is a view.
struct Entry {
  Record record{};
  std::string_view text_id{};  ///< empty: position_id is its id
  PositionId position_id{};
  bool id_from_caller = false;
  /// The action in which the caller's key is unique; empty: it was accepted before the journal, in this flow.
  std::string_view key_scope{};
  bool is_copy = false;     ///< a replay appended it, and its flow has had it before
  bool is_payload = false;  ///< the value is a caller's JSON as it was sent, possibly a `$message` envelope

  Location location{};
  bool is_csv_row = false;
  std::string_view defect{};  ///< Origin::defect

  Headers origin{};                ///< what origin() returns, by lower-case name, except for the part after "query."
  std::string_view cell_format{};  ///< Origin::cell_format
  std::string_view input_id{};     ///< the record from which steps, or another action, made this one
  std::string_view schema{};       ///< Origin::schema
  bool is_control = false;         ///< Origin::is_control
  /// Origin::has_cells. Until it is rendered, the checksum of its id is only the seed of that checksum.
  bool has_cells = false;

  Timestamp accepted_at{};  ///< zero: when its batch was appended, and the following fields are empty
  Timestamp expires_at{};   ///< the deadline of a caller that waits for `stored`
  std::string_view traceparent{}, caller{}, hops{};

  std::string id() const;
  /// @param schemas those that precede it in its batch; its own is added. Null: it is stored alone
  void encode(std::string& out, std::vector<std::string>* schemas = nullptr) const;
  std::string encode() const {
    std::string out;
    encode(out);
    return out;
  }
  /// The result is meaningless if `reader` has failed afterwards.
  static Entry decode(ByteReader& reader, std::span<const std::string> schemas = {});
  static Entry decode(std::string_view encoded) {
    ByteReader reader(encoded);
    return decode(reader);
  }
};

/// Encoded entries with an index. It is filled by one thread and then shared as const by all destinations.
class Batch {
 public:
  /// Indexes stored bytes.
  /// @return internal if they are damaged
  static Result<Batch> parse(std::string bytes);

  void add(const Entry& entry);
  /// @param entry of Entry::encode()
  void add_encoded(std::string_view entry) { add(Entry::decode(entry)); }
  /// Adds an entry that is like the last one, but for these.
  /// @return false: that has no cells with this schema
  bool extend_cell_run(std::string_view schema, PositionId id, std::string_view value);
  void reserve(std::size_t bytes) { bytes_.reserve(bytes); }

  std::size_t size() const { return ends_.size(); }
  bool empty() const { return ends_.empty(); }
  std::string_view bytes() const { return bytes_; }
  /// Its share of bytes().
  std::size_t entry_bytes(std::size_t index) const { return ends_[index] - (index == 0 ? 0 : ends_[index - 1]); }
  /// As it is stored.
  Entry operator[](std::size_t index) const;
  /// Decodes only the value.
  std::string_view value_bytes(std::size_t index) const;
  /// How many entries from this one on have cells, and differ only in their values and position ids.
  std::size_t cell_run_size(std::size_t index) const;
  /// This batch, unless an entry has cells. Otherwise the result of `render`, which is called once. Any thread.
  const Batch& rendered(Batch (*render)(const Batch&)) const { return cells_ ? render_once(render) : *this; }

 private:
  struct Cells;
  /// @param entry has cells, and is the next to be indexed
  void note_cells(std::string_view entry);

  const Batch& render_once(Batch (*render)(const Batch&)) const;

  std::shared_ptr<Cells> cells_;  ///< null: no entry has cells. A complete batch shares it with its copies
  std::string bytes_;
  std::vector<std::size_t> ends_;
  std::vector<std::string> schemas_;
};

}  // namespace flexi::core
