// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "drivers/changes/row_samples.hpp"
#include "tables/write/table_store.hpp"

namespace flexi::tables {

/// Reads the RowSamples of many tables in one round trip.
/// Lifetime/threads: one thread; the arguments of the constructor outlive it
class SampleReads {
 public:
  struct Sampled {
    std::string table;  ///< TableNames::full
    std::optional<std::uint64_t> definition;
    std::string query{};  ///< for take()
  };

  SampleReads(TableStore& store, drivers::changes::RowSamples& samples) : store_(store), samples_(samples) {}

  /// Before a transaction's first change.
  core::Result<void> prefetch_checks(const std::vector<Sampled>& tables);
  /// Before a table's first change.
  core::Result<void> check(const Sampled& table);
  /// After the last change has been flushed.
  core::Result<void> take(const std::vector<Sampled>& tables);

 private:
  core::Result<void> prefetch(const std::vector<Sampled>& tables, const std::vector<std::string>& queries);
  drivers::changes::RowSamples::Reader reader(std::uint64_t definition);

  TableStore& store_;
  drivers::changes::RowSamples& samples_;
  std::map<std::string, SampleDigest> prefetched_;  ///< by query
};

}  // namespace flexi::tables
