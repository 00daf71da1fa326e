// SPDX-License-Identifier: Apache-2.0
// The delivery state is in the database: a unique id column, an upsert key or a cursor row. After a crash or an unknown outcome, records are simply
// written again.
// Records are committed in order. A refused record aborts its transaction and is found by halving the batch.

#include <algorithm>
#include <array>
#include <atomic>
#include <optional>

#include "connectors/postgres/change_destination.hpp"
#include "connectors/postgres/inserter.hpp"
#include "connectors/postgres/postgres.hpp"
#include "connectors/postgres/refusal.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

/// No transaction is started after this much of a delivery, and a transaction that takes longer does not grow.
constexpr std::chrono::milliseconds kTimeSlice{1'000};
/// The server gives up first, so that abandoned statements do not pile up behind a lock.
constexpr std::chrono::milliseconds kServerTimeout = Inserter::kStatementTimeout - std::chrono::milliseconds(250);

class TableDestination final : public core::Destination {
 public:
  TableDestination(TableAddress address, WriteOptions options) : address_(std::move(address)), options_(std::move(options)) {}

  Result<void> deliver(const core::Delivery& delivery) override {
    auto result = open();
    if (result) result = claim_fence();
    if (result) result = load_cursor(delivery.writer);
    if (result) result = store(delivery.records);
    else result.error().sent = core::Sent::no;
    if (result) return result;
    close();
    result.error().kind = core::ErrorKind::unavailable;
    return result;
  }

  void set_fence(std::string_view writer, std::uint64_t token) override { fence_.emplace(writer, token); }
  std::uint64_t skipped_records() const override { return skipped_records_; }

  Result<std::string> probe() override {
    const auto opened = open();
    close();
    if (!opened) return opened.error();
    return std::string();
  }

 private:
  using Clock = std::chrono::steady_clock;

  Result<void> open() {
    if (inserter_ && table_.connection->is_alive()) return core::ok();
    close();
    FLEXI_TRY(table_, Table::open(address_));
    if (auto set = table_.connection->set_statement_timeout(kServerTimeout); !set) return about(address_, std::move(set).error());
    return prepare();
  }

  Result<void> prepare() {
    inserter_.reset();
    FLEXI_TRY(auto target, Target::of(table_, address_, options_));
    return inserter_.emplace(address_, options_, table_, std::move(target), fence_ ? &*fence_ : nullptr).check_table();
  }

  void close() {
    inserter_.reset();
    cursor_.reset();
    table_ = {};
    is_claimed_ = false;
  }

  Result<void> claim_fence() {
    if (!fence_ || is_claimed_) return core::ok();
    const auto& target = inserter_->target();
    if (auto claimed = fence_->claim(table_, target.id && target.key.empty()); !claimed) return about(address_, std::move(claimed).error());
    is_claimed_ = true;
    return core::ok();
  }

  Result<void> load_cursor(std::string_view writer) {
    if (!inserter_->target().needs_cursor() || (cursor_ && cursor_->writer() == writer)) return core::ok();
    if (writer.empty())
      return core::unavailable(address_.name + ": without a journal, the table needs ?upsert= or a column for message ids. To fix it: ALTER TABLE " +
                               address_.table + " ADD COLUMN \"message_id\" text UNIQUE");
    auto cursor = CursorRow::load(table_, writer);
    if (!cursor && table_.connection->state() == "42501") cursor.error().message += " (or add ?upsert= with the table's key, which needs no position)";
    if (!cursor) return about(address_, std::move(cursor).error());
    cursor_ = std::move(cursor).value();
    return core::ok();
  }

  /// The record may fit a column that was added or altered since we connected. Values that a type or constraint refuses come in thousands.
  Result<bool> describe_again(const core::Error& error, bool described) {
    if (described || (error.kind != core::ErrorKind::not_found && Clock::now() < described_at_ + kTimeSlice)) return false;
    described_at_ = Clock::now();
    const bool needed_cursor = inserter_->target().needs_cursor();
    inserter_.reset();
    FLEXI_TRY(table_.describe(address_));
    FLEXI_TRY(prepare());
    if (inserter_->target().needs_cursor() != needed_cursor) return core::unavailable(address_.name + ": its column for message ids has changed");
    return true;
  }

  Result<void> store(std::span<core::Outgoing> records) {
    const auto deadline = Clock::now() + kTimeSlice;
    auto rest = records;
    for (; cursor_ && !rest.empty() && cursor_->covers(rest.front()); rest = rest.subspan(1)) rest.front().stored = true;
    for (bool described = false; !rest.empty() && (rest.size() == records.size() || Clock::now() < deadline);) {
      const auto part = rest.first(std::min(rest.size(), transaction_records_));
      const auto start = Clock::now();
      auto inserted = inserter_->insert(part, cursor_ ? &*cursor_ : nullptr);
      const bool slow = Clock::now() - start > kTimeSlice;
      if (inserted) {
        for (auto& outgoing : part.first(inserted.value())) outgoing.stored = true;
        skipped_records_ += inserter_->skipped();
        rest = rest.subspan(inserted.value());
        if (!slow) transaction_records_ = std::min(2 * transaction_records_, max_batch_records());
        continue;
      }
      if (!concerns_one_record(inserter_->sqlstate())) {
        if (slow) transaction_records_ = part.size() / 16 + 1;
        return inserted.error();
      }
      FLEXI_TRY(const bool fresh, describe_again(inserted.error(), described));
      described |= fresh;
      if (fresh || (part.size() > 1 && !inserter_->has_refused_first())) {
        if (!fresh) transaction_records_ = part.size() / 2;
        continue;
      }
      rest.front().reject(inserter_->rejection(std::move(inserted).error()));
      rest = rest.subspan(1);
      if (cursor_) break;  // the rejection is committed before the cursor passes it
    }
    return core::ok();
  }

  const TableAddress address_;
  const WriteOptions options_;
  Table table_;
  std::optional<Fence> fence_;
  bool is_claimed_ = false;
  std::optional<Inserter> inserter_;
  std::optional<CursorRow> cursor_;
  Clock::time_point described_at_{};
  std::size_t transaction_records_ = 1024;
  std::atomic<std::uint64_t> skipped_records_ = 0;
};

}  // namespace

Result<std::unique_ptr<core::Destination>> make_destination(const drivers::Endpoint& to) {
  WriteOptions options;
  FLEXI_TRY(to.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  if (options.apply == "changes") return make_change_destination(to, options);
  if (!options.document.empty()) return to.wrong("option document requires apply=changes");
  if (options.triggers != "auto" || options.round) return to.wrong("the options triggers and round require apply=changes");
  FLEXI_TRY(auto address, TableAddress::of(to, options.tls));
  if (const auto checked = options.cells.check(); !checked) return to.wrong(checked.error().message);
  return std::unique_ptr<core::Destination>(std::make_unique<TableDestination>(std::move(address), std::move(options)));
}

}  // namespace flexi::connectors::postgres
