// SPDX-License-Identifier: Apache-2.0
#pragma once

// Spark, Hive and Arrow leave a partition's column out of the files in a folder such as day=2026-01-01. The name and
// the value are percent-encoded.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/flow_fwd.hpp"

namespace flexi::formats {

inline constexpr std::string_view kNullPartition = "__HIVE_DEFAULT_PARTITION__";

/// A source keeps the rules with which it began, because they decide its files, fields and ids.
enum class FolderRules : std::uint8_t {
  plain,  ///< of 0.3.0: folder names add no columns, and a folder includes no subfolder on disk but all on S3
  partitioned,
};

struct Partition {
  std::string name;
  std::optional<std::string> value;

  /// Decodes a folder's name.
  /// @return none unless it is NAME=VALUE
  static std::optional<Partition> of(std::string_view folder);
};

/// "lake/" of "lake/day=1/a.csv" and of "lake/day=1/".
std::string_view table_folder(std::string_view path);
/// Those among the folders of a path. Of two with one name, the inner one counts.
std::vector<Partition> partitions_in(std::string_view path);

/// A member of a JSON object, as it is written.
struct RawMember {
  std::string_view name, value;  ///< the name is without its quotes

  bool is_named(std::string_view wanted) const;
  /// @param at 0, and then as the last call has left it
  /// @return none at the end, or if it is no object
  static std::optional<RawMember> next(std::string_view object, std::size_t& at);
};

/// Adds the values of one file's folders to its rows.
class PartitionColumns {
 public:
  enum class Row { cells, typed, unchecked };

  void add(const Partition& partition, bool is_text);
  /// A row's own field takes precedence, and what is no JSON object stays as it is.
  /// @return valid until the next call
  /// @param names Origin::names of the row, and then of the result
  std::string_view extend(std::string_view row, std::string_view& names, Row kind) {
    if (columns_.empty()) return row;
    return names.empty() ? append_columns(row, kind) : append_packed(row, names, kind);
  }

 private:
  struct Column {
    std::string name, as_cell, as_typed;  ///< the latter are JSON members
    std::optional<std::string> value;
    bool is_text = false;
    bool is_in_row = false;
  };
  struct Packing;

  std::string_view append_columns(std::string_view row, Row kind);
  std::string_view append_packed(std::string_view row, std::string_view& names, Row kind);

  std::vector<Column> columns_;
  std::string row_;
  std::shared_ptr<Packing> packing_;  ///< since the first packed row; shared only to keep this class copyable
};

/// The partition columns of a source's files.
class PartitionFolders {
 public:
  /// Makes folders add columns.
  /// @param root the folder that all paths begin with, ending with its slash
  void enable(std::string_view root) { table_ = std::string(table_folder(root)); }
  /// Call it for all listed files before any is read: a column has numbers or booleans only if all its values are.
  void observe(std::string_view path);
  PartitionColumns columns_of(std::string_view path) const;
  /// Warns of the first file that lacks such a column, unless it is added.
  /// @param schema ContainerRecord::schema
  void check(std::string_view path, std::string_view schema, core::Intake& intake);

 private:
  enum class Kind { integer, boolean, text };
  static Kind kind_of(const std::string& value);
  std::vector<Partition> partitions_of(std::string_view path) const;

  std::optional<std::string> table_;
  std::map<std::string, Kind> kinds_;
  bool has_found_ = false;
};

}  // namespace flexi::formats
