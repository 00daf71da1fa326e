// SPDX-License-Identifier: Apache-2.0
#pragma once

// What shows that an index lacks earlier changes.
//
// Format, in the primitives of core/bytes.hpp: the number of indexes, the name and UUID of each, and then for each
// refused change the murmur64 of "INDEX/ID", its offset, and the number and names of its unchanged columns.

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/opensearch/operation.hpp"

namespace flexi::connectors::opensearch {

class IndexHistory {
 public:
  static constexpr std::size_t kMaxEntries = 1000;

  static IndexHistory decode(std::string_view checkpoint);
  /// Empty if there is nothing to remember.
  std::string encode() const;

  /// @param uuid empty for an alias, which may move
  /// @return whether another index has had this name
  bool is_recreated(const std::string& index, const std::string& uuid);
  void forget_index(const std::string& index) { uuids_.erase(index); }

  /// @param unchanged the columns that it did not set
  /// @return false if there are too many to remember
  bool note_refused(const Operation& operation, std::uint64_t offset, const std::vector<std::string>& unchanged);
  /// @param fetched the columns that were taken from the index
  /// @return one that a refused change may have set, or empty
  std::string note_stored(const Operation& operation, std::uint64_t offset, const std::vector<std::string>& fetched);

 private:
  struct Refusal {
    std::uint64_t offset = 0;
    std::vector<std::string> unchanged{};  ///< by all refused changes of the document
  };
  std::map<std::string, std::string> uuids_;
  std::map<std::uint64_t, Refusal> refusals_;
};

}  // namespace flexi::connectors::opensearch
