// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "core/batch.hpp"
#include "expressions/path.hpp"
#include "runtime/text/cell_values.hpp"

namespace flexi::expressions {

struct RowPass;

/// A record as expressions see it and steps change it. Its value is parsed, and written again, only when that is
/// needed.
/// Lifetime/threads: a view of the entry, the action and the arena; copies are independent
class Document {
 public:
  /// @param entry without an envelope
  Document(const core::Entry& entry, std::string_view action, Arena& arena)
      : entry_(&entry), arena_(&arena), action_(action), record_(entry.record), has_cells_(entry.is_csv_row) {}

  const core::Entry& entry() const { return *entry_; }
  std::string_view action() const { return action_; }
  Arena& arena() const { return *arena_; }
  /// The current key, type and headers. Its value is out of date once is_changed().
  const core::Record& record() const { return record_; }
  bool is_changed() const { return is_changed_; }
  bool is_parsed() const { return root_ && !projection_; }
  bool is_tombstone() const { return !record_.value; }
  /// Entry::is_csv_row
  bool has_cells() const { return has_cells_; }
  runtime::CellOptions cell_options(const Value& value) const;

  /// The current value, decompressed if its `content-encoding` header says so.
  core::Result<std::string_view> bytes();
  core::Result<Value> root();
  /// Null if the field is missing.
  /// @return invalid_argument if the record has no fields at all
  core::Result<Value> field(const Path& path);
  /// Tells a null field from a missing one, after field().
  bool has_field(const Path& path) const { return root_ && path.find(*root_); }
  /// Parses only these paths, until something else is asked for. Call it first.
  /// @param projection outlives the document
  void project(const Projection* projection) { projection_ = projection; }
  /// The record with its current value, which is the original one unless is_changed().
  /// @param buffer may hold the value
  core::Result<core::Record> result(std::string& buffer) const;

  void set_root(const Value& value);
  core::Result<void> set_field(const Path& path, const Value& value);
  void set_text(std::string_view text);
  void set_key(std::optional<std::string_view> key) { record_.key = key; }
  /// Replaces those with this name in any case.
  /// @param value none: they are removed
  void set_header(std::string_view name, std::optional<std::string_view> value);
  void set_content_type(std::string_view type) { record_.content_type = type; }
  /// Further values are allocated there.
  void use_arena(Arena& arena) { arena_ = &arena; }
  void mark_cells() { has_cells_ = true; }
  /// Null unless it is a change event on its way to a mirror.
  RowPass* row_pass() const { return row_pass_; }
  void set_row_pass(RowPass* pass) { row_pass_ = pass; }
  /// Whether field() and set_field() tell unknown values from null.
  bool tracks_unknown() const;

 private:
  core::Result<void> parse();
  bool is_compressed() const;
  void mark_changed();
  void end_projection();

  const core::Entry* entry_;
  Arena* arena_;
  RowPass* row_pass_ = nullptr;
  const Projection* projection_ = nullptr;  ///< null: `root_` is complete
  std::string_view action_;
  core::Record record_;
  std::optional<std::string_view> bytes_;
  std::optional<Value> root_;
  bool has_cells_;
  bool is_changed_ = false;
};

/// The first header with this name in any case.
std::optional<std::string_view> find_header(const core::Headers& headers, std::string_view name);

}  // namespace flexi::expressions
