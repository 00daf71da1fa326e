// SPDX-License-Identifier: Apache-2.0
#pragma once

// Which rows of a run a folder already has. A version of a row is its key together with its cursor's value.
//
// All rows come from StoredRows, the new ones too. So a value has the same spelling on both sides, whatever the source
// and the format have made of it.
// Format: RowVersion::content and RowVersion::order are stored (file_state.hpp).

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <queue>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "rows/row_parser.hpp"
#include "tables/sync_state.hpp"

namespace flexi::formats {

struct RowVersion {
  using Identity = std::array<std::uint64_t, 2>;

  Identity identity{};        ///< a hash of its key and its cursor's value
  std::uint64_t content = 0;  ///< a hash of all its values
  /// Equal for equal values of the cursor, which is all that correctness needs. It mostly grows with them. Empty: NULL
  std::string order{};
  bool has_key = true;
};

/// Lifetime/threads: one thread
class VersionReader {
 public:
  /// @param stamp_field tables::TableContent::stamp_field, of which it only matters whether it has a value
  VersionReader(tables::Names key, std::string cursor, std::string stamp_field)
      : key_(std::move(key)), cursor_(std::move(cursor)), stamp_field_(std::move(stamp_field)) {}

  /// @return valid until the next call
  const RowVersion& read(const rows::Row& row);

 private:
  void find_fields();

  const tables::Names key_;
  const std::string cursor_, stamp_field_;
  rows::RowParser parser_;
  RowVersion version_;
  std::string identity_;
  // Of the fields of the last row.
  std::uint64_t names_version_ = 0;
  std::vector<std::uint64_t> name_hashes_;
  std::vector<std::optional<std::size_t>> positions_;  ///< of the key's columns, and then of the cursor
  std::optional<std::size_t> stamp_position_;
};

/// The rows of a run, in 32 bytes each. Call its functions in their order.
class NewVersions {
 public:
  /// What becomes of a row. A number from 0 on is the old file in which it replaces another content of its version.
  using Fate = std::int32_t;
  static constexpr Fate kAdded = -1, kStored = -2, kRepeated = -3;

  /// @param stored sorted contents that the folder is known to have; they outlive it
  explicit NewVersions(std::span<const std::uint64_t> stored) : stored_(stored) {}

  void add(const RowVersion& version);
  /// @return the numbers of two rows that are the same version, but differ
  std::optional<std::pair<std::uint64_t, std::uint64_t>> close();
  /// Whether a file whose highest RowVersion::order is this one must be matched.
  bool may_be_in(const std::string& newest) const;
  void match(const RowVersion& old, Fate file);

  /// For each row, in their order.
  std::vector<Fate> fates() const;
  bool replaces(const RowVersion& old, Fate file);
  const std::string& newest() const { return newest_; }
  /// KeptVersions::recent, once all rows are stored.
  std::vector<std::uint64_t> take_recent();

 private:
  /// Several old rows are this version, so none is replaced.
  static constexpr Fate kAmbiguous = -4;
  struct Entry {
    RowVersion::Identity identity;
    std::uint64_t content;
    std::uint32_t row;
    Fate fate;
  };
  using Ranked = std::pair<std::string, std::uint64_t>;

  Entry* find(const RowVersion& old);

  const std::span<const std::uint64_t> stored_;
  std::vector<Entry> entries_;
  std::optional<std::string> oldest_unknown_;
  std::string newest_;
  std::priority_queue<Ranked, std::vector<Ranked>, std::greater<>> recent_;
};

}  // namespace flexi::formats
