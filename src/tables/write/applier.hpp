// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <span>

#include "core/destination.hpp"
#include "drivers/changes/divergence_detector.hpp"
#include "tables/write/options.hpp"
#include "tables/write/table_store.hpp"

namespace flexi::tables {

/// Turns the records of one delivery into writes.
/// Lifetime/threads: one thread; the arguments of its factory outlive it
class Applier {
 public:
  /// Where DDL commits, a record that needs it is `postponed` unless it is the first of its transaction, and is then
  /// `committed`. It must be repeatable.
  enum class Outcome { written, postponed, committed };

  virtual ~Applier() = default;
  /// Checks the table, and changes nothing.
  virtual core::Result<void> probe() = 0;
  /// Called for each transaction, and may run DDL. @return how many of the records it may have; an error concerns the
  /// first
  virtual core::Result<std::size_t> prepare(std::span<const core::Outgoing> records) = 0;
  virtual core::Result<Outcome> apply(const core::Outgoing& outgoing, bool is_first) = 0;
  virtual core::Result<void> flush() = 0;
  /// Whether the last record, which has failed alone, is a dead letter. Otherwise it waits.
  virtual bool rejects(const core::Error& error) const = 0;
};

std::unique_ptr<Applier> make_row_applier(TableStore& store, const WriteOptions& options,
                                          const core::Delivery& delivery, const core::Diagnostics& diagnostics);
std::unique_ptr<Applier> make_change_applier(TableStore& store, const WriteOptions& options,
                                             const core::Delivery& delivery,
                                             drivers::changes::DivergenceDetector& divergence);

}  // namespace flexi::tables
