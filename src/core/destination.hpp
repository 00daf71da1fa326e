// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "core/diagnostics.hpp"
#include "core/record.hpp"
#include "core/result.hpp"

namespace flexi::core {

class Batch;

/// Consecutive entries of a batch that differ only in their values and ids.
struct RowRun {
  const Batch* batch = nullptr;  ///< null: there is no run
  std::uint32_t first = 0, size = 1;
};

/// A record on its way to a destination, and the outcome. The views are valid during Destination::deliver().
struct Outgoing {
  Record record;
  /// The same in every attempt. A caller's key is prefixed with its action: "orders.17". Unless `by_id`, it has 32
  /// hexadecimal digits: the first 16 are the source position plus a constant for its partition, the others a checksum
  /// of the source and the record.
  std::string_view id{};
  /// Increases from record to record of one Delivery::writer, with gaps, and is the same in every attempt.
  std::uint64_t offset = 0;
  /// The record may have been stored under another offset, or by an earlier release: a destination must recognise it by
  /// its id. Set for callers' messages, `id=`, replays, migrated records, and whenever there is no writer.
  bool by_id = false;
  bool id_from_caller = false;
  bool is_csv_row = false;  ///< the strings in its JSON object are untyped cells, which may be NULL, numbers or JSON
  Timestamp accepted_at{};  ///< the same in every attempt
  std::string_view message_id{};   ///< `id` without the action prefix
  std::string_view hops{};         ///< CallContext::hops
  std::string_view cell_format{};  ///< Origin::cell_format
  /// The path, topic or routing key that the address's template gives for this record; empty: it has none.
  std::string_view target{};
  std::string_view schema{};  ///< Origin::schema
                              /// Only with `has_cells`: it stands for all these rows, which have consecutive offsets,
                              /// and describes the first.
  RowRun run{};
  bool is_control = false;  ///< Origin::is_control
  bool has_cells = false;   ///< Origin::has_cells; such a record has no ids

  /// Set by a destination that cannot store the run as a whole. The unfinished rows come again as single records.
  bool must_split = false;

  /// Set by the destination once it has the record durably, whether from this attempt or an earlier one.
  bool stored = false;
  std::unique_ptr<Error> rejection{};  ///< set by reject()

  /// This record can never be delivered, although others can. It becomes a dead letter.
  void reject(Error error) { rejection = std::make_unique<Error>(std::move(error)); }
  bool finished() const { return stored || rejection; }
  bool is_run() const { return run.batch != nullptr; }
  std::uint64_t last_offset() const { return offset + run.size - 1; }
};

/// One batch for a destination. Ids are unique within it.
struct Delivery {
  std::span<Outgoing> records;
  std::string_view action{};  ///< "orders"
  std::string_view label{};   ///< "orders@file:out.jsonl"
  /// Names the sequence of offsets: the journal's epoch, the action and the destination, in at most 64 letters, digits
  /// and dashes. A restore or a new data folder changes it. Empty: there is no journal (RabbitMQ is the buffer, or
  /// these are alerts), and offsets mean nothing.
  std::string_view writer{};
};

/// A system that stores records in order. It knows its protocol and classifies its errors; it has no retry loop.
///
/// The next batch is sent only after the outcome of the previous one is committed. After a crash, delivery therefore
/// resumes at the start of the last batch, although the records may be divided into batches differently.
///
/// Do not wrap a destination in another, which would hide its optional interfaces (destination_traits.hpp).
///
/// Lifetime/threads: created by one thread, used and destroyed by another, which may block
class Destination : public Reporter {
 public:
  static constexpr std::chrono::seconds kTimeout{5};

  virtual ~Destination() = default;

  /// In a cluster, called first. Each owner of the destination has a new object and a higher token. A system that can
  /// check the token refuses the writes of an earlier owner, who may have been frozen in the middle of a delivery.
  /// @param writer Delivery::writer
  virtual void set_fence(std::string_view /*writer*/, std::uint64_t /*token*/) {}
  /// Called before the first deliver() with the last committed checkpoint(), and again until it succeeds. The
  /// checkpoint is empty at the first use, after a change of address, and always where there is no journal.
  virtual Result<void> resume(std::string_view /*checkpoint*/) { return ok(); }
  /// What resume() needs to find the records of an interrupted batch. Committed after resume(), and with the outcome of
  /// every deliver().
  virtual std::string checkpoint() const { return {}; }

  /// Connects if necessary and stores the records in order, within kTimeout, marking each as stored or rejected.
  /// Unfinished records come again, so it must not store a record after an unfinished one (of the same key, in a
  /// partitioned system). If the outcome was not committed, a rejected record comes again too, and must not then be
  /// mistaken for a stored one.
  /// @return ok: at least one record is finished or, with a template, checkpoint() has changed; the others are sent
  ///   again at once. An Error concerns the destination (connection, login, permission, missing topic or table): the
  ///   unfinished records wait. Its `sent` is Sent::maybe if their outcome is unknown
  virtual Result<void> deliver(const Delivery& delivery) = 0;
  /// The largest batch. For a destination that cannot recognise duplicates, this bounds the repeats after a crash.
  virtual std::size_t max_batch_records() const { return 16'384; }

  /// Whether it keeps its tables like those of a change source. Other destinations never get control events. Any
  /// thread.
  virtual bool takes_control_events() const { return false; }
  /// Whether it takes records with Outgoing::has_cells. Other destinations get their events. Any thread.
  virtual bool takes_cells() const { return false; }

  /// Whether a record replaces an earlier one with its key, so that a replay can undo later changes.
  virtual bool overwrites_by_key() const { return false; }

  /// How many cells it has escaped so that spreadsheets do not run them as formulas. Any thread.
  virtual std::uint64_t escaped_cells() const { return 0; }

  /// How many records it has left out because it already had their ids, if it can tell. Any thread.
  virtual std::uint64_t skipped_records() const { return 0; }

  /// As Source::probe().
  virtual Result<std::string> probe() { return unimplemented("is not tested"); }
};

}  // namespace flexi::core
